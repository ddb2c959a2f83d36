using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Gateway.Cluster;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Failover;

/// <summary>What a gateway reports of a leader that is dead, silent or slow. Reports are lost unless a test delivers them.</summary>
public sealed class FailureReportTests
{
    private static readonly TimeSpan ForGood = TimeSpan.FromHours(1);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    private TestCluster _cluster = null!;
    private UrgentQueue _queue = null!;
    private Server _leader = null!;

    private Server Gateway => _cluster.A.Gateways[0];

    private Server Witness => _cluster.A.Nodes.Single(node => node != _leader);

    private RouteEntry Route => Gateway.Services.GetRequiredService<RouteTable>().Find("ch")!.Leader!;

    private List<UrgentFailoverMessage> Reports => _queue.ReportsOf(Gateway);

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_cannot_be_reached_is_reported_with_its_incarnation_once_a_second_however_many_requests_say_so() =>
        RunAsync(async () =>
        {
            var incarnation = Route.Incarnation;
            _leader.Kill(ForGood);
            await _cluster.AdvanceAsync(Moment);
            var appends = Enumerable.Range(0, 50).Select(_ => AppendAsync()).ToArray();
            await _cluster.UntilAsync("the report is repeated while it lasts", () => Reports.Count >= 3);
            _queue.Delivers = _ => true;
            await Task.WhenAll(appends);

            Every.Item(Reports, r => Assert.Equal((_leader.Host, incarnation), (r.NodeId, r.Incarnation)));
            Every.Item(Reports, r => Assert.StartsWith($"no connection to node {_leader}", r.Reason, StringComparison.Ordinal));
            var gaps = Reports.Zip(Reports.Skip(1), (report, next) => (next.ObservedAt - report.ObservedAt).TotalSeconds);
            Every.Item(gaps, gap => Assert.InRange(gap, 0.99, 3));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Another_incarnation_is_reported_anew() => RunAsync(nodes: 1, test: async () =>
    {
        var incarnations = new List<long?>();
        for (var start = 0; start < 2; start++)
        {
            incarnations.Add(Route.Incarnation);
            _leader.Kill(TimeSpan.FromSeconds(1));
            await AppendAsync();
        }

        Assert.Distinct(incarnations);
        Assert.Equal(incarnations, Reports.Select(report => report.Incarnation).Distinct());
    });

    [Fact]
    public Task Without_a_queue_a_report_goes_to_the_control_plane_and_is_made_again_if_that_does_not_take_it() => RunAsync(async () =>
    {
        Gateway.Settings.Add($"{QueueNames.Connection}=");
        await Gateway.RestartAsync();
        var rejected = Tap.Reject(_cluster.A.ControlPlane, $"POST /api/gateway/nodes/{_leader}/failed", 503);
        _queue.Delivers = report => report.ObservedBy == Gateway.Host;
        _leader.Kill(ForGood);
        var append = AppendAsync();
        await _cluster.UntilAsync("it was rejected twice", () => rejected.Count >= 2);
        Assert.Empty(Reports);

        rejected.Remove();

        await append;
        Assert.Equal(_leader.Host, Reports[0].NodeId);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_control_plane_that_acts_on_the_report_is_all_that_a_failover_needs() => RunAsync(async () =>
    {
        _queue.Delivers = report => report.ObservedBy == Gateway.Host;
        _leader.Kill(ForGood);

        await AppendAsync();

        Assert.Equal(["m", "m"], await Witness.TextsAsync("ch"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_silent_node_is_reported_when_a_witness_cannot_reach_it_either_and_the_request_goes_to_the_next_leader() =>
        RunAsync(async () =>
        {
            var (probes, incarnation) = (Tap.Watch(Witness, "GET /probe"), Route.Incarnation);
            _queue.Delivers = report => report.ObservedBy == Gateway.Host;
            _leader.Pause(ForGood);

            await AppendAsync();

            Assert.Equal((_leader.Host, incarnation), (Reports[0].NodeId, Reports[0].Incarnation));
            Assert.EndsWith($"and node {Witness} cannot reach it", Reports[0].Reason, StringComparison.Ordinal);
            Assert.StartsWith($"?node={_leader}&incarnation={incarnation}&timeoutMs=", probes.Requests[0].Query, StringComparison.Ordinal);
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_silent_node_is_not_reported_if_the_witness_reaches_it_or_is_too_old_to_probe(bool canProbe) => RunAsync(async () =>
    {
        var probes = canProbe ? Tap.Watch(Witness, "GET /probe") : Tap.Reject(Witness, "GET /probe", 404);
        _cluster.Network.Cut((from, to) => from == _leader.Process && to == Gateway.Process, TimeSpan.FromSeconds(5));

        await AppendAsync();

        Assert.InRange(probes.Count, 3, int.MaxValue);
        Assert.Empty(Reports);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_leader_that_waits_for_its_storage_responds_to_pings_and_is_not_reported() => RunAsync(async () =>
    {
        var (pings, storage) = (Tap.Watch(_leader, "HEAD /ready"), _cluster.A.Storage);
        storage.Faults = (_, call) => call.RequestUri!.Port == storage.BlobEndpoint.Port ? StorageFault.Throttled : StorageFault.None;

        var append = AppendAsync();
        await _cluster.UntilAsync("it is pinged while the request is in flight", () => pings.Count >= 5);
        Assert.False(append.IsCompleted);
        storage.Faults = (_, _) => StorageFault.None;
        await append;

        Assert.Empty(Reports);
    });

    private Task<AppendResponse> AppendAsync() => Gateway.AppendAsync("ch");

    // No timeout of the gateway's own ends an attempt.
    private Task RunAsync(Func<Task> test, int nodes = 2)
    {
        string[] settings = ["Gateway:HoldMs=60000", "Gateway:AttemptTimeoutMs=60000", "Gateway:ConnectTimeoutMs=30000"];
        return TestCluster.RunAsync(new() { Nodes = nodes, Gateways = 1, Settings = settings }, async cluster =>
        {
            _cluster = cluster;
            await cluster.Operator.InsistAsync("create ch");
            await AppendAsync();
            await cluster.Operator.InsistAsync("status");
            (_queue, _leader) = (new UrgentQueue(cluster.A), cluster.A.Nodes.Single(node => node.Host == Route.NodeId));
            await test();
        });
    }
}
