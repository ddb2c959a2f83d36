using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Runtime.Errors;
using Baton.Core.Tests.Cluster;

namespace Baton.Core.Tests.Failover;

/// <summary>Automatic failover is paused for an hour.</summary>
public sealed class PauseTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(20_000);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private static ClusterState Three { get; } = States.Of(
        ["n1", "n2", "n3"],
        ("ch0", States.Led("n1", term: 4)),
        ("ch1", States.Led("n2", term: 2)),
        ("ch2", States.Led("n3", term: 1))) with
    {
        Pause = new FailoverPause(Now, Now.AddHours(1), "anna", "upgrade"),
    };

    private static ClusterState SilentN1 { get; } = HeldFailovers.Note(Three, "n1", Report(0));

    [Theory]
    [InlineData(FailureEvidenceKind.Suspicion)]
    [InlineData(FailureEvidenceKind.HeartbeatLost)]
    public void What_others_say_of_a_node_moves_nothing_before_the_pause_is_over(FailureEvidenceKind kind)
    {
        var held = Plan(Three, "n1", kind, Now.AddHours(1).AddTicks(-1));

        Assert.Equal(FailoverOutcome.HeldBack, held.Outcome);
        Assert.Same(Three, held.State);
        Assert.Equal(FailoverOutcome.Planned, Plan(Three, "n1", kind, Now.AddHours(1)).Outcome);
    }

    [Fact]
    public void Operators_and_what_they_have_ordered_and_a_nodes_own_word_are_not_held_back()
    {
        FailureEvidence[] all =
        [
            new("n1", FailureEvidenceKind.Operator),
            new("n1", FailureEvidenceKind.Suspicion) { IsForOrder = true },
            new("n1", FailureEvidenceKind.Leaving, 1),
            new("n1", FailureEvidenceKind.CannotLead, Leaderships: [new("ch0", 4)]),
        ];

        Every.Item(all, e => Assert.Equal(FailoverOutcome.Planned, FailoverPlanner.Plan(Three, e, TimeSpan.Zero, Now).Outcome));
    }

    [Fact]
    public void A_failure_is_one_mark_however_many_report_it_and_a_later_one_is_another()
    {
        var suspected = HeldFailovers.Note(Three, "n1", Report(0) with { IsSilent = false });
        var silent = HeldFailovers.Note(suspected, "n1", Report(3));
        var heard = Heard(silent, "n1", seconds: 100);
        var again = HeldFailovers.Note(heard, "n1", Report(200));

        Assert.Empty(HeldFailovers.In(suspected));
        Assert.Equal((Now, true), (silent.Nodes["n1"].HeldBack!.At, silent.Nodes["n1"].IsSilent));
        Assert.Same(silent, HeldFailovers.Note(silent, "n1", Report(4)));
        Assert.Same(heard, HeldFailovers.Note(heard, "n1", Report(150) with { IsSilent = false }));
        Assert.Equal((Now.AddSeconds(200), "n1"), (again.Nodes["n1"].HeldBack!.At, Assert.Single(HeldFailovers.In(again)).Key));
    }

    [Fact]
    public void A_silent_node_is_given_nothing_to_lead_until_it_is_heard_of_again()
    {
        var left = Plan(SilentN1, "n2", FailureEvidenceKind.Leaving, Now, incarnation: 1).State;
        var alone = Plan(left, "n3", FailureEvidenceKind.Leaving, Now, incarnation: 1).State;
        var heard = Heard(SilentN1, "n1", seconds: 1);

        Assert.Equal(("n1", "n3"), (left.Channels["ch0"].Leader, left.Channels["ch1"].Leader));
        Assert.True(alone.Channels["ch1"].Offline);
        Assert.NotEqual("n1", States.With(SilentN1, "ch3", 1).Channels["ch3"].Leader);
        Assert.Equal(ApiErrorCode.Conflict, Switchover.Drain(left, "n3").Error?.Code);
        var idle = heard with { Channels = Only(heard, "ch1", "ch2") };
        Assert.Equal("n1", Plan(idle, "n2", FailureEvidenceKind.Leaving, Now, incarnation: 1).State.Channels["ch1"].Leader);
        Assert.Same(heard, Heard(heard, "n1", seconds: 2));
    }

    [Fact]
    public void What_a_node_cannot_lead_goes_to_no_silent_one()
    {
        var cannot = new FailureEvidence("n2", FailureEvidenceKind.CannotLead, Leaderships: [new("ch1", 2)]);
        var others = HeldFailovers.Note(SilentN1, "n3", Report(0));

        Assert.Equal("n3", FailoverPlanner.Plan(SilentN1, cannot, TimeSpan.Zero, Now).State.Channels["ch1"].Leader);
        Assert.Equal(FailoverOutcome.Unchanged, FailoverPlanner.Plan(others, cannot, TimeSpan.Zero, Now).Outcome);
    }

    [Fact]
    public void A_node_that_joins_again_keeps_what_it_led_and_has_no_mark()
    {
        var back = ClusterMembership.Join(SilentN1, "n1", new Uri("http://n1"), null, null).State;

        Assert.Equal(("n1", 5), (back.Channels["ch0"].Leader, back.Channels["ch0"].Term));
        Assert.Empty(HeldFailovers.In(back));
        Assert.NotNull(back.Pause);
    }

    [Fact]
    public void It_is_shown_with_what_it_holds_back_for_as_long_as_it_lasts()
    {
        var shown = PauseView.Of(SilentN1, Now)!;

        Assert.Equal((Now.AddHours(1), "anna", "upgrade"), (shown.Until, shown.By, shown.Reason));
        Assert.Equal([new HeldBackView("n1", Now, "no heartbeat")], shown.HeldBack);
        Assert.Null(PauseView.Of(SilentN1, Now.AddHours(1)));
        Assert.Null(HeldFailovers.Forget(SilentN1).Pause);
        Assert.Empty(HeldFailovers.In(HeldFailovers.Forget(SilentN1)));
    }

    private static HeldFailover Report(int seconds) => new(Now.AddSeconds(seconds), "no heartbeat", IsSilent: true);

    private static ClusterState Heard(ClusterState state, string node, int seconds)
    {
        var beats = new Dictionary<string, NodeBeat>(StringComparer.Ordinal) { [node] = new(Now.AddSeconds(seconds), []) };
        Assert.Same(state, HeldFailovers.Heard(state, beats, Timeout, Now.AddSeconds(seconds) + Timeout));
        return HeldFailovers.Heard(state, beats, Timeout, Now.AddSeconds(seconds));
    }

    private static Dictionary<string, ChannelState> Only(ClusterState state, params string[] channels) =>
        channels.ToDictionary(c => c, c => state.Channels[c], StringComparer.Ordinal);

    private static FailoverPlan Plan(
        ClusterState state, string node, FailureEvidenceKind kind, DateTimeOffset now, long? incarnation = null) =>
        FailoverPlanner.Plan(state, new FailureEvidence(node, kind, incarnation), FailoverPlanner.DefaultSuspicionCooldown, now);
}
