using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Coordination.OffsetResets;

/// <summary>Maps a group's earlier offsets to the present topics that have the same messages at those offsets.</summary>
public static class PastOffsets
{
    /// <summary>The response to <paramref name="request"/>, from the metadata of its time and the present one.</summary>
    /// <exception cref="ApiException">Conflict: the group had no offsets then.</exception>
    public static PastOffsetsResponse Of(PastOffsetsRequest request, MetadataState then, MetadataState now)
    {
        var group = then.Groups.GetValueOrDefault(OffsetResetPlan.GroupIdOf(then, request.Group));
        var read = (group?.Offsets.Keys ?? []).Where(name => Reads(group!, name)).ToHashSet(StringComparer.Ordinal);
        if (group is null || read.Count == 0)
        {
            throw new ApiException(
                ApiErrorCode.Conflict,
                $"Group '{Names.Shown(request.Group)}' had no committed offsets at {InWords.Time(request.At)}. "
                + "Check its name and the time: `baton timeline` shows resets and deletions.");
        }

        var present = now.Groups.GetValueOrDefault(OffsetResetPlan.GroupIdOf(now, request.Group));
        var (byLogs, topics) = (then.Topics.Values.ToLookup(t => t.Logs), new List<PastTopicOffsets>());
        var deleted = new SortedSet<string>(read.Where(name => !now.Topics.ContainsKey(name)), StringComparer.Ordinal);
        foreach (var topic in now.Topics.Values)
        {
            var namesake = then.Topics.GetValueOrDefault(topic.Name);
            var earlier = namesake is not null && IsCopyOf(topic, namesake) ? namesake : byLogs[topic.Logs].FirstOrDefault();
            var wasRead = read.Contains((earlier ?? topic).Name);
            if (!wasRead && (present is null || !Reads(present, topic.Name)))
            {
                continue;
            }

            if (earlier is null)
            {
                topics.Add(Skipped(topic, namesake is null ? "it did not exist then" : "it was deleted and created again since"));
                continue;
            }

            var kept = group.OffsetsIn(earlier.Name);
            var committed = (present?.OffsetsIn(topic.Name) ?? []).Where(offset => offset.State().IsPosition);
            var dropped = committed.Concat(GroupPositions.Started(kept)).ToList();
            var positions = GroupPositions.After(kept, dropped, topic.PartitionCount, firstNew: earlier.PartitionCount);
            var offsets = positions.Select(position => PastOf(position, group.OffsetOf(earlier.Name, position.Partition)));
            topics.Add(new(NameOf(topic), topic.TopicId, [.. offsets.OfType<PastOffset>()]));
            deleted.Remove(earlier.Name);
        }

        return new([.. topics, .. deleted.Select(name => Skipped(then.Topics[name], "it was deleted since"))], then.Mirror?.Source);
    }

    /// <summary>The topics in which the group with this Kafka name has a position.</summary>
    internal static IEnumerable<TopicState> TopicsReadBy(string name, MetadataState state)
    {
        var group = state.Groups.GetValueOrDefault(OffsetResetPlan.GroupIdOf(state, name));
        return (group?.Offsets.Keys ?? []).Where(topic => Reads(group!, topic)).Select(topic => state.Topics[topic]);
    }

    /// <summary>Whether restores have made one topic from the other.</summary>
    internal static bool IsCopyOf(TopicState topic, TopicState source) => topic.Properties.Continues.Contains(source.Logs);

    private static bool Reads(ConsumerGroup group, string topic) =>
        group.OffsetsIn(topic).Select(offset => offset.State())
            .Any(state => state.AwaitsCommit || state.Commit is { Offset: >= 0 or ChannelTime.Earliest });

    private static PastOffset? PastOf(SavedOffset position, GroupOffset? stored) => position.State().Commit switch
    {
        { Offset: >= 0 } commit => new(position.Partition, commit.Offset, commit.Metadata is "" ? null : commit.Metadata, stored?.At),
        { Offset: ChannelTime.Earliest } => new(position.Partition, 0) { BeganAt = OffsetState.Of(stored).StartLsn - 1 },
        _ => null,
    };

    private static PastTopicOffsets Skipped(TopicState topic, string reason) => new(NameOf(topic), TopicId: null, [], reason);

    private static string NameOf(TopicState topic) => topic.KafkaName;
}
