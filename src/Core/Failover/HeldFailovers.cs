using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;

namespace Baton.Core.Failover;

/// <summary>What becomes of the failovers that a pause holds back.</summary>
public static class HeldFailovers
{
    /// <summary>Reports of one failure come within it: who cannot reach a node says so seconds before its silence counts.</summary>
    private static readonly TimeSpan OneFailure = TimeSpan.FromMinutes(1);

    /// <summary>The nodes that are failed over when the pause is over.</summary>
    public static IEnumerable<KeyValuePair<string, NodeState>> In(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Nodes.Where(n => n.Value is { IsLive: true, IsSilent: true }).OrderBy(n => n.Key, StringComparer.Ordinal);
    }

    /// <summary>
    /// The state with a report that was held back; the same object where it says nothing new. The mark has the report's date where it is
    /// the first of a failure.
    /// </summary>
    public static ClusterState Note(ClusterState state, string nodeId, HeldFailover report)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(report);
        if (state.Nodes.GetValueOrDefault(nodeId) is not { IsLive: true } node
            || (node.HeldBack is { } known && (known.IsSilent || !report.IsSilent)))
        {
            return state;
        }

        var isKnown = node.HeldBack is { } first && (report.At - first.At).Duration() < OneFailure;
        var mark = isKnown ? node.HeldBack! with { IsSilent = true } : report;
        return Marked(state, (id, before) => id == nodeId ? mark : before) with { Version = state.Version + 1 };
    }

    /// <summary>
    /// The state, of the same version, in which the silence of every node is over that beats again; the same object where there is none.
    /// </summary>
    /// <param name="state">The state as read.</param>
    /// <param name="beats">Last heartbeats by node id.</param>
    /// <param name="heartbeatTimeout">An older beat counts for nothing.</param>
    /// <param name="now">The time of the decision.</param>
    public static ClusterState Heard(
        ClusterState state, IReadOnlyDictionary<string, NodeBeat> beats, TimeSpan heartbeatTimeout, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(beats);
        var heard = In(state)
            .Where(n => beats.GetValueOrDefault(n.Key) is { } beat && beat.Counts(heartbeatTimeout, now))
            .Select(n => n.Key)
            .ToHashSet(StringComparer.Ordinal);
        return heard.Count == 0 ? state
            : Marked(state, (id, before) => heard.Contains(id) ? before! with { IsSilent = false } : before);
    }

    /// <summary>The state without a pause and without marks.</summary>
    public static ClusterState Forget(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return Marked(state, (_, _) => null) with { Version = state.Version + 1, Pause = null };
    }

    private static ClusterState Marked(ClusterState state, Func<string, HeldFailover?, HeldFailover?> mark) => state with
    {
        Nodes = state.Nodes.ToDictionary(
            n => n.Key, n => n.Value with { HeldBack = mark(n.Key, n.Value.HeldBack) }, StringComparer.Ordinal),
    };
}
