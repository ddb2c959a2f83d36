using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;

namespace Baton.Core.Recovery;

/// <summary>
/// Which replicas are in sync. A replica that follows its leader is, unless a session that has not completed, or a pending rebuild, says
/// otherwise.
/// <para>
/// A node's join takes all its replicas out of sync, and empties its heartbeat first. <c>baton recovery</c> is stricter than the cluster
/// state: it counts only replicas that follow now.
/// </para>
/// </summary>
/// <param name="Reports">The heartbeats, read after the cluster state.</param>
/// <param name="Recoveries">By channel, what is stored of sessions, also read after the state. Most channels have nothing.</param>
public sealed record ReplicaReadiness(ReplicaReports Reports, IReadOnlyDictionary<string, ChannelReplicas> Recoveries)
{
    /// <summary>Takes a replica out of sync before it is truncated or dropped. The same object if it is not in sync.</summary>
    public static ClusterState Revoke(ClusterState state, ReplicaKey replica)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(replica);
        if (state.Channels.GetValueOrDefault(replica.Channel) is not { } channel || !channel.Replicas.Any(IsReady))
        {
            return state;
        }

        var replicas = channel.Replicas.Select(r => IsReady(r) ? r with { State = ReplicaProgress.CatchingUp } : r);
        var channels = state.Channels.ToDictionary(StringComparer.Ordinal);
        channels[replica.Channel] = channel with { Replicas = [.. replicas] };
        return state with { Version = state.Version + 1, Channels = channels };

        bool IsReady(ReplicaState r) => r.NodeId == replica.ReplicaId && r.State == ReplicaProgress.InSync;
    }

    /// <summary>
    /// A replica's recovery at its channel's present term. Unlike in the cluster state, one that waits for a new leader is not in sync.
    /// </summary>
    public ReplicaSender StatusOf(ClusterState state, ReplicaKey replica)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(replica);
        var (channel, node) = (state.Channels[replica.Channel], state.Nodes[replica.ReplicaId]);
        var report = node.IsLive ? Reports.OfReplica(replica.Channel, replica.ReplicaId) : null;
        var progress = report is null ? ReplicaProgress.Disconnected
            : Reports.HealthOf(replica.Channel, channel, replica.ReplicaId) == ReplicaHealth.Following ? ReplicaProgress.InSync
            : ReplicaSets.ProgressOf(report.State);
        return Unfinished(replica) ?? new ReplicaSender(replica, ReplicaEndpoint.Of(node), channel.Term, progress);
    }

    /// <summary>Whether a stored sender is of a listed replica, at its channel's term and its node's incarnation.</summary>
    internal static bool IsCurrent(ClusterState state, ReplicaSender sender) =>
        !sender.Stopped
        && state.Channels.GetValueOrDefault(sender.Replica.Channel) is { } channel
        && sender.Epoch == channel.Term
        && channel.Replicas.Any(r => r.NodeId == sender.Replica.ReplicaId)
        && sender.Endpoint == ReplicaEndpoint.Of(state.Nodes[sender.Replica.ReplicaId]);

    internal ReplicaSender? Stored(ReplicaKey replica) => Recoveries.GetValueOrDefault(replica.Channel)?.Find(replica.ReplicaId);

    /// <summary>Whether only a completed session can make the sender's replica ready.</summary>
    internal static bool IsUnfinished(ReplicaSender sender) =>
        !sender.Stopped && (sender.Session is not null || sender.State == ReplicaProgress.NeedsRebuild);

    internal ReplicaSender? Unfinished(ReplicaKey replica) => Stored(replica) is { } sender && IsUnfinished(sender) ? sender : null;

    /// <summary>What the cluster state should say of a replica.</summary>
    internal ReplicaState Judge(ClusterState state, string name, ReplicaState replica)
    {
        var report = Reports.OfReplica(name, replica.NodeId);
        var progress = (Unfinished(new(name, replica.NodeId)), Reports.HealthOf(name, state.Channels[name], replica.NodeId)) switch
        {
            ({ State: ReplicaProgress.NeedsRebuild }, _) => ReplicaProgress.NeedsRebuild,
            (null, ReplicaHealth.Following) when state.Nodes[replica.NodeId].IsCandidate => ReplicaProgress.InSync,
            (null, ReplicaHealth.Following or ReplicaHealth.Waiting) or (_, ReplicaHealth.Unreported) => replica.State,
            _ => replica.State == ReplicaProgress.InSync ? ReplicaSets.ProgressOf(report!.State) : replica.State,
        };
        return replica with { State = progress, FlushedLsn = report?.FlushedLsn ?? replica.FlushedLsn };
    }
}
