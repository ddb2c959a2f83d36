using System.Text.Json.Serialization;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Cluster.Hooks;
using Baton.Core.Cluster.Operations;
using Baton.Core.Failover;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Http.Messages;

/// <summary><c>PUT /api/replicate-configuration</c>.</summary>
/// <param name="Configuration">The configuration wanted.</param>
/// <param name="ForceUpdate">Promote this secondary at once, without its primary.</param>
/// <param name="WaitMs">How long to wait for completion before responding with 202.</param>
/// <param name="DryRun">Validates only. May be given in the query instead.</param>
/// <schema name="waitMs">minimum: 0, maximum: 60000, default: 10000</schema>
/// <schema name="aboveEpoch">minimum: 0, maximum: 1000000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record UpdateReplicateConfigurationRequest(
    ReplicateConfiguration? Configuration,
    bool ForceUpdate = false,
    int WaitMs = 10_000,
    [property: JsonConverter(typeof(TrueOrFalse))] bool? DryRun = null) : IRequestBody
{
    /// <summary>
    /// With <c>forceUpdate</c>: the best mode that the promotion may use. <c>lossless</c> is rejected: only the secondary can choose it.
    /// </summary>
    public Promotion.PromotionMode? PromoteAs { get; init; }

    /// <summary>A planned promotion is not shown to the hook that may refuse it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IgnoreVeto { get; init; }

    /// <summary>Goes on although the witness is unreachable, or does not list the secondary. Both clusters may then acknowledge.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IgnoreWitness { get; init; }

    /// <summary>
    /// With <c>forceUpdate</c>: promotes a primary too, since the other cluster may have replaced it unnoticed. With a witness it needs
    /// <c>ignoreWitness</c>. Each request begins a new epoch.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakeBack { get; init; }

    /// <summary>With <c>forceUpdate</c>: an epoch that the other cluster may have reached. Implies <c>takeBack</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? AboveEpoch { get; init; }

    /// <summary>The tokens replace those in force. Not with <c>forceUpdate</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool RotateTokens { get; init; }

    /// <summary>Attaches a secondary although its source is superseded, or lacks records of it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Discard { get; init; }

    /// <summary>Rejects the update unless it detaches a secondary. With or without this, a detached secondary rejects writes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReadOnly { get; init; }
}

/// <summary>How an update ended.</summary>
public enum UpdateOutcome
{
    /// <summary>The configuration is in force.</summary>
    Applied,

    /// <summary>It already was; nothing was written.</summary>
    Unchanged,

    /// <summary>A dry run passed; nothing was written.</summary>
    Validated,
}

/// <summary>The outcome of an update.</summary>
public sealed record UpdateReplicateConfigurationResponse(
    UpdateOutcome Outcome, ReplicateConfigurationView Meta, PromotionReport? Promotion = null, string? OperationId = null)
{
    /// <summary>On a source: the status of each cluster that it replicates to; otherwise absent.</summary>
    public IReadOnlyList<TargetStanding>? Targets { get; init; }

    /// <summary>Of a dry run: what the hook said that may refuse a planned promotion; absent where none was asked.</summary>
    public VetoAnswer? Hook { get; init; }
}

/// <summary>The 202 response for an operation that continues in the background.</summary>
public sealed record OperationAccepted(string OperationId, Uri StatusUrl);

/// <summary><c>GET /api/replicate-configuration</c>. Tokens are never shown.</summary>
public sealed record ReplicateConfigurationView(
    string ClusterId,
    ClusterRole Role,
    ReplicateConfiguration? Configuration,
    long Version,
    bool ForceUpdated,
    DateTimeOffset? ForceUpdateTimestamp,
    Supersession? Superseded = null)
{
    /// <summary>The primary that detached this cluster. It rejects writes until it gets a configuration.</summary>
    public string? ReadOnlyCopyOf { get; init; }

    /// <summary>It belongs to a pair and is not attached. It rejects writes until it gets a configuration.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsAttach { get; init; }

    /// <summary>The control plane has <c>Cluster:Paired=true</c>. Only <c>GET /api/replicate-configuration</c> says so.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDeployedForPair { get; init; }

    /// <summary>The id and the address of the cluster that was promoted in this one's place, also if only the witness says so.</summary>
    public ReplicateCluster? ReplacedBy { get; init; }

    /// <summary>The id and the address of the primary that this cluster has replaced, until it has a secondary again.</summary>
    public ReplicateCluster? FormerPrimary { get; init; }

    /// <summary>The RPO and the witness that a promotion has taken out of force.</summary>
    public Pairs.Protection.SuspendedProtection? Suspended { get; init; }
}

/// <summary>The report of a forced promotion. In the answer to a dry run: as it would be now, without steps.</summary>
/// <param name="Channels">Channels promoted.</param>
/// <param name="TransactionsRolledBack">Open transactions that the promotion rolled back.</param>
/// <param name="BroadcastsSupplemented">Half-delivered broadcasts completed.</param>
/// <param name="BroadcastsIncomplete">
/// Ids of broadcasts left incomplete, because supplementation is disabled or because they name channels that this cluster does not have.
/// </param>
/// <param name="LastReplicated">Per channel: the last record replicated from the old primary.</param>
/// <param name="EstimatedLossWindowMs">
/// Time from the oldest of those records to the promotion's start. Writes that the old primary acknowledged in this window may be lost.
/// Unused channels do not count. Null if any channel has no such record.
/// </param>
/// <param name="ElapsedMs">Time from the request to the end of the promotion.</param>
/// <param name="Steps">The steps with their times.</param>
public sealed record PromotionReport(
    int Channels,
    int TransactionsRolledBack,
    int BroadcastsSupplemented,
    IReadOnlyList<long> BroadcastsIncomplete,
    IReadOnlyList<LastReplicated> LastReplicated,
    long? EstimatedLossWindowMs,
    long ElapsedMs,
    IReadOnlyList<OperationStep> Steps)
{
    /// <summary>What the mirrored topics may have lost; absent where none were mirrored.</summary>
    public Promotion.TopicLoss? Topics { get; init; }
}

/// <summary>The last record that a channel replicated from its source.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="TimeTick">The record's time tick in the source; 0 if there was no record.</param>
/// <param name="At">When it was written in the source.</param>
/// <param name="Missing">
/// Records that the source deleted before they could be sent; absent if the channel has everything up to that record.
/// </param>
public sealed record LastReplicated(string Channel, long TimeTick, DateTimeOffset? At, IReadOnlyList<LsnRange>? Missing = null)
{
    /// <summary>Why no last record is known; absent where one is.</summary>
    public string? Problem { get; init; }

    /// <summary>True if topics are mirrored, and only configurations have arrived here. The loss window leaves the channel out.</summary>
    public bool? IsUnused { get; init; }
}

/// <summary><c>GET /api/topology</c>.</summary>
public sealed record TopologyView(string ClusterId, long Version, ClusterRole Role, IReadOnlyList<NodeView> Nodes, IReadOnlyList<ChannelView> Channels)
{
    /// <summary>The channels of the clients, in creation order: all but that of the metadata.</summary>
    [JsonIgnore]
    public IReadOnlyList<ChannelView> PChannels => [.. Channels.Where(c => !MetadataChannel.Is(c.Name))];

    /// <summary>Holds failovers back; absent where none does.</summary>
    public PauseView? Pause { get; init; }

    /// <summary>The version of the control plane.</summary>
    public string? ProgramVersion { get; init; }
}

/// <summary>A node of a topology.</summary>
/// <schema name="programVersion">description: 'The version in its last heartbeat. Absent as it joins or leaves.'</schema>
public sealed record NodeView(
    string NodeId,
    Uri Endpoint,
    long Incarnation,
    bool Failed,
    string? Zone,
    int Capacity,
    DateTimeOffset? LastHeartbeat,
    bool Draining = false,
    string? ProgramVersion = null,
    NodeLoad? Load = null);

/// <summary>A channel of a topology.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Leader">The node that leads it; absent while it is offline.</param>
/// <param name="Term">The term of that leadership.</param>
/// <param name="Replicas">Its other copies.</param>
/// <param name="Status">Whether it has a leader.</param>
/// <param name="TopicId">The topic of this partition; absent for a channel without a topic.</param>
public sealed record ChannelView(
    string Name, string? Leader, long Term, IReadOnlyList<ReplicaView> Replicas, ChannelAvailability Status, long? TopicId = null)
{
    /// <summary>The Kafka name of its topic; absent for a channel without a topic.</summary>
    public string? Topic { get; init; }

    /// <summary>Its partition of that topic.</summary>
    public int? Partition { get; init; }

    /// <summary>True for a channel without a topic to which no client has written, as of its leader's heartbeat; else absent.</summary>
    public bool? IsUnused { get; init; }

    /// <summary>Records permanently missing from this cluster or from its targets; absent if there are none.</summary>
    public IReadOnlyList<MissingRecords>? Missing { get; init; }
}

/// <summary>A replica of a topology.</summary>
/// <param name="NodeId">The node that keeps it.</param>
/// <param name="Mode">When it gets a batch.</param>
/// <param name="State">Its state in the control plane's view. Only an inSync replica is ready to lead.</param>
/// <param name="FlushedLsn">The last LSN on its disk, from its last heartbeat or from the cluster state.</param>
/// <param name="Following">What it reported doing in its last heartbeat; absent before the first.</param>
/// <param name="Leaving">The replica is removed once the requested number of others are in sync; absent otherwise.</param>
public sealed record ReplicaView(string NodeId, ReplicaMode Mode, ReplicaProgress State, long FlushedLsn, FollowState? Following = null, bool? Leaving = null);

/// <summary>Whether a channel has a leader.</summary>
public enum ChannelAvailability
{
    /// <summary>It has.</summary>
    Online,

    /// <summary>No live node could lead it.</summary>
    Offline,
}

/// <summary><c>GET /api/route</c>.</summary>
/// <param name="Version">The version of the cluster state; never decreases.</param>
/// <param name="Channels">The channels that have a leader.</param>
/// <param name="Offline">
/// The channels without a leader, because no live node is available. A channel in neither list does not exist.
/// </param>
/// <param name="ClusterId">The cluster of these nodes.</param>
/// <param name="Others">The live nodes that lead nothing, at term 0. They serve the next route if all leaders are down.</param>
/// <param name="Trace">The last failover that was traced; null where none was.</param>
public sealed record RouteView(
    long Version,
    IReadOnlyDictionary<string, RouteEntry> Channels,
    IReadOnlyList<string>? Offline = null,
    string? ClusterId = null,
    IReadOnlyList<RouteEntry>? Others = null,
    FailoverMark? Trace = null)
{
    /// <summary>The Kafka names of topics whose channels are named otherwise, by the channel of partition 0.</summary>
    public IReadOnlyDictionary<string, string>? TopicNames { get; init; }
}

/// <summary>Which change of the state a failover made, and where its trace goes on: for those who follow the state.</summary>
/// <param name="Version">The state's version that it wrote.</param>
/// <param name="Traceparent">Its span, as W3C writes it.</param>
public sealed record FailoverMark(long Version, string Traceparent);

/// <summary>Where a channel's leader is.</summary>
/// <param name="Endpoint">Base address of its node.</param>
/// <param name="NodeId">Its node.</param>
/// <param name="Term">The leader's term.</param>
/// <param name="Incarnation">
/// The node's incarnation. A failure report names it, so that a late report does not affect a node that has restarted.
/// </param>
public sealed record RouteEntry(Uri Endpoint, string NodeId, long Term, long? Incarnation = null);

/// <summary><c>PUT /api/nodes/{nodeId}</c>.</summary>
/// <param name="Endpoint">Base address of its HTTP API.</param>
/// <param name="Zone">Its failure domain, if it has one.</param>
/// <param name="Capacity">Relative capacity; 1 by default.</param>
/// <param name="Instance">
/// A random id chosen at process start. The same id shows that the process never stopped, so it was wrongly suspected. A new id shows that
/// it restarted.
/// </param>
/// <schema name="capacity">minimum: 1, maximum: 1000, default: 1</schema>
public sealed record JoinNodeRequest(Uri Endpoint, string? Zone = null, int? Capacity = null, string? Instance = null) : IRequestBody
{
    /// <summary>The minor number of its release, such as 11. A node below the previous release is refused.</summary>
    public int? Level { get; init; }
}

/// <summary>The node's incarnation, its current assignments, and the cluster's replication status.</summary>
public sealed record JoinNodeResponse(string NodeId, long Incarnation, IReadOnlyList<Assignment> Assignments, ReplicateStanding? Replication = null)
{
    /// <summary>The metadata leader; absent while there is none.</summary>
    public LeaderHint? Metadata { get; init; }

    /// <summary>The settings with which the node monitors other nodes.</summary>
    public WatchRules? Watch { get; init; }

    /// <summary>How long the logs of deleted topics are retained.</summary>
    public long? RetainDeletedMs { get; init; }

    /// <summary>As in the route. A node opens channels before it reads the state or the metadata.</summary>
    public IReadOnlyDictionary<string, string>? TopicNames { get; init; }
}

/// <summary>The control plane's settings with which a node monitors other nodes.</summary>
/// <param name="HeartbeatTimeoutMs">Time without a heartbeat after which a node is reported: Failover:HeartbeatTimeoutMs.</param>
/// <param name="ReadyLag">Records that a replica may be behind its leader and still count as in sync.</param>
/// <param name="LeaderPolicy">Placement:LeaderPolicy.</param>
public sealed record WatchRules(int HeartbeatTimeoutMs, long ReadyLag, LeaderPolicy LeaderPolicy = LeaderPolicy.PreferCoordinator)
{
    /// <summary>The defaults of these settings.</summary>
    public static WatchRules Default { get; } = new(3_000, 10_000);

    /// <summary>Failover:PingTimeoutMs; 0 for off.</summary>
    public int PingTimeoutMs { get; init; }
}

/// <summary><c>POST /api/nodes/{nodeId}/heartbeat</c>.</summary>
/// <param name="Incarnation">The incarnation assigned at the node's join.</param>
/// <param name="Channels">The channels that the node leads and follows.</param>
/// <param name="Leaving">The node is about to stop and asks for its channels to be moved while it still serves them.</param>
public sealed record HeartbeatRequest(long Incarnation, IReadOnlyList<HeartbeatChannel> Channels, bool Leaving = false) : IRequestBody;

/// <summary>A channel as its node sees it.</summary>
/// <param name="Name">The channel.</param>
/// <param name="Term">The term that the node knows.</param>
/// <param name="Role">leader or replica.</param>
/// <param name="FlushedLsn">
/// The last LSN that the node has persisted, in blobs on a leader and on disk on a replica. For an empty replica, the LSN before its start.
/// </param>
/// <param name="CommittedLsn">A leader's last confirmed LSN; the last LSN that a replica knows to be durable.</param>
/// <param name="LastTerm">On a replica: the term of the record at flushedLsn; absent while the replica is empty.</param>
/// <param name="LastCrc">On a replica: the checksum of that record.</param>
/// <param name="State">A replica's.</param>
/// <param name="Cdc">On a leader: the progress of its CDC tasks.</param>
public sealed record HeartbeatChannel(
    string Name,
    long Term,
    string Role,
    long FlushedLsn,
    long CommittedLsn,
    long? LastTerm = null,
    long? LastCrc = null,
    FollowState? State = null,
    IReadOnlyList<CdcProgress>? Cdc = null)
{
    /// <summary>On a leader: records deleted before they could be sent to or from this cluster.</summary>
    public IReadOnlyList<MissingRecords>? Missing { get; init; }

    /// <summary>On a leader: true if the log has records, but none of a client; absent otherwise.</summary>
    public bool? IsUnused { get; init; }

    /// <summary>On a replica that is not following: milliseconds since it last accepted data from its leader.</summary>
    public long? AwayMs { get; init; }
}

/// <summary>What a replica is doing, by its own account. Whether it is ready to lead, the control plane decides.</summary>
public enum FollowState
{
    /// <summary>It waits for a leader, or cannot reach it.</summary>
    Disconnected,

    /// <summary>It fetches what it lacks from the leader.</summary>
    CatchingUp,

    /// <summary>It has what the leader has pushed.</summary>
    Following,

    /// <summary>It has records that the log does not have, and waits to be truncated.</summary>
    Diverged,

    /// <summary>What it lacks is no longer in the log: it waits to be rebuilt.</summary>
    NeedsRebuild,
}

/// <summary>A node's current assignments. With <c>mustRejoin</c> its incarnation is stale, and it owns nothing until it rejoins.</summary>
public sealed record HeartbeatResponse(IReadOnlyList<Assignment> Assignments, bool MustRejoin = false)
{
    /// <summary>
    /// For a leaving node: the channels in its heartbeat that now have a leader at a higher term. The node waits only for these, because no
    /// node takes over the others. Absent in other responses.
    /// </summary>
    public IReadOnlyList<string>? TakenOver { get; init; }

    /// <summary>An operator has removed the node. It hands over the channels that it still serves, exits, and does not rejoin.</summary>
    public bool Removed { get; init; }

    /// <summary>The cluster's replication status; absent for a node that is leaving or must rejoin.</summary>
    public ReplicateStanding? Replication { get; init; }

    /// <summary>The metadata leader; absent while there is none.</summary>
    public LeaderHint? Metadata { get; init; }
}

/// <summary>One channel a node should own.</summary>
/// <param name="Channel">Its name.</param>
/// <param name="Role">leader or replica.</param>
/// <param name="Term">The term.</param>
/// <param name="LeaderEndpoint">The leader's address.</param>
/// <param name="Mode">How a replica follows.</param>
public sealed record Assignment(string Channel, string Role, long Term, Uri? LeaderEndpoint, ReplicaMode? Mode = null);

/// <summary><c>POST /api/nodes/{nodeId}/failed</c>.</summary>
/// <param name="Reason">What was observed, 1 to 1000 characters.</param>
/// <param name="ObservedBy">Who observed it.</param>
/// <param name="EventId">The report's id. A report with the same id changes nothing.</param>
/// <param name="Incarnation">The failed incarnation, if the reporter knows it.</param>
/// <param name="Leaderships">The channels that a live node cannot lead, each with its term; absent if the node itself is down.</param>
/// <param name="Traceparent">The span that the failover belongs below, as W3C has it. Proxies change the header of that name.</param>
/// <schema name="reason">minLength: 1, maxLength: 1000</schema>
/// <schema name="observedBy">maxLength: 200</schema>
/// <schema name="leaderships">minItems: 1, maxItems: 200</schema>
public sealed record NodeFailedRequest(string Reason, string? ObservedBy = null, string? EventId = null, long? Incarnation = null,
    IReadOnlyList<ChannelAtTerm>? Leaderships = null, string? Traceparent = null) : IRequestBody;

/// <summary>Body of queue <c>urgent-failover</c>: a <see cref="NodeFailedRequest"/> about a node, with the time it came.</summary>
public sealed record UrgentFailoverMessage(
    string EventId,
    string NodeId,
    string Reason,
    DateTimeOffset ObservedAt,
    long? Incarnation = null,
    string? ObservedBy = null,
    IReadOnlyList<ChannelAtTerm>? Leaderships = null,
    string? Traceparent = null)
{
    /// <summary>Who ordered it, where somebody did.</summary>
    public OrderNote? Order { get; init; }
}

/// <summary>Body of queue <c>routine-reconcile</c>.</summary>
public sealed record RoutineReconcileMessage(string EventId, string Reason, DateTimeOffset RequestedAt, ReconcileScope? Scope = null)
{
    /// <summary>A sweep of the replicas is enough.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReplicasOnly { get; init; }
}

/// <summary><c>POST /api/channels/{name}/move</c>.</summary>
/// <param name="To">The new leader.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MoveChannelRequest(string? To) : IRequestBody;

/// <summary>200 of <c>DELETE /api/nodes/{nodeId}/drain</c>.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Changed">Whether it was drained before.</param>
public sealed record NodeUndrained(string NodeId, bool Changed);

/// <summary><c>POST /api/rebalance</c>.</summary>
/// <param name="DryRun">Only reports what would move. May be given in the query instead.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RebalanceRequest([property: JsonConverter(typeof(TrueOrFalse))] bool? DryRun = null) : IRequestBody;

/// <summary>Answer of a <c>POST /api/rebalance</c> that only asks.</summary>
/// <param name="Moves">What would move.</param>
/// <param name="Nodes">The load of each eligible node before and after the rebalance.</param>
public sealed record RebalanceView(RebalanceMoves Moves, IReadOnlyList<NodeBalance> Nodes);

/// <summary>Moves of a rebalance.</summary>
/// <param name="Leaders">Leaderships.</param>
/// <param name="Replicas">Copies.</param>
public sealed record RebalanceMoves(IReadOnlyList<RebalanceMove> Leaders, IReadOnlyList<RebalanceMove> Replicas);

/// <summary>A node's load before and after a rebalance.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Leads">How many channels it leads.</param>
/// <param name="Copies">How many replicas of replicated channels it has, including those that it leads.</param>
public sealed record NodeBalance(string NodeId, BeforeAndAfter Leads, BeforeAndAfter Copies);

/// <summary>A number before and after.</summary>
public sealed record BeforeAndAfter(int Before, int After);

/// <summary>What to reconcile; all when absent.</summary>
public sealed record ReconcileScope(string? Channel = null, string? NodeId = null);

/// <summary><c>PUT /api/channels/{name}</c>.</summary>
/// <param name="ReplicationFactor">The number of replicas, including the leader.</param>
/// <schema name="replicationFactor">minimum: 1, maximum: 7, default: 1</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CreateChannelRequest(int ReplicationFactor = 1) : IRequestBody;

/// <summary><c>POST /api/topics/channels</c>: the leader of the metadata asks for the channels of topics' partitions.</summary>
/// <param name="MetadataTerm">
/// The term at which the caller leads the metadata. If the cluster state has another term, nothing changes.
/// </param>
/// <param name="Channels">1 to <see cref="MaxChannels"/>, none twice.</param>
/// <schema name="channels">minItems: 1, maxItems: 1000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CreateTopicChannelsRequest(long MetadataTerm, IReadOnlyList<TopicChannel> Channels) : IRequestBody
{
    /// <summary>The most channels of one request, also of a <see cref="DeleteTopicChannelsRequest"/>.</summary>
    public const int MaxChannels = 1_000;
}

/// <summary>A channel to create for a partition.</summary>
/// <param name="Name">Its name.</param>
/// <param name="TopicId">The topic that it belongs to.</param>
/// <param name="ReplicationFactor">The requested number of replicas, including the leader.</param>
/// <schema name="replicationFactor">minimum: 1, maximum: 7, default: 1</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record TopicChannel(string Name, long TopicId, int ReplicationFactor = 1)
{
    /// <summary>For a restored topic, the highest term of its logs.</summary>
    public long? LastTerm { get; init; }

    /// <summary>The Kafka name of the topic, for messages and metrics. One of its channels is enough.</summary>
    public string? Topic { get; init; }
}

/// <summary>200 of <c>POST /api/topics/channels</c>.</summary>
/// <param name="Version">The version of the cluster state that has these channels.</param>
/// <param name="Channels">All requested channels, in request order, whether this request or an earlier one created them.</param>
public sealed record TopicChannelsResponse(long Version, IReadOnlyList<ChannelView> Channels);

/// <summary><c>DELETE /api/topics/channels</c>: the leader of the metadata gives up the channels of deleted topics.</summary>
/// <param name="MetadataTerm">As in <see cref="CreateTopicChannelsRequest"/>.</param>
/// <param name="Channels">1 to <see cref="CreateTopicChannelsRequest.MaxChannels"/>.</param>
/// <schema name="channels">minItems: 1, maxItems: 1000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DeleteTopicChannelsRequest(long MetadataTerm, IReadOnlyList<ChannelOfTopic> Channels) : IRequestBody;

/// <summary>A channel, and the topic that must own it for it to be deleted.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ChannelOfTopic(string Name, long TopicId)
{
    /// <summary>The term at which its leader has closed it. At any other term it stays.</summary>
    public long? Term { get; init; }
}

/// <summary>200 of <c>DELETE /api/topics/channels</c>.</summary>
/// <param name="Version">The version of the cluster state without these channels.</param>
/// <param name="Deleted">The channels that this request deleted; empty on a retry.</param>
public sealed record DeletedTopicChannels(long Version, IReadOnlyList<string> Deleted)
{
    /// <summary>The default of <c>Wal:RetainDeletedMs</c>: a week.</summary>
    public const long DefaultRetainMs = 7L * 24 * 60 * 60 * 1_000;

    /// <summary>How long the logs of deleted topics are retained.</summary>
    public long? RetainDeletedMs { get; init; }
}

/// <summary><c>POST /api/broadcasts</c>.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="VChannels">Where to.</param>
/// <param name="Payload">Up to 512 KiB.</param>
/// <param name="ResourceKeys">Locks.</param>
/// <param name="BroadcastId">The id, which makes a retry safe; generated if absent.</param>
/// <schema name="vchannels">minItems: 1, maxItems: 1000</schema>
/// <schema name="resourceKeys">maxItems: 100</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CreateBroadcastRequest(
    string Kind,
    [property: JsonPropertyName("vchannels")] IReadOnlyList<string> VChannels,
    byte[]? Payload = null,
    IReadOnlyList<ResourceKey>? ResourceKeys = null,
    long? BroadcastId = null) : IRequestBody;

/// <summary>A broadcast task as the API shows it.</summary>
public sealed record BroadcastView(
    long BroadcastId,
    string Kind,
    BroadcastState State,
    [property: JsonPropertyName("pendingVchannels")] IReadOnlyList<string> PendingVChannels,
    IReadOnlyList<BroadcastAckView> Acked,
    DateTimeOffset CreatedAt);

/// <summary>One ack of a broadcast.</summary>
public sealed record BroadcastAckView([property: JsonPropertyName("vchannel")] string VChannel, long Lsn, long TimeTick);

/// <summary><c>POST /api/broadcasts/{id}/acks</c>: nodes only. The record of a broadcast is durable on a vchannel.</summary>
/// <param name="VChannel">The vchannel, in this cluster's names.</param>
/// <param name="Ack">Where it stands.</param>
/// <param name="Message">The message, in this cluster's names. The task is created from it if it is unknown.</param>
/// <param name="Source">Where it was replicated from, if it was.</param>
public sealed record BroadcastAckRequest([property: JsonPropertyName("vchannel")] string VChannel, BroadcastAck Ack,
    BroadcastMessage Message, Log.Wal.SourcePosition? Source = null) : IRequestBody;
