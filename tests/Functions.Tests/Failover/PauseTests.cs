using Baton.Core.Failover;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Cluster.Operations;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Recovery;

namespace Baton.Functions.Tests.Failover;

/// <summary>n1 leads ch1 and falls silent while automatic failover is paused.</summary>
public sealed class PauseTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Hour = """{"forMs":3600000}""";

    [Fact]
    public async Task A_silent_leader_keeps_its_channels_and_the_timeline_says_once_what_lifts_the_pause()
    {
        await using var plane = await StartAsync();
        await plane.HandleAsync(Silent(plane));
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        plane.ClearCalls();

        await plane.HandleAsync(Silent(plane));

        Assert.Equal(["GET ClusterState"], plane.Storage.Calls);
        Assert.Equal("n1", (await plane.StateAsync()).Channels["ch1"].Leader);
        var held = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.HeldBack);
        Assert.Contains("`baton resume`", held.Summary, StringComparison.Ordinal);
        Assert.Equal("n1", Assert.Single((await TopologyAsync(plane)).Pause!.HeldBack).NodeId);
    }

    [Fact]
    public async Task A_report_whose_handler_died_before_the_timeline_is_on_it_after_the_next_delivery()
    {
        await using var plane = await StartAsync();
        var report = Silent(plane);
        plane.Storage.Refuse = call => call == "POST Timeline" ? 400 : null;
        await Assert.ThrowsAnyAsync<Exception>(() => plane.HandleAsync(report));
        plane.Storage.Refuse = _ => null;

        await plane.HandleAsync(report);

        Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.HeldBack);
    }

    [Fact]
    public async Task Lifting_it_fails_over_at_once_who_is_silent_still_and_nobody_else()
    {
        await using var plane = await StartAsync();
        await plane.HandleAsync(Silent(plane));
        await plane.HandleAsync(Silent(plane, "n2"));
        await plane.BeatAsync("n2", 1);

        var lifted = await plane.SendAsync("DELETE pause", null, (BatonHeaders.By, "ben"));

        Assert.Equal((200, 2), (lifted.Status, lifted.Read<PauseView>().HeldBack.Count));
        await plane.HandleAsync(Assert.Single(plane.Reported()));
        var state = await plane.StateAsync();
        Assert.Equal(("n2", null), (state.Channels["ch1"].Leader, state.Pause));
        Assert.Equal("the admin key (client: ben)", Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Resumed).By);
        Assert.Equal(404, (await plane.SendAsync("DELETE pause")).Status);
    }

    [Fact]
    public async Task A_pause_expires_by_itself_and_a_sweep_resumes_the_deferred_failovers()
    {
        await using var plane = await StartAsync();
        await plane.HandleAsync(Silent(plane));
        var until = (await TopologyAsync(plane)).Pause!.Until;
        for (var looks = 0; looks < 5 && plane.Reported().Count == 0; looks++)
        {
            await plane.NextSweepAsync();
        }

        await plane.HandleAsync(Assert.Single(plane.Reported()));
        Assert.InRange(plane.Time.GetUtcNow() - until, TimeSpan.Zero, TimeSpan.FromMinutes(1));
        Assert.Equal("n2", (await plane.StateAsync()).Channels["ch1"].Leader);
        Assert.Contains(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Resumed);
    }

    [Fact]
    public async Task A_node_that_beats_again_is_held_back_no_more_after_a_pass_of_reconciliation()
    {
        await using var plane = await StartAsync();
        await plane.HandleAsync(Silent(plane));
        await plane.PassAsync();
        Assert.Single((await TopologyAsync(plane)).Pause!.HeldBack);

        await plane.BeatAsync("n1", 1);
        await plane.PassAsync();

        Assert.Empty((await TopologyAsync(plane)).Pause!.HeldBack);
    }

    [Fact]
    public async Task A_report_after_its_end_counts_though_nobody_has_noticed_the_end()
    {
        await using var plane = await StartAsync();
        await TestMachine.AdvanceAsync(TimeSpan.FromHours(1));

        await plane.HandleAsync(Silent(plane));

        Assert.Equal("n2", (await plane.StateAsync()).Channels["ch1"].Leader);
        Assert.Null((await TopologyAsync(plane)).Pause);
    }

    [Fact]
    public async Task An_operators_failover_works_and_its_reason_and_author_are_on_the_timeline()
    {
        await using var plane = await StartAsync();
        await plane.SendAsync(
            "POST nodes/n1/failed",
            """{"reason":"it hangs","observedBy":"operator"}""",
            (BatonHeaders.By, "anna"),
            (BatonHeaders.Reason, "disk"));

        var handled = await plane.HandleAsync(Assert.Single(plane.Reported()));
        await plane.AskAsync(handled.Reconcile!);

        Assert.Equal("n2", (await plane.StateAsync()).Channels["ch1"].Leader);
        var failover = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Failover);
        Assert.Equal(("a key of the function app (client: anna)", "disk"), (failover.By, failover.Reason));
        await plane.PassIsOverAsync();
    }

    [Fact]
    public async Task A_second_order_takes_the_place_of_the_first_and_keeps_its_beginning_and_what_is_held_back()
    {
        await using var plane = await StartAsync();
        await plane.HandleAsync(Silent(plane));
        var first = (await TopologyAsync(plane)).Pause!;

        var second = (await plane.SendAsync("PUT pause", """{"forMs":7200000}""", (BatonHeaders.Reason, "more"))).Read<PauseView>();

        Assert.Equal((first.Since, "the admin key", "more"), (second.Since, second.By, second.Reason));
        Assert.True(second.Until > first.Until);
        Assert.Equal("n1", Assert.Single(second.HeldBack).NodeId);
    }

    [Theory]
    [InlineData("59999")]
    [InlineData("604800001")]
    [InlineData("-1")]
    public async Task One_that_is_too_short_or_too_long_is_refused_with_the_bounds(string forMs)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var answer = await plane.SendAsync("PUT pause", $$"""{"forMs":{{forMs}}}""");

        Assert.Equal(400, answer.Status);
        Assert.Contains("60000", answer.Problem.Detail, StringComparison.Ordinal);
        Assert.Null((await plane.StateAsync()).Pause);
    }

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        Assert.Equal("n1", (await plane.StateAsync()).Channels["ch1"].Leader);
        Assert.Equal(200, (await plane.SendAsync("PUT pause", Hour, (BatonHeaders.By, "anna"), (BatonHeaders.Reason, "upgrade"))).Status);
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(10));
        return plane;
    }

    private static UrgentFailoverMessage Silent(ControlPlane plane, string node = "n1") =>
        new($"silent-1-{node}", node, "no heartbeat for 3000 ms", plane.Time.GetUtcNow(), 1, FailureDetector.HeartbeatReporter);

    private static async Task<TopologyView> TopologyAsync(ControlPlane plane) =>
        (await plane.SendAsync("GET topology")).Read<TopologyView>();
}
