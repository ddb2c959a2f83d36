using System.Text.Json;
using Baton.Core.Cluster.Operations;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;

namespace Baton.Core.Monitoring.Status;

/// <summary><c>GET /status/cluster</c>: a cluster on one page, for people. However large the cluster, the lists are short.</summary>
/// <param name="At">When the tables were read (UTC).</param>
/// <param name="ClusterId">Whose status.</param>
/// <param name="Role">Its role in replication.</param>
/// <param name="Version">Version of the cluster state. It increases with every leader change.</param>
/// <param name="Nodes">The nodes, by id.</param>
/// <param name="ChannelCount">How many channels there are.</param>
/// <param name="OfflineCount">How many of them have no leader.</param>
/// <param name="Channels">Channels in creation order. If not all fit, those with problems take priority.</param>
/// <param name="Targets">The progress of each cluster that this one replicates to.</param>
/// <param name="Operations">What is running.</param>
/// <param name="Timeline">Events, newest first, as in GET /api/timeline, without reconciliation passes.</param>
public sealed record StatusView(
    DateTimeOffset At,
    string ClusterId,
    ClusterRole Role,
    long Version,
    IReadOnlyList<NodeStatus> Nodes,
    int ChannelCount,
    int OfflineCount,
    IReadOnlyList<StatusChannel> Channels,
    IReadOnlyList<TargetStatus> Targets,
    IReadOnlyList<Operation> Operations,
    IReadOnlyList<JsonElement> Timeline)
{
    /// <summary>The cluster that this one follows; absent if there is none.</summary>
    public string? Source { get; init; }

    /// <summary>The cluster that was promoted in this one's place; absent if there is none.</summary>
    public Supersession? Superseded { get; init; }

    /// <summary>Why it takes no writes, if it has left its pair or has not joined it yet.</summary>
    public string? WriteRefusal { get; init; }

    /// <summary>How far its topics are mirrored; absent where none are.</summary>
    public Pairs.Status.MirrorStatus? Mirror { get; init; }

    /// <summary>What the configuration leaves unprotected; absent if everything is protected.</summary>
    public IReadOnlyList<Unreplicated>? Unreplicated { get; init; }

    /// <summary>Holds failovers back; absent where none does.</summary>
    public PauseView? Pause { get; init; }
}

/// <summary>A node.</summary>
/// <param name="NodeId">Its id.</param>
/// <param name="State">Whether it may lead.</param>
/// <param name="SilentMs">Time since its last heartbeat; absent before the first.</param>
/// <param name="Leads">How many channels it leads.</param>
/// <param name="Copies">How many other channels it has a replica of.</param>
/// <param name="Zone">Its failure domain, if it has one.</param>
public sealed record NodeStatus(string NodeId, NodeCondition State, long? SilentMs, int Leads, int Copies, string? Zone);

/// <summary>What the cluster's state says of a node.</summary>
public enum NodeCondition
{
    /// <summary>It may lead.</summary>
    Live,

    /// <summary>An operator wants it to lead nothing, or to go: others take over what it leads.</summary>
    Draining,

    /// <summary>It is gone until it joins again.</summary>
    Failed,
}

/// <summary>A channel and its placement.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Leader">The node that leads it; absent while none can.</param>
/// <param name="Term">The term of that leadership.</param>
/// <param name="LastLsn">The last durable LSN that its leader reported; absent before the first report.</param>
/// <param name="Replicas">Its other copies.</param>
public sealed record StatusChannel(string Name, string? Leader, long Term, long? LastLsn, IReadOnlyList<ReplicaView> Replicas)
{
    /// <summary>The Kafka name of its topic; absent for a channel without a topic.</summary>
    public string? Topic { get; init; }

    /// <summary>Its partition of that topic.</summary>
    public int? Partition { get; init; }
}

/// <summary>The progress of a cluster that this one replicates to, over all channels.</summary>
/// <param name="ClusterId">The other cluster.</param>
/// <param name="Phase">The phase of the least advanced task; absent until a leader has reported its task.</param>
/// <param name="LagMs">The highest lag of any channel (milliseconds); absent if the phase is.</param>
/// <param name="Channel">The channel that both values refer to.</param>
/// <param name="Reason">Why the target receives nothing, if so.</param>
/// <param name="Lacking">How many channels have records that the other cluster will never get.</param>
public sealed record TargetStatus(string ClusterId, CdcPhase? Phase, long? LagMs, string? Channel, string? Reason, int Lacking)
{
    /// <summary>The Kafka name of its topic, if it has one.</summary>
    public string? Topic { get; init; }

    /// <summary>Its partition of that topic.</summary>
    public int? Partition { get; init; }
}
