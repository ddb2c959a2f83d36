using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;

namespace Baton.Core.Metadata;

/// <summary>What the leader asks before it writes commands.</summary>
public static class MetadataRules
{
    /// <summary>Why <paramref name="command"/> is refused on <paramref name="state"/>; null where it is not.</summary>
    public static ApiError? Check(MetadataState state, MetadataCommand command)
    {
        ArgumentNullException.ThrowIfNull(state);
        return MetadataForms.Problem(command) ?? MetadataFit.Problem(state, command) ?? Bound(state, command)
            ?? TopicImport.Check(state, command)
            ?? (command is RestoreTopic restore ? RestoreBound(state, restore) : null);
    }

    /// <summary>Why <paramref name="commands"/> are refused, each on the state that those before it lead to; null where all can be written. Of several, the error names the index.</summary>
    public static ApiError? CheckAll(MetadataState state, IReadOnlyList<MetadataCommand> commands) => CheckAll(state, DateTimeOffset.UnixEpoch, commands, out _);

    /// <summary>
    /// As <see cref="CheckAll(MetadataState, IReadOnlyList{MetadataCommand})"/>. <paramref name="after"/> is the state that they lead to where they are the next records at time <paramref name="at"/>: on it, the next
    /// batch can be checked while this one is being written. It is <paramref name="state"/> where they are refused.
    /// </summary>
    public static ApiError? CheckAll(MetadataState state, DateTimeOffset at, IReadOnlyList<MetadataCommand> commands, out MetadataState after)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(commands);
        after = state;
        var next = state;
        for (var i = 0; i < commands.Count; i++)
        {
            if (Check(next, commands[i]) is { } problem)
            {
                return commands.Count == 1 ? problem : problem with { Detail = $"Command {i} of {commands.Count} (from 0): {problem.Detail} None of them was written." };
            }

            next = next.Apply(next.LastLsn + 1, at, commands[i]);
        }

        after = next;
        return null;
    }

    /// <summary>The command with what it leaves to the leader's settings: how it must be written, so that a replay does not depend on them.</summary>
    public static MetadataCommand WithDefaults(MetadataCommand command, int partitions, int replicationFactor) => command is CreateTopic c
        ? c with { Partitions = c.Partitions ?? partitions, ReplicationFactor = c.ReplicationFactor ?? replicationFactor }
        : command;

    /// <summary>The refusal of a topic whose name is taken.</summary>
    public static ApiError TopicExists(string name) => new(ApiErrorCode.Conflict, $"Topic '{name}' exists. Use it, or delete it first.")
    {
        Reason = new(ErrorReason.TopicExists) { Topic = name },
    };

    private static ApiError? Bound(MetadataState state, MetadataCommand command) => command switch
    {
        CreateTopic when state.Topics.Count >= MetadataLimits.MaxTopics => Full(Caps.Topics, "topics"),
        CreateTopic c when state.PartitionCount + (c.Partitions ?? MetadataLimits.DefaultPartitions) > MetadataLimits.MaxPartitions =>
            Full(Caps.Partitions, "partitions of all topics"),
        GrowTopic c when state.PartitionCount + c.Partitions - state.Topics[c.Name].PartitionCount > MetadataLimits.MaxPartitions =>
            Full(Caps.Partitions, "partitions of all topics"),
        UpdateTopicConfig c when EntriesAfter(state.Topics[c.Name], c) > MetadataLimits.MaxConfigEntries =>
            Full(Caps.TopicConfigs, "settings of a topic"),
        UpdateGroupConfig c when state.WithGroupConfig(state.ConfigOfGroup(c.Name).With(c.Config)).GroupConfigs.Count
            > MetadataLimits.MaxConfiguredGroups => Full(GroupCaps.Configured, "quotas and groups with configs"),
        RegisterNode c when state.Nodes.Count >= MetadataLimits.MaxNodes && !state.Nodes.ContainsKey(c.NodeId) => Full(Caps.Nodes, "nodes"),
        SetGroupMembership or UpdateModernGroup or CreateConsumerGroup or CommitOffset => GroupLimit(state, command) is { } limit
            ? ApiError.InvalidArgument($"The limit {limit.Name} of {limit.Max} is reached.") with { Limit = limit }
            : null,
        PutUser c when state.UserTable.Users is { Count: >= MetadataLimits.MaxUsers } users && !users.ContainsKey(c.Name) =>
            Full(Caps.Users, "users"),
        CreateAcls c when state.UserTable.Acls.Union(c.Acls).Count > MetadataLimits.MaxAcls => Full(Caps.Acls, "ACLs"),
        _ => null,
    };

    private static Limit? GroupLimit(MetadataState state, MetadataCommand command)
    {
        var exceeded = command switch
        {
            SetGroupMembership c when state.Groups.ContainsKey(c.GroupId) => null,
            UpdateModernGroup c when state.Groups.ContainsKey(c.GroupId) => null,
            CommitOffset c => state.Groups[c.GroupId] is var group && group.OffsetOf(c.Topic, c.Partition) is not null ? null
                : group.OffsetCount >= GroupCaps.OffsetsPerGroup.Max ? GroupCaps.OffsetsPerGroup
                : state.OffsetCount >= GroupCaps.Offsets.Max ? GroupCaps.Offsets
                : null,
            _ => state.Groups.Count >= GroupCaps.Groups.Max ? GroupCaps.Groups : null,
        };

        // A secondary, and the recovery after its promotion, write what the primary has accepted. They add before they delete.
        return exceeded is not null && state.Mirror is { } mirror && (mirror.IsCopy || !state.IsRecovered())
            && Pairs.Roles.MirrorAccess.ChangesMirrored(command, state, mirror.Topics) ? null : exceeded;
    }

    // Its groups and offsets may overfill their tables: the metadata holds them already, and the next new one makes room.
    private static ApiError? RestoreBound(MetadataState state, RestoreTopic c)
    {
        var topic = state.Restorable.Find(c.TopicId)!;
        var addsName = c.NewName is not null && c.NewName != c.Target() && TopicCodec.AliasOf(topic.Config) is null;
        return addsName && topic.Config.Count >= MetadataLimits.MaxConfigEntries
            ? ApiError.InvalidArgument(TopicCodec.NoRoomForAlias)
            : Bound(state, new CreateTopic(c.Target(), topic.Partitions));
    }

    private static int EntriesAfter(TopicState topic, UpdateTopicConfig c) =>
        topic.Config.Count + c.Config.Sum(e => (e.Value is null, topic.Config.ContainsKey(e.Key)) switch { (true, true) => -1, (false, false) => 1, _ => 0 });

    private static ApiError Full(Limit limit, string what) =>
        limit.Exceeded(ApiErrorCode.InvalidArgument, $"The metadata holds at most {limit.Max} {what}. Delete what is not needed.");
}
