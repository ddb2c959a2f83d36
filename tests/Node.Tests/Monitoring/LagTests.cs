using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Monitoring;

public sealed class LagTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task Markers_and_aborted_open_or_deleted_records_are_no_lag_under_any_leader()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        var log = new TestPartition(() => scene.Leader, scene.Channel);
        await log.RunAsync(1, "a=1 b=2", commit: true);
        Assert.Equal("2 1 0 0", await MessagesAsync(scene, 0, 2, 3, 9_000));

        await log.RunAsync(2, string.Join(' ', Enumerable.Repeat("x=1", 500)), commit: false);
        await log.WriteAsync(Txn.Of(3), "c=3");
        Assert.Equal("2 1 0 0", await MessagesAsync(scene, 0, 2, 3, 4));
        await scene.FailOverAsync();
        Assert.Equal("2 1 0 0", await MessagesAsync(scene, 0, 2, 3, 4));

        await log.MarkAsync(Txn.Of(3), commit: true);
        await scene.Led.Partition!.Kafka.DeleteMessagesAsync(2, default);
        Assert.Equal("2 2 1 0", await MessagesAsync(scene, 0, 2, 3, 506));
    }

    [Fact]
    public async Task The_age_is_that_of_the_oldest_unread_message_and_an_idle_partition_is_not_read_again()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        var log = new TestPartition(() => scene.Leader, scene.Channel);
        await log.RunAsync(1, "a=1", commit: true);
        scene.Time.Skew += TimeSpan.FromHours(5);
        await log.RunAsync(2, "b=2", commit: true);
        await scene.ReleaseAsync();
        await scene.FailOverAsync();

        Assert.Equal([5, 0], (await MeasureAsync(scene, 1, 2)).Select(l => (int)Math.Round(l.AgeMs / 3_600_000.0)));

        foreach (var blob in (await scene.BlobsAsync()).Keys)
        {
            await fixture.Logs().Segments.DeleteAsync(blob, default);
        }

        Assert.Equal("2 1", await MessagesAsync(scene, 1, 2));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Any_node_reports_an_empty_group_and_a_partition_that_is_not_served_is_not_zero()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2);
        var logs = await TestProducer.CreateTopicAsync(scene, 2);
        await Task.WhenAll(logs.Select(log => log.Leader.AppendAsync(log.Channel, "a", "b", "c")));
        await CatalogueScene.WriteAsync(scene.Leader, new CreateConsumerGroup("g"), new CommitOffset("g", "t", 0, 4));

        TopicLag lag = null!;
        await Eventually.HoldsAsync(async () => (lag = await ReadAsync()).UnknownPartitions == 0, "both are measured");
        Assert.Equal([0L, 3L], lag.Partitions!.Select(p => p.Lag!.Messages));
        await Eventually.HoldsAsync(async () => await ScrapeAsync(scene.Follower, "metrics/lag") is [3], "the follower forwards");
        await Eventually.HoldsAsync(async () => await ScrapeAsync(scene.Leader, "metrics") is [3], "the leader has the series");
        Assert.Empty(await ScrapeAsync(scene.Follower, "metrics"));
        await TestNode.ProblemAsync(scene.Follower.Client.GetAsync("status/lag?group=other"), ApiErrorCode.NotFound);

        await logs[1].Leader.Services.GetRequiredService<ChannelTable>().CloseAsync(logs[1].Channel, logs[1].Led.Term);

        Assert.Null((await ReadAsync()).Lag);
        await Eventually.HoldsAsync(async () => await ScrapeAsync(scene.Leader, "metrics/lag") is [], "the series is absent");

        async Task<TopicLag> ReadAsync() =>
            Assert.Single((await TestNode.OkAsync<LagReport>(scene.Follower.Client.GetAsync("status/lag?group=g"))).Topics);
    }

    private static async Task<double[]> ScrapeAsync(TestNode node, string path)
    {
        var family = PrometheusText.Parse(await node.Client.GetStringAsync(path)).Single(f => f.Name == "baton_consumer_lag_messages");
        if (family.Samples.Count > 0)
        {
            await MetricsPage.HasTheLabelsOfAsync([family]);
        }

        return [.. family.Samples.Select(s => s.Value)];
    }

    private static async Task<string> MessagesAsync(PartitionScene scene, params long[] lsns) =>
        string.Join(' ', (await MeasureAsync(scene, lsns)).Select(l => l.Messages));

    private static async Task<ConsumerLag[]> MeasureAsync(PartitionScene scene, params long[] lsns)
    {
        var request = new LagRequest(new Dictionary<string, long[]>(StringComparer.Ordinal) { [scene.Channel] = lsns });
        ConsumerLag[]? lags = null;
        await Eventually.HoldsAsync(
            async () => (await TestNode.OkAsync<LagResponse>(scene.Leader.PostAsync("status/positions", request, scene.Leader.Control)))
                .Channels.TryGetValue(scene.Channel, out lags),
            "the partition is measured");
        return lags!;
    }
}
