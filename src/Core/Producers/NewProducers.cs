using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Metadata;

namespace Baton.Core.Producers;

/// <summary>
/// Tells a producer that is new to a partition from one that the partition has forgotten. A new one must start at sequence 0, or its
/// client would report the overtaken batches as delivered. A forgotten one must go on at any sequence, since a sequence error is fatal
/// to clients. So a producer is new only if its id rules out every way in which its earlier batches can be missing here.
/// <code>
/// its earlier batches                                      are ruled out by an id that is
/// have expired or were evicted from the table              above the forgotten ones, or has a higher epoch
/// were lost in a forced promotion                          of the present epoch
/// went to a former topic of this name                      younger than the topic, in this cluster or where it was created
/// were deleted before this cluster could mirror them       this cluster's, and younger than its topic
/// </code>
/// </summary>
public static class NewProducers
{
    /// <summary>Whether the partition can prove that no batch of the producer's epoch was ever acknowledged for it.</summary>
    /// <param name="partition">The partition, with the gap of the present epoch.</param>
    /// <param name="metadata">Its cluster's metadata.</param>
    /// <param name="stamp">The producer.</param>
    public static bool IsNewProducer(this ChannelMachine partition, MetadataState metadata, KafkaStamp stamp)
    {
        if (partition.KnowsProducer(stamp) || partition.Forgotten.MayInclude(stamp))
        {
            return false;
        }

        // Replication by pchannels has no epochs, so an id does not show whether it is older than a promotion.
        return partition.Configuration is null
            && IssuedId.Of(stamp.ProducerId) is { } id && id.IsOfEpoch(metadata.Mirror)
            && metadata.FindPartition(partition.Channel) is var (topic, _)
            && HasAllWritesOf(id, partition, topic, metadata);
    }

    private static bool HasAllWritesOf(IssuedId id, ChannelMachine partition, TopicState topic, MetadataState metadata)
    {
        if (id.Issuer == IssuedId.IssuerOf(partition.ClusterId, metadata.Mirror) && id.IsAfter(topic.CreatedAt))
        {
            return true;
        }

        if (partition.Forgotten.LacksRecords)
        {
            return false;
        }

        if (topic.Generation == 1)
        {
            return true;
        }

        // A restored topic keeps its origin, and another topic may have had its name meanwhile.
        return topic is { Restored: null, Origin: { } origin }
            && id.Issuer == IssuedId.IssuerOf(origin.ClusterId, metadata.Mirror) && id.IsAfter(origin.CreatedAt);
    }
}
