using System.Text;
using Baton.Core.Access;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata;

/// <summary>Whether a command is well-formed, whatever the state: names, numbers and sizes. What it refuses is a 400.</summary>
internal static class MetadataForms
{
    public static ApiError? Problem(MetadataCommand? command)
    {
        var left = MetadataLimits.MaxTextPerCommand;
        var problem = command switch
        {
            null => "A command is missing.",
            CreateTopic c => TopicName(c.Name)
                ?? Range(c.Partitions ?? MetadataLimits.DefaultPartitions, 1, MetadataLimits.MaxPartitionsPerTopic, "partitions")
                ?? Range(c.ReplicationFactor ?? 1, 1, MetadataLimits.MaxReplicationFactor, "replicationFactor")
                ?? (c.Config is null ? null : Config(c.Config!, ref left) ?? (c.Config.Any(e => e.Value is null) ? "A setting of a new topic has no value." : null)),
            GrowTopic c => TopicName(c.Name) ?? Range(c.Partitions, 1, MetadataLimits.MaxPartitionsPerTopic, "partitions"),
            SetReplicationFactor c =>
                TopicName(c.Name) ?? Range(c.ReplicationFactor, 1, MetadataLimits.MaxReplicationFactor, "replicationFactor"),
            DeleteTopic c => TopicName(c.Name) ?? Id(c.TopicId),
            UpdateTopicConfig c => TopicName(c.Name) ?? (c.Config is { Count: > 0 } ? Config(c.Config!, ref left) : "config must name a setting."),
            UpdateGroupConfig c => string.IsNullOrEmpty(c.Name) ? "name must name a group."
                : Text(c.Name, MetadataLimits.MaxConfiguredGroupNameLength, "The name of a group with configs", ref left)
                    ?? (c.Config is { Count: > 0 } ? Config(c.Config, ref left) : "config must name a setting."),
            RegisterNode c => Name(c.NodeId, "nodeId") ?? Endpoint(c.Endpoint) ?? Position(c.Incarnation, 1, "incarnation") ?? Text(c.Zone, MetadataLimits.MaxZoneLength, "zone", ref left)
                ?? Range(c.Capacity, 1, int.MaxValue, "capacity"),
            UpdateNodeStatus c => Name(c.NodeId, "nodeId") ?? Position(c.Incarnation ?? 1, 1, "incarnation") ?? (Enum.IsDefined(c.Status) ? null : "status is unknown."),
            RemoveNode c => Name(c.NodeId, "nodeId"),
            AssignPartition c => Partition(c.Topic, c.Partition, c.TopicId) ?? Nodes(c.Replicas, "replicas") ?? Leader(c.Leader, c.Term),
            SetPartitionLeader c => Partition(c.Topic, c.Partition, c.TopicId) ?? Leader(c.Leader, c.Term),
            UpdateIsr c => Partition(c.Topic, c.Partition, c.TopicId) ?? Nodes(c.Isr, "isr") ?? Position(c.Term, 0, "term"),
            SetHighWatermark c => Partition(c.Topic, c.Partition, c.TopicId) ?? Position(c.HighWatermark, 0, "highWatermark"),
            CreateConsumerGroup c => Name(c.GroupId, "groupId") ?? Text(c.Protocol, MetadataLimits.MaxMemberTextLength, "protocol", ref left),
            UpdateConsumerGroup c => Name(c.GroupId, "groupId") ?? Position(c.Generation ?? 0, 0, "generation") ?? (c.State is { } s && !Enum.IsDefined(s) ? "state is unknown." : null)
                ?? Text(c.Leader, MetadataLimits.MaxMemberTextLength, "leader", ref left) ?? Members(c.Members, ref left),
            CommitOffset c => Name(c.GroupId, "groupId") ?? Partition(c.Topic, c.Partition, c.TopicId) ?? Position(c.Offset, 0, "offset") ?? Text(c.Note, MetadataLimits.MaxNoteLength, "note", ref left),
            DeleteConsumerGroup c => Name(c.GroupId, "groupId"),
            UpdateModernGroup c => Name(c.GroupId, "groupId"),
            SetGroupMembership c =>
                Name(c.GroupId, "groupId") ?? (
                    c.Membership.Members.Count > Coordination.Groups.GroupCaps.MaxMembers
                        ? $"A group has at most {Coordination.Groups.GroupCaps.MaxMembers} members."
                        : null),
            SetMirrorState c => c.State.Slots.Count > Pairs.Roles.MirrorState.MaxClusters ? "slots names too many clusters."
                : Position(c.State.HighestEpoch, c.State.Epoch, "highestEpoch") ?? c.State.Topics.Check()?.Detail,
            MirrorTopic { Topic: var t } => Problem(new CreateTopic(t.Name, t.Partitions, t.ReplicationFactor, t.Config))?.Detail
                ?? (t.Generation is < 1 or > MetadataLimits.MaxGeneration ? "generation is out of range." : null),
            StageCommand { Command: var staged } => staged is { ChangesTransactions: true } or CommitOffset or SetGroupMembership
                or CreateConsumerGroup or UpdateConsumerGroup or DeleteConsumerGroup or UpdateModernGroup
                ? Problem(staged)?.Detail
                : "Only changes of groups and transactions can be staged.",
            SetCut => null,
            RetireTopic c => TopicName(c.Name) ?? Id(c.TopicId),
            DropRetiredTopic c => Id(c.TopicId),
            SoftDeleteTopic c => Problem(c.Removal())?.Detail ?? Name(c.ClusterId, "clusterId"),
            RestoreTopic c => TopicName(c.Name) ?? Id(c.TopicId)
                ?? (c.NewName is null || KafkaNames.IsValid(c.NewName) ? null : KafkaNames.InvalidTopic(c.NewName)),
            RestoreMirroredTopic c => Id(c.TopicId) ?? Problem(new MirrorTopic(c.Topic))?.Detail,
            ForgetDeletedTopic c => Id(c.TopicId),
            PutRestore c => Name(c.Restore.Id, "id"),
            ForgetRestore c => Name(c.Id, "id"),
            HoldTopic c => TopicName(c.Name),
            PutUser c => UserForms.Check(c),
            DeleteUser c => UserForms.CheckName(c.Name) ?? (c.Mechanism is { } m && !Enum.IsDefined(m) ? "mechanism is unknown." : null),
            CreateAcls c => UserForms.Check(c.Acls),
            DeleteAcls c => UserForms.Check(c.Acls),
            PutTransactionalProducer or DeleteTransactionalProducer or PutTransaction or DecideTransaction or DeleteTransaction
                or SetTransactionReport or SetKnownTransactions => TransactionForms.Check(command),
        };
        return problem is null ? null : ApiError.InvalidArgument(problem) with { Limit = CommandSizes.Exceeded(command) };
    }

    // In the commands on topics, a client's valid Kafka name has become a stored name by now.
    private static string? TopicName(string? name) => TopicNames.IsValid(name) ? null
        : !KafkaNames.IsValid(name) ? KafkaNames.InvalidTopic(name)
        : $"'{Names.Shown(name)}' is not valid here: give the topic's name in the metadata, {KafkaNames.TopicOf(name)}.";

    private static string? Name(string? id, string what) => Names.IsValidId(id) ? null : $"{what} must match [a-z0-9][a-z0-9._-]{{0,62}}.";

    private static string? Id(long? topicId) => topicId is { } id && !ExactNumbers.IsPosition(id) ? "topicId must be 1 or above." : null;

    private static string? Partition(string? topic, int partition, long? topicId) =>
        TopicName(topic) ?? Range(partition, 0, MetadataLimits.MaxPartitionsPerTopic - 1, "partition") ?? Id(topicId);

    private static string? Range(int value, int from, int to, string what) => value >= from && value <= to ? null : $"{what} must be {from} to {to}.";

    private static string? Position(long value, long from, string what) => value >= from && value < ExactNumbers.End ? null : $"{what} must be {from} or above, and below 2^53.";

    private static string? Leader(string? leader, long term) => (leader is null ? null : Name(leader, "leader")) ?? Position(term, 0, "term");

    private static string? Nodes(IReadOnlyList<string>? nodeIds, string what) =>
        nodeIds is null || nodeIds.Count > MetadataLimits.MaxOwners ? $"{what} must name at most {MetadataLimits.MaxOwners} nodes."
        : nodeIds.Distinct(StringComparer.Ordinal).Count() < nodeIds.Count ? $"{what} names a node twice."
        : nodeIds.Select(n => Name(n, $"A node of {what}")).FirstOrDefault(p => p is not null);

    private static string? Endpoint(Uri? endpoint) =>
        endpoint is { IsAbsoluteUri: true, Scheme: "http" or "https" } && endpoint.OriginalString.Length <= MetadataLimits.MaxEndpointLength
            ? null
            : $"endpoint must be an absolute http or https address of at most {MetadataLimits.MaxEndpointLength} characters.";

    private static string? Config(IEnumerable<KeyValuePair<string, string?>> config, ref int left)
    {
        var count = 0;
        foreach (var (key, value) in config)
        {
            var problem = ++count > MetadataLimits.MaxConfigEntries ? $"config has more than {MetadataLimits.MaxConfigEntries} settings."
                : key.Length == 0 ? "A setting's name is empty."
                : Text(key, MetadataLimits.MaxConfigKeyLength, "A setting's name", ref left) ?? Text(value, MetadataLimits.MaxConfigValueLength, "A setting's value", ref left);
            if (problem is not null)
            {
                return problem;
            }
        }

        return null;
    }

    private static string? Members(IReadOnlyList<GroupMember>? members, ref int left)
    {
        if (members is null)
        {
            return null;
        }

        if (members.Count > MetadataLimits.MaxGroupMembers)
        {
            return $"A group has at most {MetadataLimits.MaxGroupMembers} members.";
        }

        var ids = new HashSet<string>(StringComparer.Ordinal);
        foreach (var member in members)
        {
            var problem = string.IsNullOrEmpty(member?.MemberId) ? "A member has no memberId."
                : !ids.Add(member.MemberId) ? $"Member '{Names.Shown(member.MemberId)}' is listed twice."
                : Text(member.MemberId, MetadataLimits.MaxMemberTextLength, "A memberId", ref left)
                    ?? Text(member.ClientId, MetadataLimits.MaxMemberTextLength, "A clientId", ref left)
                    ?? Text(member.Assignment, MetadataLimits.MaxAssignmentLength, "An assignment", ref left)
                    ?? Topics(member.Topics ?? [], ref left);
            if (problem is not null)
            {
                return problem;
            }
        }

        return null;
    }

    private static string? Topics(IReadOnlyList<string> topics, ref int left)
    {
        if (topics.Count > MetadataLimits.MaxTopicsPerMember)
        {
            return $"A member names at most {MetadataLimits.MaxTopicsPerMember} topics.";
        }

        foreach (var topic in topics)
        {
            if ((TopicName(topic) ?? Text(topic, TopicNames.MaxLength, "A topic", ref left)) is { } problem)
            {
                return problem;
            }
        }

        return null;
    }

    // What is no UTF-16 would be another text after a replay, since the log has it in UTF-8.
    private static string? Text(string? text, int max, string what, ref int left)
    {
        if (text is null)
        {
            return null;
        }

        left -= text.Length;
        return text.Length > max ? $"{what} has more than {max} characters."
            : left < 0 ? $"The strings of a command have more than {MetadataLimits.MaxTextPerCommand} characters in total."
            : IsWellFormed(text) ? null
            : $"{what} is not valid text: it has half of a surrogate pair.";
    }

    public static bool IsWellFormed(ReadOnlySpan<char> text)
    {
        while (text.IndexOfAnyInRange('\uD800', '\uDFFF') is >= 0 and var at)
        {
            if (Rune.DecodeFromUtf16(text[at..], out _, out var used) != System.Buffers.OperationStatus.Done)
            {
                return false;
            }

            text = text[(at + used)..];
        }

        return true;
    }
}
