using Baton.Core.Access;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata;

/// <summary>
/// Whether a command fits the state: what it names is there, and is not newer than what it says. The leader refuses what does not before it writes it; a replay passes over it.
/// So this is part of how commands are applied: another rule is another state for the same log. Forms and bounds are not in here, and may change: <see cref="MetadataForms"/>, <see cref="MetadataRules"/>.
/// </summary>
internal static class MetadataFit
{
    private static readonly ApiError SyncOvertaken = ApiError.Conflict("The role or the topics of this cluster changed during the sync.");

    public static ApiError? Problem(MetadataState state, MetadataCommand command) => command switch
    {
        CreateTopic c => state.Topics.ContainsKey(c.Name) ? MetadataRules.TopicExists(c.Name)
            : state.NextGeneration(c.Name) > MetadataLimits.MaxGeneration ? ApiError.Conflict($"Topic '{c.Name}' has been created too often: use another name.")
            : null,
        GrowTopic c => Topic(state, c.Name, null, out var topic) ?? (c.Partitions > topic!.PartitionCount ? null
            : ApiError.Conflict($"Topic '{c.Name}' has {topic.PartitionCount} partitions: the count can only increase.")),
        SetReplicationFactor c => Topic(state, c.Name, null, out _),
        DeleteTopic c => Topic(state, c.Name, c.TopicId, out _),
        SoftDeleteTopic c => Problem(state, c.Removal()),
        RestoreTopic c => state.Restorable.Find(c.TopicId)?.Name == c.Name
            ? Problem(state, new CreateTopic(c.Target()))
            : NotRestorable(c.Name, c.TopicId),
        RestoreMirroredTopic c => state.Restorable.Find(c.TopicId) is not null
            ? Problem(state, new CreateTopic(c.Topic.Name))
            : NotRestorable(c.Topic.Name, c.TopicId),
        RetireTopic c => Topic(state, c.Name, c.TopicId, out _)
            ?? (c.MirrorVersion is null || (state.Mirror is { IsCopy: true } mirror && mirror.Version == c.MirrorVersion) ? null
                : ApiError.Conflict($"The role of this cluster has changed since topic '{c.Name}' was compared with the primary's.")),
        StageCommand c => state.Mirror is { IsCopy: true } && (c.Index == 0 || c.Index == state.Staged.Count) ? null : SyncOvertaken,
        SetCut c => state.Mirror is { IsCopy: true } && (c.Staged == 0 || c.Staged == state.Staged.Count)
            && c.Retired == state.Retired.Count ? null : SyncOvertaken,
        UpdateTopicConfig c => Topic(state, c.Name, null, out _),
        HoldTopic c => Topic(state, c.Name, null, out _),
        RegisterNode c => state.Nodes.TryGetValue(c.NodeId, out var node) && c.Incarnation < node.Incarnation
            ? ApiError.Conflict($"Node '{c.NodeId}' is at incarnation {node.Incarnation}: incarnation {c.Incarnation} is stale.")
            : null,
        UpdateNodeStatus c => Node(state, c.NodeId, c.Incarnation),
        RemoveNode c => Node(state, c.NodeId, null),
        AssignPartition c => Assignment(state, c),
        SetPartitionLeader c => Partition(state, c.Topic, c.Partition, c.TopicId, out var partition) ?? Leadership(partition!, c.Topic, c.Partition, c.Leader, c.Term),
        UpdateIsr c => Isr(state, c),
        SetHighWatermark c => Partition(state, c.Topic, c.Partition, c.TopicId, out _),
        CreateConsumerGroup c => state.Groups.ContainsKey(c.GroupId) ? ApiError.Conflict($"Consumer group '{c.GroupId}' exists. Use it.") : null,
        UpdateConsumerGroup c => Group(state, c.GroupId, out var group) ?? Update(group!, c),
        CommitOffset c => Group(state, c.GroupId, out _) ?? Number(state, c.Topic, c.Partition, c.TopicId, out _),
        DeleteConsumerGroup c => Group(state, c.GroupId, out var group) ?? (group!.Members.IsEmpty ? null
            : ApiError.Conflict($"Consumer group '{c.GroupId}' has {group.Members.Length} members: it can be deleted when they have left.")),
        SetGroupMembership c when state.Groups.GetValueOrDefault(c.GroupId) is { Modern.Members.IsEmpty: false } =>
            ApiError.Conflict($"Consumer group '{c.GroupId}' has members that use the consumer protocol."),
        UpdateModernGroup c when state.Groups.GetValueOrDefault(c.GroupId) is { Modern: null, Members.IsEmpty: false } =>
            ApiError.Conflict($"Consumer group '{c.GroupId}' has members that use the classic protocol."),
        PutUser c => Replacement(state.UserTable.Users.GetValueOrDefault(c.Name), c),
        DeleteUser c => !state.UserTable.Users.TryGetValue(c.Name, out var user) ? NoUser(c.Name)
            : c.Mechanism is null || user.Verifiers.Any(v => v.Mechanism == c.Mechanism) ? null
            : new ApiError(ApiErrorCode.NotFound, $"User '{c.Name}' has no verifier of that mechanism."),
        DecideTransaction c => state.Transactions.ById.GetValueOrDefault(c.TxnId) is { Phase: TransactionPhase.Ongoing } open
            && state.Transactions.Producers.ContainsKey(open.TransactionalId)
            && (c.LastLsns?.Count ?? open.Partitions.Count) == open.Partitions.Count
                ? null
                : ApiError.Conflict($"Transaction {c.TxnId} is not ongoing, or has other partitions."),
        SetGroupMembership or UpdateModernGroup or UpdateGroupConfig or CreateAcls or DeleteAcls => null,
        SetMirrorState or MirrorTopic or DropRetiredTopic or ForgetDeletedTopic or PutRestore or ForgetRestore => null,
        PutTransactionalProducer or DeleteTransactionalProducer or PutTransaction or DeleteTransaction => null,
        SetTransactionReport or SetKnownTransactions => null,
    };

    private static ApiError? Replacement(User? user, PutUser c) =>
        c.MustBeNew && user is not null ? ApiError.Conflict($"User '{c.Name}' exists. Rotate its password, or remove it first.")
        : c.IfStoredKey is null ? null
        : user is null ? NoUser(c.Name)
        : user.Verifiers.Any(v => v.Current.StoredKey == c.IfStoredKey) ? null
        : ApiError.Conflict($"The password of user '{c.Name}' has changed since it was read.");

    private static ApiError NotRestorable(string name, long topicId) => new(
        ApiErrorCode.NotFound, $"There is no deleted topic '{name}' with id {topicId}: GET /metadata/deleted-topics lists them.");

    private static ApiError NoUser(string name) => new(ApiErrorCode.NotFound, $"There is no user '{name}'.");

    private static ApiError? Topic(MetadataState state, string name, long? topicId, out TopicState? topic) =>
        !state.Topics.TryGetValue(name, out topic) ? new ApiError(ApiErrorCode.NotFound, $"There is no topic '{name}'.")
        : topicId is { } id && id != topic.TopicId ? ApiError.Conflict($"Topic '{name}' has id {topic.TopicId} now, not {id}: it was deleted and created again.")
        : null;

    private static ApiError? Number(MetadataState state, string name, int partition, long? topicId, out TopicState? topic) =>
        Topic(state, name, topicId, out topic) ?? (partition >= 0 && partition < topic!.PartitionCount ? null
            : new ApiError(ApiErrorCode.NotFound, $"Topic '{name}' has no partition {partition}: it has {topic!.PartitionCount}, from 0."));

    private static ApiError? Partition(MetadataState state, string name, int partition, long? topicId, out PartitionState? found)
    {
        found = null;
        return Number(state, name, partition, topicId, out var topic)
            ?? (topic!.Partitions.TryGetValue(partition, out found)
                ? null
                : ApiError.Conflict($"Partition {partition} of topic '{name}' is not assigned yet: assign it first."));
    }

    private static ApiError? Assignment(MetadataState state, AssignPartition c)
    {
        if (Number(state, c.Topic, c.Partition, c.TopicId, out var topic) is { } problem)
        {
            return problem;
        }

        // The name is that of the generation: an assignment for a topic that was deleted is found by it even where it names no id.
        var channel = topic!.ChannelOf(c.Partition);
        return c.Channel != channel
            ? ApiError.Conflict(
                $"The channel of partition {c.Partition} of topic '{c.Topic}' is '{channel}', not '{Names.Shown(c.Channel)}'.")
            : topic.Partitions.TryGetValue(c.Partition, out var known) ? Leadership(known, c.Topic, c.Partition, c.Leader, c.Term)
            : null;
    }

    // A term has one leader: it can be lost within the term, but nobody gets it back at the same one.
    private static ApiError? Leadership(PartitionState known, string topic, int partition, string? leader, long term) =>
        term < known.Term ? ApiError.Conflict($"Partition {partition} of topic '{topic}' is at term {known.Term}: term {term} is stale.")
        : term == known.Term && leader is not null && leader != known.Leader ? ApiError.Conflict(
            $"Partition {partition} of topic '{topic}' has {(known.Leader is { } other ? $"leader '{other}'" : "lost its leader")} "
            + $"at term {term}: a new leader needs a higher term.")
        : null;

    private static ApiError? Isr(MetadataState state, UpdateIsr c)
    {
        if (Partition(state, c.Topic, c.Partition, c.TopicId, out var known) is { } problem)
        {
            return problem;
        }

        // A term that the catalogue has not seen has a leader that it does not know: that comes first.
        return c.Term != known!.Term ? ApiError.Conflict($"Partition {c.Partition} of topic '{c.Topic}' is at term {known.Term}, not at {c.Term}.")
            : c.Isr.FirstOrDefault(n => n != known.Leader && !known.Replicas.Contains(n, StringComparer.Ordinal)) is { } stranger
                ? ApiError.Conflict($"Node '{stranger}' has no replica of partition {c.Partition} of topic '{c.Topic}': assign it first.")
            : null;
    }

    private static ApiError? Node(MetadataState state, string nodeId, long? incarnation) =>
        !state.Nodes.TryGetValue(nodeId, out var node) ? new ApiError(ApiErrorCode.NotFound, $"There is no node '{nodeId}'.")
        : incarnation is { } i && i != node.Incarnation ? ApiError.Conflict($"Node '{nodeId}' is at incarnation {node.Incarnation}, not at {i}.")
        : null;

    private static ApiError? Group(MetadataState state, string groupId, out ConsumerGroup? group) =>
        state.Groups.TryGetValue(groupId, out group) ? null : new ApiError(ApiErrorCode.NotFound, $"There is no consumer group '{groupId}': create it first.");

    private static ApiError? Update(ConsumerGroup group, UpdateConsumerGroup c) =>
        c.Generation < group.Generation
            ? ApiError.Conflict($"Consumer group '{c.GroupId}' is at generation {group.Generation}: generation {c.Generation} is stale.")
        : c.Leader is not null && !(c.Members ?? group.Members).Any(m => m.MemberId == c.Leader)
            ? ApiError.Conflict($"'{c.Leader}' is not a member of consumer group '{c.GroupId}'.")
        : null;
}
