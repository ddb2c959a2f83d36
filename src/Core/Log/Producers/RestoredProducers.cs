using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Producers;

/// <summary>
/// A client counts its sequences by topic name. So the sequences in a restored log are not its client's if the topic has another name now,
/// or if another topic had the name meanwhile. Its next batch would be rejected as out of order.
/// </summary>
public static class RestoredProducers
{
    /// <summary>Makes the partition of such a topic forget the Kafka producers that last wrote before it got the name.</summary>
    /// <returns>The time for its next batch: not before the restore, so that a slow clock does not get that batch forgotten too.</returns>
    public static Moment ForgetProducersBeforeRestore(this ChannelMachine partition, MetadataState metadata, Moment now)
    {
        if (metadata.RestoredByLogs.IsEmpty || metadata.FindPartition(partition.Channel)?.Topic.NamedAt is not { } namedAt)
        {
            return now;
        }

        partition.ExpireProducers(idleSince: namedAt, sinceTxnId: 0);
        return now.Date < namedAt ? now with { Date = namedAt } : now;
    }
}
