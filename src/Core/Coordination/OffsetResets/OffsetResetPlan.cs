using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Coordination.OffsetResets;

/// <summary>A valid reset of a group's offsets: its commands, and the conditions under which they may be written.</summary>
public sealed class OffsetResetPlan
{
    /// <summary>Kafka's protocol has no longer string.</summary>
    private const int MaxGroupNameLength = short.MaxValue;

    private readonly List<(OffsetReset Reset, CommitOffset Command)> _offsets;

    private OffsetResetPlan(string name, string groupId, List<(OffsetReset Reset, CommitOffset Command)> offsets, bool isNew)
    {
        (Name, GroupId, _offsets) = (name, groupId, offsets);
        MetadataCommand[] creation = isNew ? [new SetGroupMembership(groupId, name, new GroupMembership(0, null, null, null, []))] : [];
        Commands = [.. creation, .. offsets.Select(o => o.Command)];
    }

    /// <summary>The group's Kafka name.</summary>
    public string Name { get; }

    /// <summary>The group's id in the metadata.</summary>
    public string GroupId { get; }

    /// <summary>The commands of an offset commit, which every release can read.</summary>
    public IReadOnlyList<MetadataCommand> Commands { get; }

    /// <summary>It deletes the offsets.</summary>
    public bool Deletes { get; private init; }

    /// <summary>Validates a request.</summary>
    /// <exception cref="ApiException">InvalidArgument.</exception>
    public static OffsetResetPlan Of(MetadataState state, OffsetResetRequest request)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(request);
        if (request.Group is not { Length: > 0 and <= MaxGroupNameLength } name)
        {
            throw Invalid($"The group's name must have 1 to {MaxGroupNameLength} characters.");
        }

        if (request.Offsets is not { Count: > 0 and <= MetadataLimits.MaxOffsetsPerGroup } offsets || offsets.Any(o => o?.Topic is null))
        {
            throw Invalid($"A reset takes 1 to {MetadataLimits.MaxOffsetsPerGroup} offsets, each with a topic and a partition.");
        }

        var groupId = GroupIdOf(state, name);
        var group = state.Groups.GetValueOrDefault(groupId);
        var changes = offsets.Select(o => (Reset: o, Command: CommandOf(state, groupId, o, request.Delete || o.Delete)))
            .Where(o => o.Reset.Offset >= 0 || PendingOffsets.IsStoredOrPending(state, o.Command))
            .ToList();
        return changes.Count > 0
            ? new(name, groupId, changes, isNew: group is null) { Deletes = request.Delete }
            : throw Invalid($"Group '{Names.Shown(name)}' has no offset in {InWords.Few([.. offsets.Select(NameOf)])}.");
    }

    /// <summary>The refusal to reset or delete a group that has members.</summary>
    public static ApiError HasMembers(string name, int members) => ApiError.Conflict(
        $"Group '{Names.Shown(name)}' has {members} active {(members == 1 ? "member" : "members")}. Stop its consumers first. "
        + "One that has crashed, or a static member, leaves when its session times out.");

    /// <summary>
    /// Why it cannot be written after <paramref name="head"/>; null if it can. The coordinator also checks for Kafka clients in the group,
    /// since only it knows those that are joining.
    /// </summary>
    public ApiError? Check(MetadataState head)
    {
        ArgumentNullException.ThrowIfNull(head);
        var group = head.Groups.GetValueOrDefault(GroupId);
        if (group is { Membership: null, Members.IsEmpty: false })
        {
            return HasMembers(Name, group.Members.Length);
        }

        foreach (var (reset, command) in _offsets)
        {
            // The new offset passes too, so that a request may come twice.
            var committed = OffsetIn(group, command);
            if (reset.IfOffset is { } expected && committed != expected && committed != reset.Offset)
            {
                return ApiError.Conflict(
                    $"The offset of group '{Names.Shown(Name)}' in {NameOf(reset)} has changed from {Shown(expected)} to "
                    + $"{Shown(committed)} meanwhile. Nothing was reset.");
            }
        }

        return null;
    }

    /// <summary>Why members that subscribe to these Kafka names prevent a deletion; null if they do not.</summary>
    public ApiError? CheckNotSubscribed(IReadOnlySet<string> subscribed) =>
        _offsets.IntersectBy(subscribed.Select(KafkaNames.TopicOf), o => o.Command.Topic, StringComparer.Ordinal)
            .Select(o => ApiError.Conflict($"Group '{Names.Shown(Name)}' subscribes to topic '{o.Reset.Topic}'. Stop its consumers first."))
            .FirstOrDefault();

    /// <summary>The group as it would be, with only its offsets on the topics of the reset.</summary>
    /// <exception cref="ApiException">The group would exceed a limit, or a topic is gone.</exception>
    public ConsumerGroup Preview(MetadataState state)
    {
        // A full table is no obstacle: the write would evict idle groups from it.
        if (MetadataRules.CheckAll(state, Commands) is { } refusal && !IdleState.Tables.Any(table => table == refusal.Limit))
        {
            throw refusal.ToException();
        }

        var after = Commands.Aggregate(state, (next, command) => next.Apply(next.LastLsn + 1, DateTimeOffset.UnixEpoch, command));
        var group = after.Groups[GroupId];
        var otherTopics = group.Offsets.Keys.Except(_offsets.Select(o => o.Command.Topic), StringComparer.Ordinal);
        return group with { Offsets = group.Offsets.RemoveRange(otherTopics) };
    }

    /// <summary>For the timeline.</summary>
    public MetadataChange Describe(MetadataState before, DateTimeOffset at) =>
        GroupChanges.Reset(before, Name, Commands.OfType<CommitOffset>(), at);

    // A group that an HTTP client has created has no other name than its id.
    internal static string GroupIdOf(MetadataState state, string name) =>
        !state.Groups.ContainsKey(KafkaNames.GroupOf(name)) && state.Groups.GetValueOrDefault(name) is { Name: null }
            ? name
            : KafkaNames.GroupOf(name);

    private static CommitOffset CommandOf(MetadataState state, string groupId, OffsetReset reset, bool deletes)
    {
        var topic = KafkaNames.IsValid(reset.Topic)
            ? state.Topics.GetValueOrDefault(KafkaNames.TopicOf(reset.Topic)) ?? state.Topics.GetValueOrDefault(reset.Topic)
            : null;
        if (topic is null)
        {
            throw Invalid($"There is no topic '{Names.Shown(reset.Topic)}'.");
        }

        if (reset.TopicId is { } id && id != topic.TopicId)
        {
            throw Invalid($"Topic '{reset.Topic}' was deleted and created again. Nothing was reset.");
        }

        if (reset.Partition < 0 || reset.Partition >= topic.PartitionCount)
        {
            throw Invalid($"Topic '{reset.Topic}' has no partition {reset.Partition}: give 0 to {topic.PartitionCount - 1}.");
        }

        if (deletes)
        {
            return reset is { Offset: -1, Metadata: null }
                ? OffsetState.Deleted.StoreIn(groupId, topic.Name, reset.Partition, topic.TopicId)
                : throw Invalid($"To delete the offset of {NameOf(reset)}, give the offset -1 and no metadata.");
        }

        if (reset.Offset < 0 || !CommittedOffset.FitsLsn(reset.Offset))
        {
            throw Invalid($"The offset {reset.Offset} of {NameOf(reset)} is out of range: give 0 to {ExactNumbers.End - 2}.");
        }

        if (reset.Metadata?.Length > MetadataLimits.MaxNoteLength)
        {
            throw Invalid($"The metadata for {NameOf(reset)} has more than {MetadataLimits.MaxNoteLength} characters.");
        }

        // As in Kafka, the consumer's metadata and leader epoch go with the old offset.
        var offset = new CommittedOffset(reset.Offset, reset.Metadata, LeaderEpoch: -1);
        return OffsetState.Committed(offset).StoreIn(groupId, topic.Name, reset.Partition, topic.TopicId);
    }

    private static long OffsetIn(ConsumerGroup? group, CommitOffset command) =>
        (CommittedOffset.Of(group?.OffsetOf(command.Topic, command.Partition)) ?? CommittedOffset.None).Offset;

    private static string NameOf(OffsetReset reset) => $"{reset.Topic}-{reset.Partition}";

    private static string Shown(long offset) => offset == CommittedOffset.None.Offset ? "none" : $"{offset}";

    private static ApiException Invalid(string detail) => new(ApiErrorCode.InvalidArgument, detail);
}
