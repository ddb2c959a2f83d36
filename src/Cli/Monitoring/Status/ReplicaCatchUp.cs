using Baton.Core.Cluster;
using Baton.Core.Http.Messages;

namespace Baton.Cli.Monitoring.Status;

/// <summary>
/// Tells replicas that are catching up, as all do after a topic's creation, from those that stay behind. The cluster's state does not
/// say how old a replica is, so this compares one read with the next.
/// </summary>
internal sealed class ReplicaCatchUp
{
    private HashSet<(string Channel, string NodeId)> _behind = [];
    private long _beganAt;
    private long _changedAt;

    /// <summary>The channels with replicas that are behind, all of which still have time to catch up.</summary>
    public IReadOnlyList<string> Observe(TopologyView topology)
    {
        var channels = topology.Channels.Where(c => c.Leader is not null && Behind(c).Any() && Behind(c).All(MayCatchUp)).ToList();
        var behind = channels.SelectMany(c => Behind(c).Select(r => (c.Name, r.NodeId))).ToHashSet();
        var now = Machine.Time.GetTimestamp();
        _beganAt = _behind.Count == 0 ? now : _beganAt;
        _changedAt = behind.SetEquals(_behind) ? _changedAt : now;
        _behind = behind;
        var isOver = Machine.Time.GetElapsedTime(_changedAt) >= ServiceStatus.SettleTime
            || Machine.Time.GetElapsedTime(_beganAt) >= ServiceStatus.Timeout;

        // Nobody should wait to be told that a node is down.
        return isOver || topology.Nodes.Any(n => n.Failed) ? [] : [.. channels.Select(c => c.Name)];
    }

    private static IEnumerable<ReplicaView> Behind(ChannelView channel) =>
        channel.Replicas.Where(r => r.State != ReplicaProgress.InSync && r.Leaving != true);

    // One that has records and follows no leader has fallen out of sync.
    private static bool MayCatchUp(ReplicaView replica) => replica.State is not (ReplicaProgress.NeedsRebuild or ReplicaProgress.Degraded)
        && replica is { Following: FollowState.Following or FollowState.CatchingUp }
            or { Following: null or FollowState.Disconnected, FlushedLsn: 0 };
}
