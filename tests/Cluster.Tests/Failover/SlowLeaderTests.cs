using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Http;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Http.Messages;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Kafka.RecordCalls;
using Outages = Baton.Gateway.Failover.Forwarding.Outages;

namespace Baton.Cluster.Tests.Failover;

/// <summary>A leader that responds to pings, but takes longer for a request than the attempt timeout and the hold.</summary>
public sealed class SlowLeaderTests
{
    private const string Lookups = "POST /channels/offsets", Deletions = "POST /messages/delete";

    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(8);
    private static readonly string[] DefaultTimeouts = ["Gateway:HoldMs=5000", "Gateway:AttemptTimeoutMs=2000"];

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Lookups)]
    [InlineData(Deletions)]
    public Task A_slow_request_is_sent_once_and_succeeds(string route) => RunAsync(async s =>
    {
        var calls = Tap.Intercept(s.Node, route, After(() => s.Cluster.AdvanceAsync(Delay)));

        Assert.Empty(await s.Client.ErrorsAsync(RequestOf(route)));
        Assert.Single(calls.Requests);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Lookups, KafkaError.RequestTimedOut)]
    [InlineData(Deletions, KafkaError.RequestTimedOut)]
    [InlineData("GET /metadata/topics/other", KafkaError.LeaderNotAvailable)]
    public Task A_request_that_outlasts_its_timeout_marks_nothing_unavailable(string route, KafkaError error) => RunAsync(async s =>
    {
        var calls = Tap.Intercept(s.Node, route, ResponseFaults.LoseRequestAsync);
        Tap.Intercept(s.Node, "GET /metadata/topics", ResponseFaults.LoseRequestAsync);

        Assert.Equal([error], await s.Client.ErrorsAsync(RequestOf(route)));
        Assert.Single(calls.Requests);
        Assert.Empty(s.Gateway.Service<Outages>().Current());
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Lookups)]
    [InlineData(Deletions)]
    public Task A_partition_is_unavailable_while_its_leader_says_so(string route) => RunAsync(async s =>
    {
        var outages = s.Gateway.Service<Outages>();
        var rejections = Tap.Reject(s.Node, route, StatusCodes.Status503ServiceUnavailable);

        Assert.Equal([KafkaError.RequestTimedOut], await s.Client.ErrorsAsync(RequestOf(route)));
        await s.Cluster.AdvanceAsync(Delay);
        Assert.Single(outages.Current());

        rejections.Remove();
        await s.Cluster.UntilAsync("the probe succeeds", () => outages.IsEmpty);
        Assert.Single(BatchesOf((await s.Client.ReadAsync(FetchOf(0, At(0))))[0]));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_lookup_is_awaited_while_its_leader_says_that_it_is_slow() => RunAsync(async s =>
    {
        var until = s.Cluster.Now + Delay;
        Tap.Rewrite<OffsetsAnswer>(s.Node, Lookups, (_, found) => s.Cluster.Now < until ? new([FoundOffset.Slow("t-0")]) : found);

        Assert.Empty(await s.Client.ErrorsAsync(RequestOf(Lookups)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_slow_fetch_is_sent_once_and_returns_its_records() => RunAsync(async s =>
    {
        var fetches = LinkTap.Fetches(s.Node, async (_, node) =>
        {
            await s.Cluster.AdvanceAsync(Delay);
            return await node();
        });

        Assert.Single(BatchesOf((await s.Client.ReadAsync(FetchOf(500, At(0))))[0]));
        Assert.Single(fetches.Requests);
    });

    [Fact]
    public Task Slow_HTTP_appends_and_reads_are_sent_once_and_succeed() => HttpScenario.RunAsync(nodes: 1, DefaultTimeouts, async s =>
    {
        var appends = Tap.Intercept(s.Leader, HttpScenario.Appends, After(() => s.Cluster.AdvanceAsync(Delay)));
        var reads = Tap.Intercept(s.Leader, "GET /ch/messages", After(() => s.Cluster.AdvanceAsync(Delay)));

        await s.AppendAsync();

        Assert.Single(Entry.Of((await s.CallAsync<ReadResponse>("channels/ch/messages")).Value));
        Assert.Equal((1, 1), (appends.Count, reads.Count));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_append_that_was_queued_for_longer_than_the_hold_is_held_through_a_failover() =>
        HttpScenario.RunAsync(nodes: 2, DefaultTimeouts, async s =>
        {
            Tap.Intercept(s.Leader, HttpScenario.Appends, ResponseFaults.LoseRequestAsync);
            var append = s.AppendAsync();
            await s.Cluster.AdvanceAsync(Delay);

            s.DeliverReports();
            s.Leader.KillForNow();

            await append;
            Assert.Equal("m", await s.Client.TextsAsync("ch"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_that_serves_its_clients_keeps_them_although_its_health_polls_are_slow() =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Operator.InsistAsync("topics create t -c a");
            await cluster.Pair.AttachAsync();
            using var client = await cluster.ConnectAsync(cluster.A);
            foreach (var node in cluster.A.Nodes)
            {
                Tap.Intercept(node, "GET /mirror/health", After(() => cluster.AdvanceAsync(Delay)));
            }

            for (var second = 0; second < 30; second++)
            {
                Assert.Equal(KafkaError.None, (await client.WriteAsync(Plain())).Error);
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            }
        });

    private static Func<HttpContext, RequestDelegate, Task> After(Func<Task> delayAsync) =>
        (http, next) => ResponseFaults.DelayUntil(delayAsync())(http, next);

    private static object RequestOf(string route) => route switch
    {
        Lookups => new ListOffsetsRequest(-1, 0, [new("t", [new(0, -1, 5)])]),
        Deletions => new DeleteRecordsRequest([new("t", [new(0, 1)])], 10_000),
        _ => new MetadataRequest([new("other")], AllowAutoTopicCreation: false),
    };

    private static Task RunAsync(Func<KafkaScenario, Task> test) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");
        await s.Client.WriteAsync(Plain());
        await test(s);
    });
}
