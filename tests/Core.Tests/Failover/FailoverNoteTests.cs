using Baton.Core.Cluster;
using Baton.Core.Failover;

namespace Baton.Core.Tests.Failover;

public sealed class FailoverNoteTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddDays(1);
    private static readonly FailureEvidence Evidence = new("n1", FailureEvidenceKind.HeartbeatLost) { Reason = new string('x', 1_000) };

    [Fact]
    public void A_failover_notes_who_lost_how_many_channels_and_some_of_them()
    {
        var state = FailoverNote.AddTo(Plan(5_000, ClusterState.Empty("a") with { Version = 8 }), Evidence, Now);

        var note = Assert.Single(state.Failovers!);
        Assert.Equal(("a", "n1", 5_000, 8L), (note.ClusterId, note.NodeId, note.Channels, note.Version));
        Assert.Equal(FailoverNote.MostMoves, note.Moves.Count);
        Assert.InRange(note.Reason!.Length, 1, 250);
    }

    [Fact]
    public void Notes_go_after_some_minutes_and_a_plan_that_moves_nothing_leaves_none()
    {
        var first = FailoverNote.AddTo(Plan(1, ClusterState.Empty("a")), Evidence, Now);
        var second = FailoverNote.AddTo(Plan(1, first), Evidence, Now.AddMinutes(14));
        var third = FailoverNote.AddTo(Plan(1, second), Evidence, Now.AddMinutes(16));

        Assert.Equal([1, 2, 2], new[] { first, second, third }.Select(s => s.Failovers!.Count));
        Assert.Same(third, FailoverNote.AddTo(Plan(0, third), Evidence, Now));
    }

    private static FailoverPlan Plan(int moves, ClusterState state) =>
        new(FailoverOutcome.Planned, state, [.. Enumerable.Range(0, moves).Select(i => new LeaderMove($"ch{i}", "n1", "n2", 2))]);
}
