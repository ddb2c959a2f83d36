using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary>The source of a restore, and the commands that bring its metadata back.</summary>
/// <param name="Then">The metadata at the time of the restore.</param>
/// <param name="Source">The topic in it.</param>
public sealed record PastTopic(MetadataState Then, TopicState Source)
{
    /// <summary>Its channels, by partition.</summary>
    public IReadOnlyList<string> Channels => [.. Enumerable.Range(0, Source.PartitionCount).Select(Source.ChannelOf)];

    /// <summary>The highest offset that any group has committed on a partition; 0 for none.</summary>
    public static long HighestCommittedOffset(MetadataState state, string topic, int partition) => (
        from groupId in state.GroupsOfTopic.GetValueOrDefault(topic) ?? [with(StringComparer.Ordinal)]
        select CommittedOffset.Of(state.Groups[groupId].OffsetOf(topic, partition))?.Offset ?? 0).DefaultIfEmpty().Max();

    /// <summary>The groups that have committed on the topic with this name in the metadata.</summary>
    public static IEnumerable<ConsumerGroup> GroupsOf(MetadataState state, string topic) =>
        (state.GroupsOfTopic.GetValueOrDefault(topic) ?? [with(StringComparer.Ordinal)]).Select(id => state.Groups[id])
            .Where(group => group.Offsets[topic].Values.Any(offset => OffsetState.Of(offset).ProvesCommits));

    /// <summary>The configs of the topic that has its logs now, deleted or not. Null if the logs are no longer retained.</summary>
    public IReadOnlyDictionary<string, string>? ConfigIn(MetadataState now) =>
        now.FindPartition(Source.ChannelOf(0))?.Topic.Config ?? now.Restorable.All.FirstOrDefault(t => t.Logs == Source.Logs)?.Config;

    /// <summary>Creates the copy. A replacement keeps today's partitions, because running clients expect no fewer.</summary>
    public CreateTopic Create(MetadataState now, RestoreRun run)
    {
        var name = RestoreTarget.CopyName(run);
        var present = RestoreTarget.FindPresent(now, run);
        return new CreateTopic(
            KafkaNames.TopicOf(name),
            Math.Max(Source.PartitionCount, present?.PartitionCount ?? 0),
            (present ?? Source).ReplicationFactor,
            TopicCodec.ForCopy(Source, run, name));
    }

    /// <summary>Commits the groups' offsets to <paramref name="copy"/>, and creates the groups that were deleted since.</summary>
    public IEnumerable<MetadataCommand> Commits(MetadataState now, TopicState copy)
    {
        foreach (var group in GroupsOf(Then, Source.Name))
        {
            if (!now.Groups.ContainsKey(group.GroupId))
            {
                yield return group.Name is null
                    ? new CreateConsumerGroup(group.GroupId, group.Protocol)
                    : new SetGroupMembership(group.GroupId, group.Name, new(0, group.Protocol, null, null, []));
            }

            foreach (var offset in GroupPositions.After(group.OffsetsIn(Source.Name), dropped: [], copy.PartitionCount, firstNew: 0))
            {
                if (now.Groups.GetValueOrDefault(group.GroupId)?.OffsetOf(copy.Name, offset.Partition) is null)
                {
                    yield return offset.State().StoreIn(group.GroupId, copy.Name, offset.Partition, copy.TopicId);
                }
            }
        }
    }
}
