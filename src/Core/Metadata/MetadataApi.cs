using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Baton.Core.Metadata.Topics;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Metadata;

/// <summary><c>POST /metadata/commands</c>: all or nothing, in order.</summary>
/// <param name="Commands">1 to <see cref="MetadataLimits.MaxCommandsPerRequest"/>.</param>
/// <schema name="commands">minItems: 1, maxItems: 1000</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record MetadataCommandsRequest(IReadOnlyList<MetadataCommand>? Commands) : IRequestBody;

/// <summary>Commands that are durable.</summary>
/// <param name="FirstLsn">LSN of the first.</param>
/// <param name="LastLsn">LSN of the last.</param>
/// <param name="Term">The term that they were written at.</param>
/// <param name="NodeId">The leader that wrote them.</param>
/// <param name="Topics">The topics that they created; absent if there are none.</param>
public sealed record MetadataCommandsResponse(
    long FirstLsn, long LastLsn, long Term, string NodeId, IReadOnlyList<TopicView>? Topics = null)
{
    /// <summary>The secondaries whose promotion would undo this removal.</summary>
    public IReadOnlyList<string>? Unaware { get; init; }

    /// <summary>The ids of the restores that <see cref="RestoreTopic"/> has made, in order; absent if there are none.</summary>
    public IReadOnlyList<string>? Restores { get; init; }
}

/// <summary>
/// The response to every metadata read. It has one of the six fields from topics to group, deletedTopics or groupConfigs.
/// </summary>
/// <param name="Lsn">The LSN of the returned state.</param>
/// <param name="Term">The metadata leader's term, as the responding node knows it.</param>
/// <param name="NodeId">Whose copy answered.</param>
/// <param name="IsLeader">Whether the leader responded.</param>
/// <param name="AgeMs">Time since the replica was last known to be in sync; 0 at the leader, absent before the first sync.</param>
/// <param name="Topics">A page of topics, by name.</param>
/// <param name="Topic">One topic.</param>
/// <param name="Nodes">A page of nodes, by id.</param>
/// <param name="Node">One node.</param>
/// <param name="Groups">A page of groups, by id.</param>
/// <param name="Group">One group.</param>
/// <param name="Next">The value of <c>after</c> for the next page; absent on the last page.</param>
public sealed record MetadataAnswer(
    long Lsn,
    long Term,
    string NodeId,
    bool IsLeader,
    long? AgeMs,
    IReadOnlyList<TopicView>? Topics = null,
    TopicView? Topic = null,
    IReadOnlyList<MetadataNodeView>? Nodes = null,
    MetadataNodeView? Node = null,
    IReadOnlyList<GroupView>? Groups = null,
    GroupView? Group = null,
    string? Next = null)
{
    /// <summary>With topics: what they get where they have no value of their own.</summary>
    public TopicDefaults? Defaults { get; init; }

    /// <summary>With a page of topics or group configs: the responding node's settings.</summary>
    public BrokerSettings? Broker { get; init; }

    /// <summary>From the leader under RPO 0: the LSN that every secondary has.</summary>
    public long? MirroredLsn { get; init; }

    /// <summary>From the leader, while only chosen topics have RPO 0: the same for those.</summary>
    public SyncTopicsProgress? SyncTopics { get; init; }

    /// <summary>The topics that can be restored, in the order of their deletion.</summary>
    public IReadOnlyList<DeletedTopicView>? DeletedTopics { get; init; }

    /// <summary>Of the groups that were asked for, those that have configs.</summary>
    public IReadOnlyList<GroupConfig>? GroupConfigs { get; init; }
}

/// <summary>A deleted or retired topic that <see cref="RestoreTopic"/> can bring back.</summary>
public sealed record DeletedTopicView(
    string Name, string KafkaName, long TopicId, int Partitions, bool WasRetired, DateTimeOffset DeletedAt, DateTimeOffset RestorableUntil)
{
    /// <summary>Its <c>max.compaction.lag.ms</c>, if that applies.</summary>
    public long? DeadlineMs { get; init; }

    /// <summary>The restore that has replaced it together with other topics or groups.</summary>
    public string? ReplacedBy { get; init; }
}

/// <summary><c>GET /metadata/status</c>: the answering node's own.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Role">leader or follower.</param>
/// <param name="Lsn">The LSN of the node's replica.</param>
/// <param name="Term">The term that the node knows.</param>
/// <param name="AgeMs">Time since the replica was last known to be in sync; 0 at the leader, absent before the first sync.</param>
/// <param name="Hash">Hash of the replica at exactly lsn, if requested. Absent while the nodes run different releases.</param>
/// <param name="Leader">The leader, as far as the node knows.</param>
/// <param name="Problem">Why the replica is not advancing, if it is stuck.</param>
public sealed record MetadataStatus(string NodeId, string Role, long Lsn, long Term, long? AgeMs, string? Hash = null, LeaderHint? Leader = null, string? Problem = null)
{
    /// <summary>Duration of the replica's last rebuild from the log (ms); absent before the first.</summary>
    public long? RecoveredMs { get; init; }

    /// <summary>The replica's LSN after that rebuild.</summary>
    public long? RecoveredLsn { get; init; }
}

/// <summary>A topic.</summary>
/// <param name="Name">Its name.</param>
/// <param name="TopicId">Its id: LSN of its creation.</param>
/// <param name="CreatedAt">When.</param>
/// <param name="ReplicationFactor">Replicas per partition, including the leader.</param>
/// <param name="Config">Its settings.</param>
/// <param name="Partitions">All partitions, in order.</param>
public sealed record TopicView(
    string Name,
    long TopicId,
    DateTimeOffset CreatedAt,
    int ReplicationFactor,
    IReadOnlyDictionary<string, string> Config,
    IReadOnlyList<PartitionView> Partitions)
{
    /// <summary>Where it was created, if it is a mirrored copy.</summary>
    public TopicOrigin? Origin { get; init; }

    /// <summary>Its configs are left out, since the caller lacks DescribeConfigs on it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HidesConfigs { get; init; }

    /// <summary>What <see cref="Config"/> means. Each call decodes it.</summary>
    public TopicProperties Properties() => TopicCodec.Decode(Config);

    /// <summary>Its users' configs.</summary>
    public ImmutableSortedDictionary<string, string> Settings() => Properties().Settings;

    /// <summary>Where it is in its life.</summary>
    public TopicLifecycle Lifecycle() => TopicCodec.LifecycleOf(Config);
}

/// <summary>A partition of a topic.</summary>
/// <param name="Partition">Its number, from 0.</param>
/// <param name="Channel">Its channel, which may not exist yet while the term is 0.</param>
/// <param name="Leader">Its leader; absent while it has none.</param>
/// <param name="Term">The leader's term; 0 before the first leader.</param>
/// <param name="Replicas">The nodes that keep a replica, including the leader.</param>
/// <param name="Isr">Those in sync.</param>
/// <param name="HighWatermark">Last LSN that can be read, as far as reported.</param>
public sealed record PartitionView(int Partition, string Channel, string? Leader, long Term, IReadOnlyList<string> Replicas, IReadOnlyList<string> Isr, long HighWatermark);

/// <summary>A node.</summary>
public sealed record MetadataNodeView(string NodeId, Uri Endpoint, long Incarnation, string? Zone, int Capacity, NodeStatus Status);

/// <summary>A consumer group.</summary>
/// <param name="GroupId">Its id.</param>
/// <param name="Protocol">The assignment protocol, as the members name it.</param>
/// <param name="State">The group's rebalance state.</param>
/// <param name="Generation">Of the sharing.</param>
/// <param name="Leader">The member that computes the assignment.</param>
/// <param name="Members">The members.</param>
/// <param name="Offsets">Committed offsets, by topic and partition; absent in lists.</param>
public sealed record GroupView(
    string GroupId,
    string? Protocol,
    GroupState State,
    long Generation,
    string? Leader,
    IReadOnlyList<GroupMember> Members,
    IReadOnlyList<GroupOffsetView>? Offsets = null)
{
    /// <summary>What Kafka's clients call it, where that is not its id.</summary>
    public string? Name { get; init; }

    /// <summary><c>consumer</c> for a group of the consumer protocol (KIP-848); absent for a classic group.</summary>
    public string? Type { get; init; }

    /// <summary>The server-side assignor of such a group.</summary>
    public string? Assignor { get; init; }

    /// <summary>With <c>live=true</c>: false if no coordinator served the read, so this is what was stored.</summary>
    public bool? IsLive { get; init; }

    /// <summary>It also has offsets in topics that the caller may not describe.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HidesOffsets { get; init; }
}

/// <summary>A group's committed offset in a partition.</summary>
public sealed record GroupOffsetView(string Topic, int Partition, long Offset, string? Note, DateTimeOffset At)
{
    /// <summary>What a Kafka client has committed, if no LSN stands for it, such as -2.</summary>
    public long? KafkaOffset { get; init; }
}

/// <summary>The patterns of the topics with RPO 0, and the LSN through which every secondary has the metadata.</summary>
public sealed record SyncTopicsProgress(IReadOnlyList<string> Patterns, long MirroredLsn);
