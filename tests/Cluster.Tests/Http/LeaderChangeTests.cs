using System.Globalization;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Log.Producers;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Harness.Interception.ResponseFaults;
using static Baton.Cluster.Tests.Http.HttpScenario;

namespace Baton.Cluster.Tests.Http;

/// <summary>A client sees nothing but a delay when the route changes under its request.</summary>
public sealed class LeaderChangeTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task Requests_to_a_dead_leader_go_to_the_next_and_a_long_poll_keeps_only_its_remaining_wait() => RunAsync(nodes: 2, async s =>
    {
        var from = await s.NextLsnAsync();
        var (oldReads, reads, appends) = (Tap.Watch(s.Leader, Reads), Tap.Watch(s.Other, Reads), Tap.Watch(s.Other, Appends));
        var read = s.CallAsync<ReadResponse>($"channels/ch/messages?from={from}&waitMs=50000&max=7");
        await s.Cluster.UntilAsync("the read waits at the leader", () => oldReads.Count == 1);
        s.Leader.KillForNow();
        var append = s.AppendAsync();
        await s.UntilHeldAsync(2);

        s.DeliverReports();

        Assert.Equal($"{(await append).Term}", Assert.Single(appends.Requests).Term());
        Assert.Equal(200, (await read).Status);
        Assert.Equal($"?from={from}&waitMs=50000&max=7", Assert.Single(oldReads.Requests).Query);
        var query = Assert.Single(reads.Requests).Query;
        Assert.Matches($"^\\?waitMs=[0-9]+&from={from}&max=7$", query);
        Assert.InRange(int.Parse(query.Split('=', '&')[1], CultureInfo.InvariantCulture), 0, 49_999);
        await s.UntilHeldAsync(0);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_attempt_is_abandoned_for_a_higher_term_of_its_channel_and_for_no_other_change() => RunAsync(nodes: 2, async s =>
    {
        var (lost, appends) = (Tap.Intercept(s.Leader, Appends, LoseRequestAsync), Tap.Watch(s.Other, Appends));
        var append = s.AppendAsync();
        await s.Client.CreateChannelAsync("other", copies: 1);
        await s.Cluster.UntilAsync("the gateway has the newer route", () => s.Routes.Find("other") is not null);
        await s.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(500));
        Assert.Single(lost.Requests);

        await s.Client.MoveAsync("ch", s.Other);

        await append;
        Assert.Equal(Assert.Single(lost.Requests).Producer(), Assert.Single(appends.Requests).Producer());
        await s.AssertRetriedAsync("routeChanged");
        await s.AssertNoReportAsync();
    });

    [Fact]
    public Task A_hint_at_a_higher_term_is_followed_and_its_attempt_goes_on_when_the_route_catches_up() => RunAsync(nodes: 2, async s =>
    {
        var routes = await s.DelayRoutesAsync();
        await s.MoveAsync();
        var (term, arrival) = ((await s.Client.ChannelAsync("ch")).Term, new TaskCompletionSource());
        var (rejected, appends) = (Tap.Watch(s.Leader, Appends), Tap.Intercept(s.Other, Appends, DelayUntil(arrival.Task)));

        var append = s.AppendAsync();
        await s.Cluster.UntilAsync("the node of the hint has the append", () => appends.Count == 1);
        Assert.Equal(s.Leader.Host, s.Route!.NodeId);
        routes.SetResult();
        await s.Cluster.UntilAsync("the route has caught up", () => s.Route!.Term == term);
        arrival.SetResult();

        await append;
        Assert.Single(rejected.Requests);
        Assert.Equal($"{term}", Assert.Single(appends.Requests).Term());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Without_a_hint_at_a_higher_term_the_same_node_is_asked_until_the_route_changes() => RunAsync(nodes: 2, async s =>
    {
        LeaderHint? hint = null;
        var appends = Tap.Watch(s.Other, Appends);
        var rejected = Tap.Intercept(s.Leader, Appends, (http, _) => RejectAsync(http, ApiErrorCode.NotLeader, hint));
        var append = s.AppendAsync();
        await s.Cluster.UntilAsync("it is asked again", () => rejected.Count >= 3);
        hint = new LeaderHint(s.Other.Host, new Uri($"http://{s.Other}"), s.Route!.Term);
        rejected.Requests.Clear();
        await s.Cluster.UntilAsync("it is asked again despite its stale hint", () => rejected.Count >= 3);
        Assert.Empty(appends.Requests);

        await s.Client.MoveAsync("ch", s.Other);

        await append;
        await s.AssertNoReportAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_only_a_hint_names_is_not_reported_before_the_route_has_its_incarnation() => RunAsync(nodes: 2, async s =>
    {
        await s.Other.TerminateForNowAsync();
        await s.Cluster.UntilAsync("the route lacks the node", () => s.Routes.IncarnationOf(s.Other.Host) is null);
        var routes = await s.DelayRoutesAsync();
        await s.Client.StartNodeAsync(s.Other);
        await s.MoveAsync();
        s.Other.KillForNow();

        var append = s.AppendAsync();
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await s.AssertRetriedAsync("refused");
        Assert.Empty(s.Reports);

        routes.SetResult();
        await s.Cluster.UntilAsync("it is reported", () => s.Reports.Count > 0);
        Every.Item(s.Reports, r => Assert.Equal((s.Other.Host, s.Route!.Incarnation), (r.NodeId, r.Incarnation)));
        Assert.NotNull(s.Reports[0].Incarnation);
        s.DeliverReports();
        await append;
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_unknown_channel_gets_no_producer_and_a_new_one_is_awaited_beyond_an_older_route() => RunAsync(nodes: 1, async s =>
    {
        await s.FailAppendAsync(ApiErrorCode.NotFound, "nothing");
        await s.FailAppendAsync(ApiErrorCode.InvalidArgument, "No_Name");
        Assert.Equal(0, s.Gateway.Services.GetRequiredService<ProducerPools>().Made);

        var routes = await s.DelayRoutesAsync();
        await s.Client.CreateChannelAsync("older", copies: 1);
        var older = await s.Client.GetAsync<RouteView>("api/route");
        await s.Client.CreateChannelAsync("new", copies: 1);
        var append = s.AppendAsync(channel: "new");
        await s.UntilHeldAsync(1);

        // The response to a poll that was in flight when the channel was created.
        Assert.True(await s.Routes.TakeAsync(older));
        await s.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));
        routes.SetResult();

        await append;
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_thousand_held_appends_retry_one_at_a_time_and_all_go_to_the_next_leader() => RunAsync(nodes: 2, async s =>
    {
        const int Count = 1_000;
        var rejected = Tap.Intercept(s.Leader, Appends, (http, _) =>
        {
            http.Response.Headers[BatonHeaders.Node] = $"a/{s.Leader}";
            return RejectAsync(http, ApiErrorCode.Unavailable);
        });
        var appends = Enumerable.Range(0, Count).Select(i => s.AppendAsync($"{i}")).ToArray();
        await s.UntilHeldAsync(Count);

        // The backoff grows to 200 ms.
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        rejected.Requests.Clear();
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.InRange(rejected.Count, 3, 11);

        await s.Client.MoveAsync("ch", s.Other);

        await Task.WhenAll(appends);
        Assert.Equal(Count, (await s.Client.ReadAsync("ch")).DistinctBy(entry => entry.Text).Count());
        await s.AssertNoReportAsync();
    });
}
