using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Drill;

/// <summary>Whether a cluster can bear that one of its leaders fails on purpose.</summary>
public static class DrillCheck
{
    /// <summary>Everything that must hold.</summary>
    /// <param name="state">The cluster.</param>
    /// <param name="nodeId">The node that is to fail.</param>
    /// <param name="underWay">Ids of operations that somebody has ordered and that run.</param>
    /// <param name="now">The time (UTC).</param>
    public static IReadOnlyList<Precondition> Of(
        ClusterState state, string nodeId, IReadOnlyCollection<string> underWay, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(underWay);
        var isCandidate = IsCandidate(state, nodeId);
        var led = state.Channels.Where(c => string.Equals(c.Value.Leader, nodeId, StringComparison.Ordinal)).ToList();
        var members = state.Nodes.Where(n => n.Value.RemovedAt is null).Select(n => n.Key).Order(StringComparer.Ordinal);
        List<string> others = [.. members.Where(n => n != nodeId)];
        List<string> away = [.. others.Where(n => !IsCandidate(state, n))];

        // The catalogue has no copies: whoever leads it reads its log in the storage.
        var copied = led.Where(c => !MetadataChannel.Is(c.Key));
        List<string> alone = [.. copied
            .Where(c => !c.Value.Replicas.Any(r => r.State == ReplicaProgress.InSync && IsCandidate(state, r.NodeId)))
            .Select(c => state.NameOf(c.Key))
            .Order(StringComparer.Ordinal)];
        return
        [
            new(
                $"{nodeId} is live and leads channels",
                isCandidate && led.Count > 0,
                !isCandidate ? "it is not a live member, or is draining" : $"{led.Count} channels"),
            new(
                "all other nodes are live",
                others.Count > 0 && away.Count == 0,
                others.Count == 0 ? "there is no other node"
                    : away.Count > 0 ? $"not {InWords.Few(away)}"
                    : $"{others.Count} others"),
            new(
                "each of its channels has an in-sync replica on another node",
                alone.Count == 0,
                alone.Count == 0
                    ? "a replica can take over at once"
                    : $"none for {InWords.Few(alone)}: "
                        + "wait for a replica to catch up, or create channels with a higher replication factor"),
            new(
                "automatic failover is not paused",
                !state.IsPausedAt(now),
                state.IsPausedAt(now) ? "`baton resume` ends the pause" : "other nodes take over at once"),
            new(
                "no other operation is running",
                underWay.Count == 0,
                underWay.Count == 0 ? "none is running" : InWords.Few(underWay)),
        ];
    }

    private static bool IsCandidate(ClusterState state, string nodeId) => state.Nodes.GetValueOrDefault(nodeId) is { IsCandidate: true };
}
