using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Monitoring.Status;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Produce;

/// <summary>A slow leader makes producers wait, and does nothing else. Their requests have a timeout of 30 s.</summary>
public sealed class OverloadTests
{
    private const KafkaError None = KafkaError.None, TimedOut = KafkaError.RequestTimedOut;

    /// <summary>Longer than every timeout of the gateway's own.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(25);

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_that_a_leader_has_taken_is_neither_failed_nor_sent_again_while_a_sibling_advances() =>
        KafkaScenario.RunAsync(async s =>
        {
            await s.CreateTopicAsync("t", 2);
            var sent = HoldResponsesOf(s.Node, "t-0", s.Cluster.AdvanceAsync(Slow));
            var writes = new List<Task<ProducedPartition>>();
            for (var n = 0; n < 20; n++)
            {
                writes.Add(s.Client.WriteAsync(Plain(n), n % 2));
                await s.Cluster.AdvanceAsync(Moment * 5);
            }

            Assert.Equal(Enumerable.Repeat(None, 20), await ErrorsOfAsync(writes));
            Assert.Equal(20, sent.Count);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_times_out_at_its_requests_deadline() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var sent = s.Node.HoldResponses(s.Cluster.AdvanceAsync(Slow));
        var began = s.Cluster.Now;

        Assert.Equal([TimedOut], await s.Client.ErrorsAsync(ProduceOf(Plain()) with { TimeoutMs = 7_000 }));

        Assert.InRange((s.Cluster.Now - began).TotalSeconds, 7, 7.5);
        Assert.Equal(1, sent.Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_that_has_waited_at_a_slow_leader_survives_that_leaders_death() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2 }, async s =>
        {
            await s.CreateTopicAsync("t");
            var leader = await s.Http.LeaderAsync("t-0");
            leader.HoldResponses(new TaskCompletionSource().Task);
            var writes = ErrorsOfAsync(s.Client.WriteAsync(Plain(0)), s.Client.WriteAsync(Plain(1)));
            await s.Cluster.AdvanceAsync(Slow);

            leader.KillForNow();

            Assert.Equal([None, None], await writes);
            Assert.Equal([0, 1], await s.WrittenAsync());
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("reset")]
    [ExtraData("killed")]
    [ExtraData("frozen")]
    public Task A_wait_at_a_leader_that_first_refused_the_batch_does_not_use_up_the_hold(string fault) =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2 }, async s =>
        {
            await s.CreateTopicAsync("t");
            var leader = await s.Http.LeaderAsync("t-0");
            var held = leader.HoldResponses(new TaskCompletionSource().Task);
            var refusals = 1;
            LinkTap.Batches(leader, (_, node) => refusals-- > 0 ? throw new ApiException(ApiErrorCode.Unavailable, "not yet") : node());
            var write = s.Client.WriteAsync(Plain(0));
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(21));
            held.Remove();

            Action fail = fault switch { "reset" => leader.Links.Reset, "killed" => leader.KillForNow, _ => () => leader.Pause(Slow) };
            fail();

            Assert.Equal(None, (await write).Error);
            Assert.Equal([0], await s.WrittenAsync());
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_full_leader_is_retried_until_the_deadline() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var until = s.Cluster.Now + Slow;
        LinkTap.Batches(s.Node, (_, node) => s.Cluster.Now < until ? throw new ApiException(ApiErrorCode.Overloaded, "full") : node());

        Assert.Equal(None, (await s.Client.WriteAsync(Plain())).Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_that_waits_for_a_slow_secondary_is_sent_once_and_reported() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync("topics create t -c a");
        await cluster.Pair.AttachAsync();
        await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
        using var client = await cluster.ConnectAsync(cluster.A);
        await client.WriteAsync(Plain(0));
        var leader = await cluster.A.Client.LeaderAsync("t-0");
        var sent = LinkTap.Batches(leader);
        cluster.B.Pause(TimeSpan.FromSeconds(10));

        var write = client.WriteAsync(Plain(1));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

        Assert.Matches("overloaded.*for cluster b", Assert.Single(leader.Service<WriteBacklog>().Problems()).Cause);
        Assert.Equal(None, (await write).Error);
        Assert.Equal(1, sent.Count);
    });

    [Theory]
    [ExtraData("Kafka:MaxBatchesInFlight=4", 100, "batches_in_flight")]
    [InlineData("Kafka:MaxBatchBytesInFlight=1048576", 300_000, "batch_bytes_in_flight")]
    public Task At_a_budget_producers_wait_while_another_topic_goes_on_and_the_status_names_it(string setting, int bytes, string budget) =>
        KafkaScenario.RunAsync([setting], async s =>
        {
            await s.CreateTopicAsync("t");
            await s.CreateTopicAsync("light");
            using var light = await s.ConnectAsync();
            var release = new TaskCompletionSource();
            var sent = HoldResponsesOf(s.Node, "t-0", release.Task);
            var bulk = Task.WhenAll(Enumerable.Range(0, 12).Select(_ => s.Client.WriteAsync(Large(bytes))));
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

            Assert.Equal(4, sent.Count);
            Assert.Equal(None, (await light.WriteAsync(Plain(), topic: "light")).Error);
            Assert.Matches($"(?s)overloaded.*{budget}", await StatusAsync(s));
            Assert.Contains($$"""budget_usage_ratio{budget="{{budget}}"} 1""", await s.Gateway.ScrapeAsync(), StringComparison.Ordinal);

            release.SetResult();
            Assert.Equal(Enumerable.Range(0, 12), (await bulk).Select(written => (int)written.BaseOffset));
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(6));
            Assert.DoesNotContain("overloaded", await StatusAsync(s), StringComparison.Ordinal);
        });

    [Fact]
    public Task A_budget_that_is_filled_by_batches_for_a_dead_leader_is_not_called_overload() =>
        KafkaScenario.RunAsync(["Kafka:MaxBatchesInFlight=4"], async s =>
        {
            await s.CreateTopicAsync("t");
            await s.Client.WriteAsync(Plain(0));
            s.Node.Kill(TimeSpan.FromSeconds(5));
            var writes = Task.WhenAll(Enumerable.Range(1, 8).Select(n => s.Client.WriteAsync(Plain(n))));
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

            var problem = Assert.Single(s.Gateway.Service<OverloadMonitor>().Problems());

            Assert.Equal("limit", problem.Kind);
            Assert.EndsWith("writes to unavailable partitions fill batches_in_flight.", problem.Cause, StringComparison.Ordinal);
            Every.Item(await writes, written => Assert.Equal(None, written.Error));
        });

    [Fact]
    public Task No_work_starts_for_a_client_that_has_gone_or_timed_out_unless_it_wants_no_response() =>
        KafkaScenario.RunAsync(["Kafka:MaxBatchesInFlight=1"], async s =>
        {
            await s.CreateTopicAsync("t");
            var release = new TaskCompletionSource();
            s.Node.HoldResponses(release.Task);
            var first = s.Client.WriteAsync(Plain(0));
            await SendAndLeaveAsync(s, ProduceOf(Plain(1)), ProduceOf(Plain(2)));
            await SendAndLeaveAsync(s, ProduceOf(Plain(3)) with { Acks = 0, TimeoutMs = 1_000 });
            using var hurried = await s.ConnectAsync();
            Assert.Equal([TimedOut], await hurried.ErrorsAsync(ProduceOf(Plain(4)) with { TimeoutMs = 2_000 }));

            release.SetResult();

            Assert.Equal([None, None], await ErrorsOfAsync(first, hurried.WriteAsync(Plain(5))));
            Assert.Equal([0, 3, 5], await s.WrittenAsync());
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_status_names_a_node_whose_writes_queue_for_storage() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        var release = new TaskCompletionSource();
        s.Cluster.A.Storage.Before = call =>
            call.RequestUri!.Query.Contains("appendblock", StringComparison.Ordinal) ? release.Task : Task.CompletedTask;
        var write = s.Client.WriteAsync(Plain());
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2.5));

        Assert.Contains($"Node {s.Node.Host} is overloaded", await StatusAsync(s), StringComparison.Ordinal);

        release.SetResult();
        Assert.Equal(None, (await write).Error);
    });

    private static async Task<string> StatusAsync(KafkaScenario s) => (await s.Cluster.Operator.RunAsync("status")).Output;

    private static async Task SendAndLeaveAsync(KafkaScenario s, params ProduceRequest[] requests)
    {
        Task responses;
        using (var client = await s.ConnectAsync())
        {
            responses = Task.WhenAll(requests.Select(request => client.CallAsync<ProduceResponse>(request)));
            await s.Cluster.AdvanceAsync(Moment);
        }

        await Assert.ThrowsAnyAsync<IOException>(() => responses);
    }

    private static LinkTap<TappedBatch> HoldResponsesOf(Server node, string channel, Task release) =>
        LinkTap.Batches(node, async (sent, handle) =>
        {
            var response = await handle();
            if (sent.Header.Channel == channel)
            {
                await release;
            }

            return response;
        });
}
