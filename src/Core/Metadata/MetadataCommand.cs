using System.Text.Json.Serialization;
using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

/// <summary>A metadata change. <c>type</c> identifies the command.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "type")]
[JsonDerivedType(typeof(CreateTopic), nameof(CreateTopic))]
[JsonDerivedType(typeof(DeleteTopic), nameof(DeleteTopic))]
[JsonDerivedType(typeof(UpdateTopicConfig), nameof(UpdateTopicConfig))]
[JsonDerivedType(typeof(RegisterNode), nameof(RegisterNode))]
[JsonDerivedType(typeof(UpdateNodeStatus), nameof(UpdateNodeStatus))]
[JsonDerivedType(typeof(RemoveNode), nameof(RemoveNode))]
[JsonDerivedType(typeof(AssignPartition), nameof(AssignPartition))]
[JsonDerivedType(typeof(SetPartitionLeader), nameof(SetPartitionLeader))]
[JsonDerivedType(typeof(UpdateIsr), nameof(UpdateIsr))]
[JsonDerivedType(typeof(SetHighWatermark), nameof(SetHighWatermark))]
[JsonDerivedType(typeof(CreateConsumerGroup), nameof(CreateConsumerGroup))]
[JsonDerivedType(typeof(UpdateConsumerGroup), nameof(UpdateConsumerGroup))]
[JsonDerivedType(typeof(CommitOffset), nameof(CommitOffset))]
[JsonDerivedType(typeof(DeleteConsumerGroup), nameof(DeleteConsumerGroup))]
[JsonDerivedType(typeof(SetGroupMembership), nameof(SetGroupMembership))]
[JsonDerivedType(typeof(UpdateModernGroup), nameof(UpdateModernGroup))]
[JsonDerivedType(typeof(UpdateGroupConfig), nameof(UpdateGroupConfig))]
[JsonDerivedType(typeof(GrowTopic), nameof(GrowTopic))]
[JsonDerivedType(typeof(SetReplicationFactor), nameof(SetReplicationFactor))]
[JsonDerivedType(typeof(SetMirrorState), nameof(SetMirrorState))]
[JsonDerivedType(typeof(StageCommand), nameof(StageCommand))]
[JsonDerivedType(typeof(SetCut), nameof(SetCut))]
[JsonDerivedType(typeof(MirrorTopic), nameof(MirrorTopic))]
[JsonDerivedType(typeof(RetireTopic), nameof(RetireTopic))]
[JsonDerivedType(typeof(DropRetiredTopic), nameof(DropRetiredTopic))]
[JsonDerivedType(typeof(RestoreTopic), nameof(RestoreTopic))]
[JsonDerivedType(typeof(SoftDeleteTopic), nameof(SoftDeleteTopic))]
[JsonDerivedType(typeof(RestoreMirroredTopic), nameof(RestoreMirroredTopic))]
[JsonDerivedType(typeof(ForgetDeletedTopic), nameof(ForgetDeletedTopic))]
[JsonDerivedType(typeof(PutRestore), nameof(PutRestore))]
[JsonDerivedType(typeof(ForgetRestore), nameof(ForgetRestore))]
[JsonDerivedType(typeof(HoldTopic), nameof(HoldTopic))]
[JsonDerivedType(typeof(PutUser), nameof(PutUser))]
[JsonDerivedType(typeof(DeleteUser), nameof(DeleteUser))]
[JsonDerivedType(typeof(CreateAcls), nameof(CreateAcls))]
[JsonDerivedType(typeof(DeleteAcls), nameof(DeleteAcls))]
[JsonDerivedType(typeof(PutTransactionalProducer), nameof(PutTransactionalProducer))]
[JsonDerivedType(typeof(DeleteTransactionalProducer), nameof(DeleteTransactionalProducer))]
[JsonDerivedType(typeof(PutTransaction), nameof(PutTransaction))]
[JsonDerivedType(typeof(DecideTransaction), nameof(DecideTransaction))]
[JsonDerivedType(typeof(DeleteTransaction), nameof(DeleteTransaction))]
[JsonDerivedType(typeof(SetTransactionReport), nameof(SetTransactionReport))]
[JsonDerivedType(typeof(SetKnownTransactions), nameof(SetKnownTransactions))]
public closed record MetadataCommand
{
    /// <summary>Only the cluster itself may send it: what it says follows from the cluster's state.</summary>
    [JsonIgnore]
    public bool IsInternal =>
        this is RegisterNode or UpdateNodeStatus or RemoveNode or AssignPartition or SetPartitionLeader or UpdateIsr
            or SetHighWatermark or SetGroupMembership or SetMirrorState or MirrorTopic or RetireTopic or DropRetiredTopic
            or SoftDeleteTopic or RestoreMirroredTopic or ForgetDeletedTopic or StageCommand or SetCut or UpdateModernGroup
            or PutRestore or ForgetRestore or HoldTopic
        || ChangesTransactions;

    /// <summary>It is one of the transaction coordinator's.</summary>
    [JsonIgnore]
    public bool ChangesTransactions => this is PutTransactionalProducer or DeleteTransactionalProducer or PutTransaction
        or DecideTransaction or DeleteTransaction or SetTransactionReport or SetKnownTransactions;

    /// <summary>It changes users or ACLs.</summary>
    [JsonIgnore]
    public bool ChangesUsers => this is PutUser or DeleteUser or CreateAcls or DeleteAcls;

    /// <summary>It changes topics, users, ACLs, quotas, group configs, restores or mirroring. Such commands are stored twice.</summary>
    [JsonIgnore]
    public bool ChangesDefinitions => ChangesUsers || this is CreateTopic or GrowTopic or SetReplicationFactor or UpdateTopicConfig
        or DeleteTopic or SoftDeleteTopic or ForgetDeletedTopic or RestoreTopic or HoldTopic or PutRestore or ForgetRestore
        or UpdateGroupConfig or SetMirrorState or MirrorTopic or RestoreMirroredTopic or RetireTopic or DropRetiredTopic;
}

/// <summary>A new topic. Its id is the LSN of this command.</summary>
/// <param name="Name">Its name: <see cref="TopicNames"/>.</param>
/// <param name="Partitions">
/// The number of partitions; 1 by default. The leader fills in its setting before it writes (<see cref="MetadataRules.WithDefaults"/>), so
/// that a later setting changes no replay.
/// </param>
/// <param name="ReplicationFactor">Replicas per partition, including the leader; 3 by default.</param>
/// <param name="Config">Free settings.</param>
/// <schema name="name">minLength: 1, maxLength: 48</schema>
/// <schema name="partitions">minimum: 1, maximum: 1000</schema>
/// <schema name="replicationFactor">minimum: 1, maximum: 7</schema>
/// <schema name="config">maxProperties: 64</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CreateTopic(
    [property: JsonRequired] string Name, int? Partitions = null, int? ReplicationFactor = null, IReadOnlyDictionary<string, string>? Config = null) : MetadataCommand;

/// <summary>Adds partitions to a topic. Those that it has stay as they are.</summary>
/// <param name="Name">The topic.</param>
/// <param name="Partitions">The new total.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record GrowTopic([property: JsonRequired] string Name, [property: JsonRequired] int Partitions) : MetadataCommand
{
    /// <summary>The topic's id. Required while it is importing.</summary>
    public long? ImportId { get; init; }
}

/// <summary>Changes how many replicas a topic's partitions have. It needs Alter on the cluster.</summary>
/// <param name="Name">The topic.</param>
/// <param name="ReplicationFactor">Replicas of each partition, the leader's included.</param>
/// <schema name="replicationFactor">minimum: 1, maximum: 7</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SetReplicationFactor(
    [property: JsonRequired] string Name, [property: JsonRequired] int ReplicationFactor) : MetadataCommand;

/// <summary>Deletes a topic, with its partitions' placements and the groups' offsets on it.</summary>
/// <param name="Name">The topic.</param>
/// <param name="TopicId">Applies only if this is the topic's id.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DeleteTopic([property: JsonRequired] string Name, long? TopicId = null) : MetadataCommand;

/// <summary>Changes a topic's configs. Omitted configs keep their values.</summary>
/// <param name="Name">The topic.</param>
/// <param name="Config">New values; null removes the key.</param>
/// <schema name="config">additionalProperties: {type: [string, 'null']}</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record UpdateTopicConfig(
    [property: JsonRequired] string Name, [property: JsonRequired] IReadOnlyDictionary<string, string?> Config) : MetadataCommand
{
    /// <summary>The topic's id. Required to remove the config that marks an import, which ends that import.</summary>
    public long? ImportId { get; init; }
}

/// <summary>
/// Registers a node that has joined. A new incarnation makes it live. The same incarnation updates its details but not its status.
/// </summary>
/// <param name="NodeId">The node.</param>
/// <param name="Endpoint">Base address of its HTTP API.</param>
/// <param name="Incarnation">Incremented at every join.</param>
/// <param name="Zone">Its failure domain, if it has one.</param>
/// <param name="Capacity">Relative capacity.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RegisterNode(
    [property: JsonRequired] string NodeId, [property: JsonRequired] Uri Endpoint, [property: JsonRequired] long Incarnation, string? Zone = null, int Capacity = 1) : MetadataCommand;

/// <summary>Sets a node's status.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Status">Its status.</param>
/// <param name="Incarnation">Applies only if the node has this incarnation.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record UpdateNodeStatus([property: JsonRequired] string NodeId, [property: JsonRequired] NodeStatus Status, long? Incarnation = null) : MetadataCommand;

/// <summary>Removes a node from the membership.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record RemoveNode([property: JsonRequired] string NodeId) : MetadataCommand;

/// <summary>Sets a partition's placement, at first and at every later change of its replica set.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition, from 0.</param>
/// <param name="Channel">Its channel: <see cref="PartitionChannels.NameOf"/>.</param>
/// <param name="Replicas">The nodes that keep a replica, including the leader.</param>
/// <param name="Leader">Its leader; absent while it is offline.</param>
/// <param name="Term">The term of that leadership.</param>
/// <param name="TopicId">Applies only if this is the topic's id.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record AssignPartition(
    [property: JsonRequired] string Topic,
    [property: JsonRequired] int Partition,
    [property: JsonRequired] string Channel,
    [property: JsonRequired] IReadOnlyList<string> Replicas,
    string? Leader,
    [property: JsonRequired] long Term,
    long? TopicId = null) : MetadataCommand;

/// <summary>Sets a partition's leader.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition, from 0.</param>
/// <param name="Leader">Its leader; absent while it is offline.</param>
/// <param name="Term">The term of that leadership. A partition that goes offline keeps its term.</param>
/// <param name="TopicId">Applies only if this is the topic's id.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SetPartitionLeader(
    [property: JsonRequired] string Topic, [property: JsonRequired] int Partition, string? Leader, [property: JsonRequired] long Term, long? TopicId = null) : MetadataCommand;

/// <summary>Sets the in-sync replicas of a partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition, from 0.</param>
/// <param name="Isr">The in-sync replicas, out of the partition's replicas and its leader.</param>
/// <param name="Term">The term of the reporting leader.</param>
/// <param name="TopicId">Applies only if this is the topic's id.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record UpdateIsr(
    [property: JsonRequired] string Topic, [property: JsonRequired] int Partition, [property: JsonRequired] IReadOnlyList<string> Isr, [property: JsonRequired] long Term, long? TopicId = null)
    : MetadataCommand;

/// <summary>Sets a partition's high watermark. A value below the current one is accepted and changes nothing.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition, from 0.</param>
/// <param name="HighWatermark">Last LSN that can be read; 0 for none.</param>
/// <param name="TopicId">Applies only if this is the topic's id.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SetHighWatermark(
    [property: JsonRequired] string Topic, [property: JsonRequired] int Partition, [property: JsonRequired] long HighWatermark, long? TopicId = null) : MetadataCommand;

/// <summary>A new consumer group, with no members.</summary>
/// <param name="GroupId">Its id.</param>
/// <param name="Protocol">The assignment protocol, as the members name it.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CreateConsumerGroup([property: JsonRequired] string GroupId, string? Protocol = null) : MetadataCommand;

/// <summary>Changes a consumer group. Omitted fields keep their values.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="State">The group's rebalance state.</param>
/// <param name="Generation">Incremented by the members at each rebalance; never decreases.</param>
/// <param name="Leader">The member that computes the assignment; must be one of the members.</param>
/// <param name="Members">All members. A leader that is not among them is cleared.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record UpdateConsumerGroup(
    [property: JsonRequired] string GroupId, GroupState? State = null, long? Generation = null, string? Leader = null, IReadOnlyList<GroupMember>? Members = null) : MetadataCommand;

/// <summary>Commits a group's offset in a partition. The offset may move backwards.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition, from 0; it need not be assigned yet.</param>
/// <param name="Offset">The next LSN to read, or 0.</param>
/// <param name="Note">Free text of the consumer.</param>
/// <param name="TopicId">Applies only if this is the topic's id.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record CommitOffset(
    [property: JsonRequired] string GroupId,
    [property: JsonRequired] string Topic,
    [property: JsonRequired] int Partition,
    [property: JsonRequired] long Offset,
    string? Note = null,
    long? TopicId = null) : MetadataCommand;

/// <summary>Deletes a consumer group that has no members, with its offsets.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DeleteConsumerGroup([property: JsonRequired] string GroupId) : MetadataCommand;

/// <summary>
/// How the members of a group of Kafka's clients have shared, kept for its next coordinator. Makes the group where there is none.
/// </summary>
/// <param name="GroupId">The group.</param>
/// <param name="Name">What its members call it.</param>
/// <param name="Membership">The sharing.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SetGroupMembership(
    [property: JsonRequired] string GroupId,
    [property: JsonRequired] string Name,
    [property: JsonRequired] GroupMembership Membership) : MetadataCommand;

/// <summary>Changes a group of Kafka's consumer protocol (KIP-848). It creates the group, or converts one that has no members.</summary>
/// <param name="GroupId">The group.</param>
/// <param name="Name">What its members call it.</param>
/// <param name="Change">The change.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record UpdateModernGroup(
    [property: JsonRequired] string GroupId,
    [property: JsonRequired] string Name,
    [property: JsonRequired] ModernGroupChange Change) : MetadataCommand;
