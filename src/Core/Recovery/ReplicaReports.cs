using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;

namespace Baton.Core.Recovery;

/// <summary>What the heartbeats of a replica's node and of its leader say about it.</summary>
public enum ReplicaHealth
{
    /// <summary>Its node is silent, or has not taken the assignment.</summary>
    Unreported,

    /// <summary>It waits for a leader that is dead or opening, or has only just lost its feed. That says nothing against it.</summary>
    Waiting,

    /// <summary>The leader of the present term has verified its last record, and feeds it.</summary>
    Following,

    /// <summary>It lacks little, but has had no feed from a live leader for the heartbeat timeout.</summary>
    Detached,

    /// <summary>It is diverged, cannot be verified, or lags too far.</summary>
    NeedsSession,
}

/// <summary>The nodes' heartbeats at one moment.</summary>
/// <param name="Heartbeats">The last of each node, by its id.</param>
/// <param name="Timeout">An older heartbeat counts for nothing.</param>
/// <param name="ReadyLag">How many records an in-sync replica may lag.</param>
/// <param name="Now">The moment.</param>
public sealed record ReplicaReports(IReadOnlyDictionary<string, NodeBeat> Heartbeats, TimeSpan Timeout, long ReadyLag, DateTimeOffset Now)
{
    /// <summary>The pace of the control plane, which yields to the clients of any node.</summary>
    public RecoveryPace Pace => new(Heartbeats.Values.Any(h => h.ClientsWait && h.Counts(Timeout, Now)));

    /// <summary>What a node reports of its replica; null if nothing.</summary>
    public HeartbeatChannel? OfReplica(string name, string nodeId) => Find(name, nodeId, Assignments.Replica);

    /// <summary>Whether a channel's leader sends heartbeats, and has not yet reported the channel open at its term.</summary>
    public bool IsOpening(string name, ChannelState channel) =>
        channel is { Leader: { } leader } && Recent(leader) is not null && OfLeader(name, channel) is null;

    /// <summary>Judges one replica.</summary>
    public ReplicaHealth HealthOf(string name, ChannelState channel, string nodeId)
    {
        ArgumentNullException.ThrowIfNull(channel);
        var leader = OfLeader(name, channel);
        return OfReplica(name, nodeId) switch
        {
            null => ReplicaHealth.Unreported,
            { State: FollowState.Diverged or FollowState.NeedsRebuild } => ReplicaHealth.NeedsSession,
            _ when leader is null => ReplicaHealth.Waiting,
            var replica when leader.FlushedLsn - replica.FlushedLsn > ReadyLag => ReplicaHealth.NeedsSession,
            var replica when replica.Term != channel.Term => ReplicaHealth.Waiting,
            { State: FollowState.Following } => ReplicaHealth.Following,
            var replica => replica.AwayMs > Timeout.TotalMilliseconds ? ReplicaHealth.Detached : ReplicaHealth.Waiting,
        };
    }

    /// <summary>Whether a live replica is out of sync, in the cluster state or by its heartbeat.</summary>
    public bool NeedPlan(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        return state.Channels.Any(c => c.Value.Leader is not null && !IsOpening(c.Key, c.Value) && c.Value.Replicas.Any(r =>
            state.Nodes.GetValueOrDefault(r.NodeId) is { IsCandidate: true } && HealthOf(c.Key, c.Value, r.NodeId) switch
            {
                ReplicaHealth.Unreported => false,
                ReplicaHealth.Waiting or ReplicaHealth.Following => r.State != ReplicaProgress.InSync,
                _ => true,
            }));
    }

    private HeartbeatChannel? OfLeader(string name, ChannelState channel) =>
        channel.Leader is { } leader && Find(name, leader, Assignments.Leader) is { } report && report.Term >= channel.Term ? report : null;

    private HeartbeatChannel? Find(string name, string nodeId, string role) => Recent(nodeId)?.Of(name).LastOrDefault(c => c.Role == role);

    private NodeBeat? Recent(string nodeId) => Heartbeats.GetValueOrDefault(nodeId) is { } last && last.Counts(Timeout, Now) ? last : null;
}
