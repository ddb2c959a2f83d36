using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary>Where a restore puts a group in a topic that it does not restore.</summary>
/// <param name="Group">The group's Kafka name.</param>
/// <param name="GroupId">Its id.</param>
/// <param name="Topic">The topic's name in the metadata.</param>
/// <param name="Origin">The topic that has the offsets.</param>
/// <param name="To">The offsets that return, as they are stored.</param>
public sealed record RestorePosition(string Group, string GroupId, string Topic, TopicOrigin Origin, IReadOnlyList<SavedOffset> To)
{
    /// <summary>The offsets before the swap.</summary>
    public IReadOnlyList<SavedOffset> Was { get; init; } = [];

    /// <summary>The commands that move the groups. They leave out topics and partitions that <paramref name="state"/> lacks.</summary>
    public static IEnumerable<MetadataCommand> Commands(MetadataState state, IReadOnlyList<RestorePosition> positions)
    {
        var missing = positions.Where(p => !state.Groups.ContainsKey(p.GroupId)).DistinctBy(p => p.GroupId, StringComparer.Ordinal);
        var creations = missing.Select(p => new SetGroupMembership(p.GroupId, p.Group, new GroupMembership(0, null, null, null, [])));
        return [.. creations, .. positions.SelectMany(position => position.Commits(state))];
    }

    /// <summary>The group's offsets in the topic, in <paramref name="state"/>.</summary>
    public IReadOnlyList<SavedOffset> OffsetsIn(MetadataState state) => state.Groups.GetValueOrDefault(GroupId)?.OffsetsIn(Topic) ?? [];

    /// <summary>The commits among <see cref="Commands"/>.</summary>
    public IEnumerable<CommitOffset> Commits(MetadataState state)
    {
        var partitions = state.Topics.GetValueOrDefault(Topic)?.PartitionCount ?? 0;
        var dropped = OffsetsIn(state).Where(offset => offset.State().IsPosition).ToList();
        return GroupPositions.After(To, dropped, partitions, firstNew: partitions)
            .Select(offset => offset.State().StoreIn(GroupId, Topic, offset.Partition));
    }
}
