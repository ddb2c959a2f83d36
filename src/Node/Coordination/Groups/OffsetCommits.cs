using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.Groups;

/// <summary>Turns the offsets of OffsetCommit and TxnOffsetCommit into commands. The metadata has them as LSNs.</summary>
internal static class OffsetCommits
{
    /// <summary>The commands for those offsets that are valid. Adds each partition's result to <paramref name="errors"/>.</summary>
    public static List<CommitOffset> CommandsOf(
        MetadataState state, string groupName, IEnumerable<OffsetCommitTopic> topics, List<PartitionErrors> errors, LimitMonitor limits)
    {
        var (groupId, commands, longest) = (KafkaNames.GroupOf(groupName), new List<CommitOffset>(), 0);
        foreach (var topic in topics)
        {
            var known = state.Topics.GetValueOrDefault(KafkaNames.TopicOf(topic.Name));
            var partitions = new List<PartitionError>();
            foreach (var partition in topic.Partitions)
            {
                var error = Check(known, partition);
                longest = Math.Max(longest, partition.Metadata?.Length ?? 0);
                partitions.Add(new PartitionError(partition.Index, error));
                if (error == KafkaError.None)
                {
                    var offset = new CommittedOffset(partition.Offset, partition.Metadata, partition.LeaderEpoch);
                    commands.Add(OffsetState.Committed(offset).StoreIn(groupId, known!.Name, partition.Index, known.TopicId));
                }
            }

            errors.Add(new PartitionErrors(topic.Name, partitions));
        }

        limits.Observe(GroupCaps.OffsetMetadata, longest);
        if (longest > GroupCaps.OffsetMetadata.Max)
        {
            limits.Rejected(GroupCaps.OffsetMetadata, $"an offset of group {Names.Shown(groupName)} has {longest} characters of metadata");
        }

        return commands;
    }

    /// <summary>Creates a group that gets offsets before it has had members.</summary>
    public static MetadataCommand CreateGroup(string name) =>
        new SetGroupMembership(KafkaNames.GroupOf(name), name, new GroupMembership(0, null, null, null, []));

    public static bool HasPartition(TopicState? topic, int partition) => partition >= 0 && partition < topic?.PartitionCount;

    private static KafkaError Check(TopicState? topic, OffsetCommitPartition partition)
    {
        if (!HasPartition(topic, partition.Index))
        {
            return KafkaError.UnknownTopicOrPartition;
        }

        var isTooLong = partition.Metadata?.Length > CommittedOffset.MaxMetadataLength(partition.Offset);
        return isTooLong ? KafkaError.OffsetMetadataTooLarge : KafkaError.None;
    }
}
