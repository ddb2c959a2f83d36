using Baton.Core.Cluster;
using Baton.Core.Cluster.Hooks;

namespace Baton.Core.Failover;

/// <summary>
/// A node has lost what it led. The note stands in the state that the failover made, until webhooks have told of it: so one write has
/// both, and the failover waits for nothing else.
/// </summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="NodeId">The node.</param>
/// <param name="Cause">Who said that it is gone, or cannot lead.</param>
/// <param name="Reason">What was observed.</param>
/// <param name="Channels">How many channels it lost.</param>
/// <param name="Moves">The first <see cref="MostMoves"/> of them; without a new leader where no other node is live.</param>
/// <param name="Version">Version of the state.</param>
/// <param name="At">When (UTC).</param>
public sealed record FailoverNote(
    string ClusterId,
    string NodeId,
    FailureEvidenceKind Cause,
    string? Reason,
    int Channels,
    IReadOnlyList<LeaderMove> Moves,
    long Version,
    DateTimeOffset At)
{
    /// <summary>How many moves are named. Every node reads the state, and a failover may move thousands.</summary>
    public const int MostMoves = 20;

    private const int MostNotes = 100;
    private const int MostReason = 200;

    /// <summary>Longer than it takes until somebody looks for notes whose messages were lost.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(15);

    /// <summary>The event that tells it, with the topic names of <paramref name="state"/>. The note itself has no room for them.</summary>
    public HookEvent ToEvent(ClusterState state)
    {
        return new("node.failover", this with { Moves = [.. Moves.Select(Named)] });

        LeaderMove Named(LeaderMove move) =>
            state.FindPartition(move.Channel) is var (topic, partition) ? move with { Topic = topic, Partition = partition } : move;
    }

    /// <summary>The state of a plan, with a note where it moves anything.</summary>
    public static ClusterState AddTo(FailoverPlan plan, FailureEvidence evidence, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(plan);
        ArgumentNullException.ThrowIfNull(evidence);
        var (state, moves) = (plan.State, plan.Moves);
        if (moves.Count == 0)
        {
            return state;
        }

        var reason = evidence.Reason is { Length: > MostReason } words ? $"{words[..MostReason]}…" : evidence.Reason;
        var note = new FailoverNote(
            state.ClusterId, evidence.NodeId, evidence.Kind, reason, moves.Count, [.. moves.Take(MostMoves)], state.Version, now);
        return state with { Failovers = [.. (state.Failovers ?? []).Where(n => now - n.At < Kept).TakeLast(MostNotes - 1), note] };
    }
}
