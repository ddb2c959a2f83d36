using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>Batches without idempotence on their way to a node that is slow or fails.</summary>
public sealed class PipelineTests
{
    /// <summary>No timeout of the gateway's own ends an attempt.</summary>
    private static readonly ClusterPlan Patient =
        KafkaScenario.Smallest with { Settings = ["Kafka:HoldMs=120000", "Gateway:AttemptTimeoutMs=60000"] };

    private static Task Never => new TaskCompletionSource().Task;

    [Fact, Tier(Tier.Nightly)]
    public Task Hundreds_of_batches_reach_the_node_on_one_link_before_the_first_response() => KafkaScenario.RunAsync(Patient, async s =>
    {
        foreach (var (topic, partitions, batches) in new[] { ("one", 1, KafkaBatch.MaxInFlightOfGateway), ("many", 32, 512) })
        {
            await s.CreateTopicAsync(topic, partitions);
            var release = new TaskCompletionSource();
            var sent = s.Node.HoldResponses(release.Task);

            var offsets = SendAsync(s, batches, partitions, topic);
            await s.Cluster.UntilAsync($"all batches of {topic} are at the node", () => sent.Count == batches);
            release.SetResult();

            Assert.Equal(Enumerable.Range(0, batches).Select(i => (long)(i / partitions)), await offsets);
        }

        Assert.Equal(1, s.Node.Links.Opened);
    });

    [Fact]
    public Task A_leader_that_dies_is_reported_and_its_successor_gets_no_more_repeats_than_it_remembers() =>
        KafkaScenario.RunAsync(Patient with { Nodes = 2 }, async s =>
        {
            const int Batches = KafkaBatch.MaxInFlightOfGateway + 50;
            await s.CreateTopicAsync("t");
            var leader = await s.Http.LeaderAsync("t-0");
            var queue = new UrgentQueue(s.Cluster.A) { Delivers = report => report.ObservedBy == s.Gateway.Host };
            var sent = leader.HoldResponses(Never);
            var offsets = SendAsync(s, Batches);
            await UntilWrittenAsync(s, KafkaBatch.MaxInFlightOfGateway);
            Assert.Equal(KafkaBatch.MaxInFlightOfGateway, sent.Count);

            leader.KillForNow();

            await AssertWrittenOnceAsync(s, Batches, offsets);
            Assert.Equal(leader.Host, queue.ReportsOf(s.Gateway)[0].NodeId);
            Assert.Contains("closed", queue.ReportsOf(s.Gateway)[0].Reason, StringComparison.Ordinal);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_leader_that_does_not_respond_to_batches_is_left_when_the_route_changes_and_is_not_reported() =>
        KafkaScenario.RunAsync(Patient with { Nodes = 2 }, async s =>
        {
            await s.CreateTopicAsync("t");
            var (leader, queue) = (await s.Http.LeaderAsync("t-0"), new UrgentQueue(s.Cluster.A));
            leader.HoldResponses(Never);
            var offsets = SendAsync(s, 30);
            await UntilWrittenAsync(s, 30);

            await s.Http.MoveAsync("t-0", s.Cluster.A.OtherThan(leader));

            await AssertWrittenOnceAsync(s, 30, offsets);
            Assert.Contains("""retries_total{reason="routeChanged"}""", await s.Gateway.ScrapeAsync(), StringComparison.Ordinal);
            Assert.Empty(queue.ReportsOf(s.Gateway));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_full_partition_is_retried_in_order_and_holds_up_no_other() => KafkaScenario.RunAsync(Patient, async s =>
    {
        await s.CreateTopicAsync("t", 2);
        var full = LinkTap.Batches(s.Node, (sent, node) =>
            NumberOf(sent.Batch) == 0 ? throw new ApiException(ApiErrorCode.Overloaded, "the log is full") : node());

        var offsets = SendAsync(s, 40, partitions: 2);
        await s.Cluster.EventuallyAsync("the other partition is written", async () => (await s.WrittenAsync(1)).Count == 20);
        Assert.Empty(await s.WrittenAsync(0));
        full.Remove();

        Assert.Equal(Enumerable.Range(0, 40).Select(i => i / 2L), await offsets);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Another_node_at_the_leaders_address_gets_no_batch_and_the_leader_is_reported() => KafkaScenario.RunAsync(Patient, async s =>
    {
        await s.CreateTopicAsync("t");
        var (sent, queue) = (LinkTap.Batches(s.Node), new UrgentQueue(s.Cluster.A));
        var stranger = Tap.Intercept(s.Node, "GET /link", (http, next) =>
        {
            http.Response.OnStarting(() => Task.FromResult(http.Response.Headers[BatonHeaders.Node] = "a/node-9"));
            return next(http);
        });
        s.Node.Links.Reset();
        await s.Cluster.AdvanceAsync(Moment);

        var offsets = SendAsync(s, 3);
        await s.Cluster.UntilAsync("the leader is reported", () => queue.ReportsOf(s.Gateway).Count > 0);

        Assert.Equal(s.Node.Host, queue.ReportsOf(s.Gateway)[0].NodeId);
        Assert.Contains("served by node node-9", queue.ReportsOf(s.Gateway)[0].Reason, StringComparison.Ordinal);
        Assert.Empty(sent.Requests);
        stranger.Remove();
        await AssertWrittenOnceAsync(s, 3, offsets);
    });

    /// <summary>Pipelines batches, numbered from 0, to the partitions in turn. Returns their offsets.</summary>
    private static async Task<List<long>> SendAsync(KafkaScenario s, int batches, int partitions = 1, string topic = "t")
    {
        var results = await Task.WhenAll(Enumerable.Range(0, batches).Select(i => s.Client.WriteAsync(Plain(i), i % partitions, topic)));
        Every.Item(results, result => Assert.True(result.Error == KafkaError.None, $"{result.Error}: {result.ErrorMessage}"));
        return [.. results.Select(result => result.BaseOffset)];
    }

    private static Task UntilWrittenAsync(KafkaScenario s, int batches) =>
        s.Cluster.EventuallyAsync($"{batches} batches are written", async () => (await s.WrittenAsync()).Count >= batches);

    private static async Task AssertWrittenOnceAsync(KafkaScenario s, int batches, Task<List<long>> offsets)
    {
        Assert.Equal(Enumerable.Range(0, batches).Select(i => (long)i), await offsets);
        Assert.Equal(Enumerable.Range(0, batches), await s.WrittenAsync());
    }
}
