using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Gateway.Cluster;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Failover;

/// <summary>Whom a gateway asks for the route. One of two nodes leads everything, and the gateway has just started.</summary>
public sealed class RouteFollowerTests
{
    private const string Route = "GET /route";

    private static readonly TimeSpan ForGood = TimeSpan.FromHours(1);
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(2);

    private TestCluster _cluster = null!;
    private Server _leader = null!;
    private Server _other = null!;
    private Tap _atControlPlane = null!;
    private Tap[] _atNodes = [];

    private Server Gateway => _cluster.A.Gateways[0];

    private RouteTable Routes => Gateway.Services.GetRequiredService<RouteTable>();

    private RouteDemand Demand => Gateway.Services.GetRequiredService<RouteDemand>();

    private IEnumerable<string> ControlPlanePolls => _atControlPlane.Requests.Select(poll => poll.Query);

    private string NextPoll => $"?since={Routes.Version}&waitMs=20000";

    [Fact, Tier(Tier.Nightly)]
    public Task The_control_plane_is_asked_once_and_from_then_on_long_polls_wait_at_nodes() => RunAsync(async () =>
    {
        await _cluster.UntilAsync("a poll waits at each node", () => _atNodes.All(HasNextPoll));

        await CreateAsync("new");

        await _cluster.UntilAsync("the next polls wait for the route behind it", () => _atNodes.All(HasNextPoll));
        Assert.Equal([""], ControlPlanePolls);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_dies_under_the_poll_keeps_no_route_from_the_gateway() => RunAsync(async () =>
    {
        await _cluster.UntilAsync("a poll waits at each node", () => _atNodes.All(HasNextPoll));

        _leader.Kill(ForGood);

        await _cluster.UntilAsync("the gateway has the newer route", () => Routes.Find("ch")?.Leader?.NodeId == _other.Host);
        Assert.Equal([""], ControlPlanePolls);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task When_the_leader_of_everything_dies_nodes_that_led_nothing_tell_the_next_route() => RunAsync(async () =>
    {
        Assert.Equal(_leader.Host, Routes.Find("__metadata")!.Leader!.NodeId);
        _leader.Kill(ForGood);

        await Gateway.AppendAsync("ch");

        Assert.Equal([""], ControlPlanePolls);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task While_no_node_answers_the_control_plane_is_asked_and_nodes_again_as_soon_as_they_do() => RunAsync(async () =>
    {
        _leader.Kill(Outage);
        _other.Kill(Outage);
        await _cluster.UntilAsync("a poll waits at the control plane", () => HasNextPoll(_atControlPlane));
        await _cluster.AdvanceAsync(2 * Outage);

        Assert.Contains(_atNodes, HasNextPoll);
        var polls = _atControlPlane.Count;
        await CreateAsync("new");
        Assert.Equal(polls, _atControlPlane.Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Where_nodes_are_too_old_to_know_the_route_the_control_plane_is_asked_by_one_long_poll_after_the_other() =>
        RunAsync(async () =>
        {
            Tap.Reject(_leader, Route, 404);
            Tap.Reject(_other, Route, 404);
            await EndWaitingPollsAsync();
            await _cluster.UntilAsync("a poll waits at the control plane", () => HasNextPoll(_atControlPlane));

            await CreateAsync("new");

            await _cluster.UntilAsync("the next poll waits", () => HasNextPoll(_atControlPlane));
            await Gateway.AppendAsync("new");
            (await Gateway.TryAppendAsync("nothing")).AssertProblem(ApiErrorCode.NotFound);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task While_nobody_tells_the_route_requests_go_by_the_last_one_and_the_next_is_taken_when_somebody_does() => RunAsync(async () =>
    {
        var resets = new[] { _leader, _other, _cluster.A.ControlPlane }.Select(server => Tap.Intercept(server, Route, Reset)).ToList();
        await EndWaitingPollsAsync();
        await _cluster.Operator.InsistAsync("create new");
        await UntilPolledAsync("failed", "controlPlane");

        await Gateway.AppendAsync("ch");
        Assert.Null(Routes.Find("new"));

        resets.ForEach(tap => tap.Remove());
        await _cluster.UntilAsync("the newer route is taken", () => Routes.Find("new") is not null);
    });

    [Theory, Tier(Tier.Gate)]
    [InlineData(null, "a", "older", -7)]
    [InlineData(null, "b", "failed", 99)]
    [ExtraData("b/a-node1", "a", "failed", 99)]
    [InlineData("a/a-node7", "a", "failed", 99)]
    public Task A_route_that_is_older_or_another_clusters_or_a_strangers_is_not_taken(
        string? stranger, string clusterId, string outcome, long version) => RunAsync(async () =>
    {
        Tap.Intercept(_cluster.A.Nodes[0], Route, (http, _) =>
        {
            http.Response.Headers[BatonHeaders.Node] = stranger ?? "a/a-node1";
            var route = new RouteView(version, new Dictionary<string, RouteEntry>(), [], clusterId);
            return http.Response.WriteAsJsonAsync(route, BatonJson.Options);
        });
        await EndWaitingPollsAsync();
        await UntilPolledAsync(outcome, "node");

        Assert.InRange(Routes.Version, 0, 98);
        Assert.NotNull(Routes.Find("ch"));
        await CreateAsync("told-by-the-other-node");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task While_a_request_is_held_a_few_nodes_look_for_a_newer_route_and_none_does_afterwards() => RunAsync(async () =>
    {
        var (looks, mostLooks, queue) = (0, 0, new UrgentQueue(_cluster.A));
        var polls = Tap.Intercept(_other, Route, async (http, next) =>
        {
            var look = http.Request.Query.ContainsKey("look") ? 1 : 0;
            mostLooks = Math.Max(mostLooks, looks += look);
            await next(http);
            looks -= look;
        });
        _leader.Kill(ForGood);
        var appends = Enumerable.Range(0, 50).Select(_ => Gateway.AppendAsync("ch")).ToArray();
        await _cluster.UntilAsync("a node looks", () => looks > 0);
        queue.Delivers = _ => true;
        await Task.WhenAll(appends);

        Assert.False(Demand.Wanted.IsCompleted);
        await _cluster.UntilAsync("nobody looks any more", () => looks == 0);
        Assert.InRange(mostLooks, 1, 3);
        Every.Item(
            polls.Requests.Where(poll => poll.Query.Contains("look", StringComparison.Ordinal)),
            poll => Assert.EndsWith("&waitMs=250&look=true", poll.Query, StringComparison.Ordinal));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_read_that_waits_at_a_leader_that_answers_makes_no_node_look() => RunAsync(async () =>
    {
        var attempts = 0;
        Tap.Intercept(_leader, "GET /messages", (http, next) => attempts++ == 0 ? Reset(http, next) : next(http));

        var read = Gateway.GetAsync<ReadResponse>("channels/ch/messages?from=1&waitMs=60000");

        await _cluster.UntilAsync("it waits there, and for no route", () => attempts == 2 && !Demand.Wanted.IsCompleted, Outage);
        Assert.False(read.IsCompleted);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_channel_that_was_created_just_now_is_found_by_its_first_request_however_late_nodes_hear_of_it() => RunAsync(async () =>
    {
        foreach (var node in _cluster.A.Nodes)
        {
            Tap.Intercept(node, Route, (http, next) => http.Request.Query.ContainsKey("look") ? next(http) : WaitInVainAsync(http));
        }

        await EndWaitingPollsAsync();
        for (var i = 0; i < 5; i++)
        {
            await _cluster.Operator.InsistAsync($"create new.{i}");
            await Gateway.AppendAsync($"new.{i}");
        }

        (await Gateway.TryAppendAsync("nothing")).AssertProblem(ApiErrorCode.NotFound);
        Assert.Equal([""], ControlPlanePolls);

        async Task WaitInVainAsync(HttpContext http)
        {
            await _cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
            http.Response.StatusCode = StatusCodes.Status304NotModified;
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task That_a_channel_does_not_exist_is_not_said_while_nobody_knows() => RunAsync(async () =>
    {
        _cluster.A.Storage.Faults = (_, _) => StorageFault.Throttled;
        _cluster.A.ControlPlane.Kill(ForGood);

        var problem = (await Gateway.TryAppendAsync("nothing")).AssertProblem(ApiErrorCode.Unavailable);

        Assert.Contains("channel nothing is not known", problem.Detail, StringComparison.Ordinal);
        await UntilPolledAsync("failed", "node");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Before_the_first_route_requests_are_held_and_the_gateway_says_that_it_is_not_well() => RunAsync(async () =>
    {
        var away = Tap.Intercept(_cluster.A.ControlPlane, Route, Reset);
        await Gateway.RestartAsync();
        Assert.Equal(503, (await Gateway.GetAsync<object>("health")).Status);

        var (append, unknown) = (Gateway.AppendAsync("ch"), Gateway.TryAppendAsync("nothing"));
        await UntilMetricAsync("\nbaton_gateway_held_requests 2\n");
        away.Remove();

        await append;
        (await unknown).AssertProblem(ApiErrorCode.NotFound);
        Assert.Equal(200, (await Gateway.GetAsync<object>("health")).Status);
    });

    private static Task Reset(HttpContext http, RequestDelegate next)
    {
        http.Abort();
        return Task.CompletedTask;
    }

    private bool HasNextPoll(Tap tap) => tap.Requests.Exists(poll => poll.Query == NextPoll);

    private async Task CreateAsync(string channel)
    {
        await _cluster.Operator.InsistAsync($"create {channel}");
        await _cluster.UntilAsync($"the gateway has {channel}", () => Routes.Find(channel) is not null, Outage);
    }

    // They have passed the taps already. Each node hears of a change with its next heartbeat.
    private async Task EndWaitingPollsAsync()
    {
        await _cluster.Operator.InsistAsync("create change");
        await _cluster.AdvanceAsync(Outage);
    }

    private Task UntilPolledAsync(string outcome, string source) =>
        UntilMetricAsync($"baton_gateway_route_polls_total{{outcome=\"{outcome}\",source=\"{source}\"}}");

    private async Task UntilMetricAsync(string text)
    {
        var deadline = _cluster.Now + Outage;
        while (!(await Gateway.ScrapeAsync()).Contains(text, StringComparison.Ordinal))
        {
            Assert.True(_cluster.Now < deadline, $"The metrics lack {text}");
        }
    }

    private Task RunAsync(Func<Task> test) => TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1 }, async cluster =>
    {
        _cluster = cluster;
        await cluster.Operator.InsistAsync("create ch");
        await cluster.Operator.InsistAsync("status");
        _leader = cluster.A.BusiestNode;
        _other = cluster.A.Nodes.Single(node => node != _leader);
        Gateway.Kill(TimeSpan.Zero);
        _atControlPlane = Tap.Watch(cluster.A.ControlPlane, "GET /api/gateway/route");
        _atNodes = [.. cluster.A.Nodes.Select(node => Tap.Watch(node, Route))];
        await cluster.UntilAsync("the gateway has a route", () => Gateway.IsStarted && Routes.Version >= 0);
        await test();
    });
}
