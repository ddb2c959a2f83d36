using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Metadata;

/// <summary>
/// Where groups continue after Baton has added, replaced or rewound partitions. Clients default to <c>auto.offset.reset=latest</c>, so a
/// group without an offset skips messages. <see cref="After"/> is the rule, and the other methods find the groups that it concerns.
/// </summary>
/// <remarks>
/// No request has a consumer's setting, and <see cref="OffsetKind.Started"/> is a guess. So in doubt a group repeats from the log's start.
/// </remarks>
public static class GroupPositions
{
    /// <summary>So many commits fit into one append with the change that needs them.</summary>
    private const int MaxCommits = 100_000;

    /// <summary>A group's commits in one topic after a change. Elsewhere <c>auto.offset.reset</c> applies as before.</summary>
    /// <param name="kept">The offsets that the change keeps or brings back. Of several for one partition, the last counts.</param>
    /// <param name="dropped">The offsets that it takes away. Here, where the group began to read counts as a position too.</param>
    /// <param name="partitions">The topic's partitions afterwards.</param>
    /// <param name="firstNew">The first partition that Baton has added or replaced; all later ones are new too.</param>
    /// <param name="isReader">The group counts as a reader of the topic even if these offsets have no commit.</param>
    public static IEnumerable<SavedOffset> After(
        IReadOnlyList<SavedOffset> kept, IReadOnlyList<SavedOffset> dropped, int partitions, int firstNew, bool isReader = false)
    {
        var latest = kept.GroupBy(offset => offset.Partition).ToDictionary(offsets => offsets.Key, offsets => offsets.Last());
        var positions = kept.Concat(dropped).Where(offset => offset.State().IsPosition).Concat(Started(dropped)).ToList();
        var hadPosition = positions.Select(offset => offset.Partition).ToHashSet();
        var reads = isReader || positions.Exists(offset => offset.State() != OffsetState.ProvisionalStart);
        for (var partition = 0; partition < partitions; partition++)
        {
            if (latest.TryGetValue(partition, out var offset) && offset.State().Kind == OffsetKind.Committed)
            {
                yield return offset;
            }
            else if (reads && (partition >= firstNew || hadPosition.Contains(partition)))
            {
                yield return OffsetState.LogStart.SaveFor(partition);
            }
        }
    }

    /// <summary>Those of <paramref name="offsets"/> that say where a group began to read.</summary>
    internal static IEnumerable<SavedOffset> Started(IEnumerable<SavedOffset> offsets) =>
        offsets.Where(offset => offset.State().Kind == OffsetKind.Started);

    /// <summary>What one append must add to <paramref name="commands"/> that grow or restore topics, or empty groups.</summary>
    /// <exception cref="ApiException">InvalidArgument: the groups need too many offsets.</exception>
    public static IReadOnlyList<CommitOffset> ImpliedBy(MetadataState state, IReadOnlyList<MetadataCommand> commands)
    {
        var withdrawn = commands.SelectMany(command => Withdrawn(state, command));
        if (!commands.Any(command => command is GrowTopic or RestoreTopic)
            || MetadataRules.CheckAll(state, DateTimeOffset.UnixEpoch, commands, out var after) is not null)
        {
            return [.. withdrawn];
        }

        var grown = commands.OfType<GrowTopic>().SelectMany(grow => OfGrown(state, after, grow.Name));
        var restored = commands.OfType<RestoreTopic>().SelectMany(restore => OfRestored(after, restore));
        var commits = restored.Concat(grown).DistinctBy(c => (c.GroupId, c.Topic, c.Partition)).Take(MaxCommits + 1).ToList();
        if (commits.Count > MaxCommits)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"The groups that read topic {after.Topics[commits[0].Topic].KafkaName} need more than {MaxCommits} offsets in its new "
                + "partitions, or they would skip messages. Delete unused groups with `baton groups delete`, or add fewer partitions.");
        }

        return [.. withdrawn, .. commits];
    }

    /// <summary>The commits with which a promotion replaces each <see cref="OffsetKind.Lost"/>.</summary>
    public static IEnumerable<CommitOffset> OfPromotion(MetadataState state) =>
        from known in state.Groups.Values
        from offsets in known.Offsets
        where offsets.Value.Values.Any(offset => OffsetState.Of(offset).Kind == OffsetKind.Lost)
        let topic = state.Topics[offsets.Key]
        from commit in Missing(known, topic, dropped: [], firstNew: topic.PartitionCount)
        select commit;

    /// <summary>The commits for a group that reads a topic, in partitions of which it is to get <paramref name="all"/> messages.</summary>
    public static IEnumerable<CommitOffset> OfUnread(
        MetadataState state, string groupId, string name, IReadOnlySet<(long TopicId, int Partition)> all) =>
        state.Groups.TryGetValue(groupId, out var known) && state.Topics.TryGetValue(name, out var topic)
            ? Missing(known, topic, dropped: [], firstNew: 0, isReader: true).Where(c => all.Contains((topic.TopicId, c.Partition)))
            : [];

    /// <summary>The commits for a state that lacks commands. Any group that reads a topic may have committed there.</summary>
    /// <param name="state">The rebuilt metadata, with the groups' members.</param>
    /// <param name="firstLostLsn">The first command that it may lack.</param>
    internal static IEnumerable<CommitOffset> OfRepair(MetadataState state, long firstLostLsn)
    {
        var subscribers = Subscribers.ByTopic(state);
        foreach (var topic in state.Topics.Values.Where(topic => !topic.Lifecycle.IsFilling || topic.Lifecycle.LastRun is not null))
        {
            var replaced = topic.TopicId >= firstLostLsn ? LastNamesake(state, topic.Name)?.Groups ?? [] : [];
            var started = state.SavedGroupsOf(topic.Name).Concat(replaced)
                .Where(saved => saved.Offsets.Any(offset => offset.State().Kind != OffsetKind.Deleted));
            var readers = started.Select(saved => saved.GroupId).Union(subscribers[topic.Name], StringComparer.Ordinal);
            foreach (var commit in GroupsIn(state, readers).SelectMany(known => Missing(known, topic, [], firstNew: 0, isReader: true)))
            {
                yield return commit;
            }
        }
    }

    // A member finds the new partitions only when it refreshes its metadata, and may not have had anything to commit so far.
    private static IEnumerable<CommitOffset> OfGrown(MetadataState before, MetadataState after, string name)
    {
        if (!after.Topics.TryGetValue(name, out var topic) || before.Topics.GetValueOrDefault(name)?.TopicId != topic.TopicId)
        {
            return [];
        }

        var firstNew = before.Topics[name].PartitionCount;
        var subscribers = Subscribers.ByTopic(after)[name].ToHashSet(StringComparer.Ordinal);
        var readers = subscribers
            .Union(after.GroupsOfTopic.GetValueOrDefault(name) ?? [with(StringComparer.Ordinal)], StringComparer.Ordinal);
        return from known in GroupsIn(after, readers)
               let commits = HasCommitted(known)
               from commit in Missing(known, topic, dropped: [], firstNew, isReader: subscribers.Contains(known.GroupId))
               select commits ? commit : Provisional(commit);
    }

    private static IEnumerable<CommitOffset> OfRestored(MetadataState after, RestoreTopic restore)
    {
        if (!after.Topics.TryGetValue(restore.Target(), out var topic))
        {
            return [];
        }

        // A topic that returns under its own name replaces only a successor.
        var namesake = LastNamesake(after, topic.Name);
        var replaced = restore.Name == topic.Name && namesake?.DeletedLsn < restore.TopicId ? [] : namesake?.Groups ?? [];
        var dropped = replaced.SelectMany(saved => saved.Offsets, (saved, offset) => (saved.GroupId, Offset: offset))
            .ToLookup(entry => entry.GroupId, entry => entry.Offset, StringComparer.Ordinal);
        var readers = dropped.Select(offsets => offsets.Key)
            .Union(after.GroupsOfTopic.GetValueOrDefault(topic.Name) ?? [with(StringComparer.Ordinal)], StringComparer.Ordinal);

        // The restore has removed the members, so only their starts show that they were reading.
        return from known in GroupsIn(after, readers)
               let lost = dropped[known.GroupId].Concat(Started(known.OffsetsIn(topic.Name))).ToList()
               let commits = HasCommitted(known) || lost.Exists(offset => offset.State().ProvesCommits)
               from commit in Missing(known, topic, lost, firstNew: 0)
               select commits ? commit : Provisional(commit);
    }

    // A group that never commits would otherwise read those partitions again at every start. Where it began stays known, because a
    // restore removes the members too, and must then find that they were reading.
    private static IEnumerable<CommitOffset> Withdrawn(MetadataState state, MetadataCommand command)
    {
        var groupId = command switch
        {
            SetGroupMembership { Membership.Members.Count: 0 } classic => classic.GroupId,
            UpdateModernGroup { Change.Members: { } members } modern when members.Values.All(member => member is null) => modern.GroupId,
            _ => null,
        };
        if (groupId is null || state.Groups.GetValueOrDefault(groupId) is not { Members.IsEmpty: false } known || HasCommitted(known)
            || !state.Apply(state.LastLsn + 1, DateTimeOffset.UnixEpoch, command).Groups[groupId].Members.IsEmpty)
        {
            return [];
        }

        return from topic in known.Offsets
               from offset in topic.Value
               where OffsetState.Of(offset.Value) == OffsetState.ProvisionalStart
               select OffsetState.Started(1).StoreIn(groupId, topic.Key, offset.Key);
    }

    /// <summary>What the group lacks of <see cref="After"/>, if it keeps its present offsets.</summary>
    private static IEnumerable<CommitOffset> Missing(
        ConsumerGroup group, TopicState topic, IReadOnlyList<SavedOffset> dropped, int firstNew, bool isReader = false)
    {
        var kept = group.OffsetsIn(topic.Name);
        return After(kept, dropped, topic.PartitionCount, firstNew, isReader).Except(kept)
            .Select(offset => offset.State().StoreIn(group.GroupId, topic.Name, offset.Partition));
    }

    private static CommitOffset Provisional(CommitOffset commit) =>
        OffsetState.ProvisionalStart.StoreIn(commit.GroupId, commit.Topic, commit.Partition);

    private static bool HasCommitted(ConsumerGroup group) =>
        group.Offsets.Values.SelectMany(offsets => offsets.Values).Any(offset => OffsetState.Of(offset).ProvesCommits);

    private static IEnumerable<ConsumerGroup> GroupsIn(MetadataState state, IEnumerable<string> ids) =>
        ids.Order(StringComparer.Ordinal).Select(state.Groups.GetValueOrDefault).OfType<ConsumerGroup>();

    private static RestorableTopic? LastNamesake(MetadataState state, string name) =>
        state.Restorable.All.Where(deleted => deleted.Name == name).MaxBy(deleted => deleted.DeletedLsn);
}
