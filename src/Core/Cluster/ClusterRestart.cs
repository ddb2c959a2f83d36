using Baton.Core.Cluster.Balancing;

namespace Baton.Core.Cluster;

/// <summary>
/// Spreads the leaders after a restart of the whole cluster. The first node to join still gets every channel, so none waits offline for a
/// node that may never come. The other members are awaited for a while, and each takes its share of the leaders in its own join. Such a
/// move is fenced in storage like a failover. <see cref="LeaderPolicy.PreferCoordinator"/> keeps the replicated channels together.
/// </summary>
public static class ClusterRestart
{
    /// <summary>How long after the first node the others still take their share. A later one waits for a rebalance.</summary>
    public static TimeSpan Window { get; } = TimeSpan.FromMinutes(1);

    /// <summary>Adds the rule to a join.</summary>
    /// <param name="before">The state before the join.</param>
    /// <param name="joined">The state after <see cref="ClusterMembership.Join"/>.</param>
    /// <param name="nodeId">The joining node.</param>
    /// <param name="beating">The nodes with a recent heartbeat.</param>
    /// <param name="now">The time of the decision.</param>
    /// <param name="policy">Says which channels are spread, as in a rebalance.</param>
    public static ClusterState Apply(
        ClusterState before, ClusterState joined, string nodeId, IReadOnlySet<string> beating, DateTimeOffset now, LeaderPolicy policy)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(joined);
        ArgumentNullException.ThrowIfNull(beating);
        if (before.Nodes.GetValueOrDefault(nodeId) is not { RemovedAt: null } node)
        {
            return joined;
        }

        if (node.AwaitedUntil > now)
        {
            return joined.Nodes[nodeId].IsCandidate && !joined.IsPausedAt(now) ? WithShare(joined, nodeId, policy) : joined;
        }

        return before.Nodes.Any(n => n.Key != nodeId && n.Value.IsLive && beating.Contains(n.Key)) ? joined : joined with
        {
            Nodes = joined.Nodes.ToDictionary(
                n => n.Key,
                n => n.Key == nodeId || n.Value.RemovedAt is not null ? n.Value : n.Value with { AwaitedUntil = now + Window },
                StringComparer.Ordinal),
        };
    }

    // From the node that leads most, until that leads at most one more. The metadata stays, and so does a declined channel.
    private static ClusterState WithShare(ClusterState state, string nodeId, LeaderPolicy policy)
    {
        var led = state.PChannels.Where(c => c.Value.Leader is not null).ToLookup(c => c.Value.Leader!, StringComparer.Ordinal);
        var load = led.ToDictionary(g => g.Key, g => g.Count(), StringComparer.Ordinal);
        var movable = led.Where(g => g.Key != nodeId).OrderBy(g => g.Key, StringComparer.Ordinal).Select(g => (
            Node: g.Key,
            Channels: new Queue<string>(Placement.InOrder(g.Where(c => IsMovable(c.Value)))
                .OrderByDescending(c => Placement.Owns(c.Value, nodeId))
                .Select(c => c.Key)))).ToList();
        var channels = new Dictionary<string, ChannelState>(state.Channels, StringComparer.Ordinal);
        for (var own = load.GetValueOrDefault(nodeId); movable.Exists(m => m.Channels.Count > 0); own++)
        {
            var (from, names) = movable.Where(m => m.Channels.Count > 0).MaxBy(m => load[m.Node]);
            if (load[from] <= own + 1)
            {
                break;
            }

            var name = names.Dequeue();
            channels[name] = Switchover.Moved(state, channels[name], nodeId);
            load[from]--;
        }

        return state with { Channels = channels };

        bool IsMovable(ChannelState channel) =>
            channel.Declined is null && (policy == LeaderPolicy.Spread || channel.ReplicationFactor == 1);
    }
}
