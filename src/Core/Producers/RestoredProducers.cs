using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Time;

namespace Baton.Core.Producers;

/// <summary>
/// A client counts its sequences by topic name. So the sequences in a restored log are not its client's if the topic has another name now,
/// or if another topic had the name meanwhile. A new batch would pass for a repeat, or leave a gap.
/// </summary>
public static class RestoredProducers
{
    /// <summary>Makes the partition of such a topic forget the Kafka producers that last wrote before the restore.</summary>
    /// <returns>The time for its next batch: not before the restore, so that a slow clock does not get that batch forgotten too.</returns>
    public static Moment ForgetProducersBeforeRestore(this ChannelMachine partition, MetadataState metadata, Moment now)
    {
        if (metadata.RestoredByLogs.IsEmpty || metadata.FindPartition(partition.Channel) is not ({ Restored: { } restored } topic, _))
        {
            return now;
        }

        if (restored.Logs == new TopicLogs(topic.Name, topic.Generation - 1))
        {
            return now;
        }

        partition.ExpireProducers(idleSince: restored.At, sinceTxnId: 0);
        return now.Date < restored.At ? now with { Date = restored.At } : now;
    }
}
