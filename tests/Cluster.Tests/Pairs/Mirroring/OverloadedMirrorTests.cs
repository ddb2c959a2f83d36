using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>Producers offer more than the secondary takes. Each of its appends lasts a second, so that is 4 MiB a second at most.</summary>
public sealed class OverloadedMirrorTests(ITestOutputHelper output)
{
    private const int Partitions = 12, BatchBytes = 500_000, WriteMs = 1_000;
    private const string RpoZero = "rpo 0 --yes -c a";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(25);

    [Fact, Tier(Tier.Nightly)]
    public Task A_greedy_producer_leaves_the_others_a_share_of_the_secondary() => RunAsync(Pair.Plan, RpoZero, async cluster =>
    {
        var (from, to) = (cluster.Now + TimeSpan.FromSeconds(8), cluster.Now + Duration);
        SteadyWriter greedy = Bulk(cluster, "greedy", 60), modest = Bulk(cluster, "modest", 20);
        SteadyWriter light = new(cluster, "light", "light", 100), beside = new(cluster, "beside", "bulk", 100) { InFlight = 5 };

        await Task.WhenAll(new[] { greedy, modest, light, beside }.Select(writer => writer.RunAsync(Duration)));

        var (more, less) = (greedy.BytesPerSecond(from, to), modest.BytesPerSecond(from, to));
        output.WriteLine($"{more:0} and {less:0} bytes a second; {light.LatencyMs(0.5):0} and {beside.LatencyMs(0.5):0} ms");
        Assert.InRange(more + less, 3_000_000, 4_500_000);
        Assert.InRange(more / less, 0.7, 1.5);
        Assert.InRange(light.LatencyMs(0.9), WriteMs, 2.5 * WriteMs);
        Assert.InRange(beside.LatencyMs(0.5), WriteMs, 4.5 * WriteMs);
        Every.Item(greedy.Acknowledged.Concat(modest.Acknowledged), batch => Assert.Equal(1, batch.Delivery.Attempts));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_that_cannot_be_confirmed_within_its_timeout_is_not_written() => RunAsync(Pair.Plan, RpoZero, async cluster =>
    {
        var load = Task.WhenAll(Enumerable.Range(0, 6).Select(n => Bulk(cluster, $"bulk{n}", 6).RunAsync(Duration / 2)));
        await cluster.AdvanceAsync(Duration / 5);

        Assert.Equal(KafkaError.RequestTimedOut, (await SendOnceAsync(timeoutMs: 1_500)).Error);
        Assert.Equal(0, (await SendOnceAsync(timeoutMs: 10_000)).BaseOffset);
        await load;

        async Task<ProducedPartition> SendOnceAsync(int timeoutMs)
        {
            var client = new KafkaClient(cluster, $"once{timeoutMs}", new() { PinnedTo = cluster.A });
            var batch = Batches.Write([new Message(-1, "key", new string('x', 900_000))], client.Process.GetUtcNow(), null, 0, false);
            var request = new ProduceRequest(null, -1, timeoutMs, [new("light", [new(0, batch)])]);
            return (await (await client.BrokerAsync(0)).CallAsync<ProduceResponse>(request, client.RequestTimeout)).Topics[0].Partitions[0];
        }
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_chosen_topic_does_not_wait_for_the_backlog_of_an_asynchronous_one(bool isLinkThin) =>
        RunAsync(Pair.Plan, "rpo 0 --topic light --yes -c a", async cluster =>
        {
            if (isLinkThin)
            {
                cluster.B.Storage.Delay = _ => TimeSpan.Zero;
                await MirrorTap.InterceptAsync(cluster.A.Nodes[0], ResponseFaults.Trickle(cluster.A.Nodes[0].Process, 2_000_000));
            }

            await Bulk(cluster, "backfill", 24).RunAsync(TimeSpan.FromSeconds(1));

            var light = await new SteadyWriter(cluster, "light", "light", 100).RunAsync(Duration / 3);

            Assert.InRange(light.LatencyMs(1), 0, 3 * WriteMs);
            Assert.InRange(Assert.Single((await cluster.A.Client.MirrorAsync()).Links).LagMs!.Value, 5_000, long.MaxValue);
        });

    [Fact]
    public Task Waiting_batches_go_on_at_once_when_rpo_0_is_turned_off() => RunAsync(Pair.Plan, RpoZero, async cluster =>
    {
        cluster.B.Storage.Delay = request => TimeSpan.FromSeconds(request.Content?.Headers.ContentLength > BatchBytes ? 8 : 0);
        var load = Bulk(cluster, "bulk", 36).RunAsync(TimeSpan.FromSeconds(1));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

        await cluster.ExpectAsync("rpo off --yes -c a");

        await cluster.UntilAsync("all are acknowledged", () => load.IsCompleted, TimeSpan.FromSeconds(2));
        Assert.Equal(36, (await load).Acknowledged.Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Every_batch_is_stored_once_through_failovers_of_both_clusters_and_a_promotion() =>
        RunAsync(Pair.Plan with { Nodes = 3, Gateways = 2 }, RpoZero, async cluster =>
        {
            var load = Task.WhenAll(Enumerable.Range(0, 4).Select(n => Bulk(cluster, $"bulk{n}", 12).RunAsync(Duration)));
            foreach (var region in cluster.Regions)
            {
                await cluster.AdvanceAsync(Duration / 4);
                region.BusiestNode.Kill(downtime: Duration / 4);
            }

            await cluster.AdvanceAsync(Duration / 2);
            cluster.A.KillForNow();
            cluster.B.Storage.Delay = _ => TimeSpan.Zero;
            await cluster.Pair.PromoteAsync();

            var acknowledged = (await load).Sum(writer => writer.Acknowledged.Count);
            var (reader, stored) = (new KafkaClient(cluster, "reader", new() { PinnedTo = cluster.B }), 0);
            foreach (var partition in Partition.Of(await reader.TopicAsync("bulk")))
            {
                stored += (await Consumer.ReadAllAsync(reader, partition)).Messages.Count;
            }

            Assert.Equal(acknowledged, stored);
        });

    private static SteadyWriter Bulk(TestCluster cluster, string name, int inFlight) =>
        new(cluster, name, "bulk", BatchBytes) { Partitions = Partitions, InFlight = inFlight };

    private static Task RunAsync(ClusterPlan plan, string rpo, Func<TestCluster, Task> test) => Pair.RunAsync(plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("bulk", Partitions), new CreateTopic("light", 1));
        await pair.UntilEqualAsync();
        await pair.Cluster.ExpectAsync(rpo);
        pair.Cluster.B.Storage.Delay = request => TimeSpan.FromMilliseconds(StorageService.IsAppend(request) ? WriteMs : 0);
        await test(pair.Cluster);
    });
}
