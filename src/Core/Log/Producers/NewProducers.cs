using Baton.Core.Log.Channels;
using Baton.Core.Metadata;

namespace Baton.Core.Log.Producers;

/// <summary>
/// Tells a producer that is new to a partition from one that the partition has forgotten. A new one must start at sequence 0, or its
/// client would report the overtaken batches as delivered. A forgotten one must go on at any sequence, since a sequence error is fatal
/// to clients. So a producer is new only if its id rules out every way in which its earlier batches can be missing here.
/// <code>
/// its earlier batches                                      are ruled out by an id that is
/// have expired or were evicted from the table              above the forgotten ones, or has a higher epoch
/// were lost in a forced promotion                          of the present epoch, or of the one before if none of it was lost
/// went to a former topic of this name                      younger than the topic, in this cluster or where it was created
/// were deleted before this cluster could mirror them       this cluster's, and younger than its topic
/// </code>
/// <para>
/// A random id proves nothing. A producer gets one only from a cluster that replicates pchannels and has never mirrored topics. Retention
/// makes a partition forget no producer.
/// </para>
/// <para>
/// A producer whose batches were all lost in a repair, or went to an unrelated or superseded cluster, counts as new, and gets a sequence
/// error. A primary that was replaced without knowing it lacks its successor's batches. Under RPO 0 it therefore returns a sequence error
/// only once every secondary confirms that it still follows. Without RPO 0 it cannot tell.
/// </para>
/// </summary>
public static class NewProducers
{
    /// <summary>Whether the partition can prove that no batch of the producer's epoch was ever acknowledged for it.</summary>
    /// <param name="partition">The partition, with the gap of the present epoch.</param>
    /// <param name="metadata">Its cluster's metadata.</param>
    /// <param name="stamp">The producer.</param>
    /// <param name="isWitnessed">See <see cref="KafkaBatch.IsEpochWitnessed"/>.</param>
    public static bool IsNewProducer(this ChannelMachine partition, MetadataState metadata, KafkaStamp stamp, bool isWitnessed = false)
    {
        if (partition.KnowsProducer(stamp) || partition.Forgotten.MayInclude(stamp))
        {
            return false;
        }

        // Replication by pchannels has no epochs, so an id does not show whether it is older than a promotion.
        return partition.Configuration is null
            && IssuedId.Of(stamp.ProducerId) is { } id
            && metadata.FindPartition(partition.Channel) is var (topic, _)
            && (id.IsOfEpoch(metadata.Mirror) || IsOfKeptEpoch(id, partition, topic, metadata.Mirror?.Epoch, isWitnessed))
            && HasAllWritesOf(id, partition, topic, metadata);
    }

    /// <summary>
    /// Whether another topic of this name may have acknowledged batches of the producer. A client counts sequences by topic name. If it
    /// retries a batch here whose successor was acknowledged there, it then skips that successor's sequences.
    /// </summary>
    public static bool MayFollowFormerTopic(this ChannelMachine partition, MetadataState metadata, KafkaStamp stamp) =>
        metadata.FindPartition(partition.Channel) is var (topic, _)
        && MayFollowFormerTopic(IssuedId.Of(stamp.ProducerId), partition, topic, metadata);

    // A topic that was never a copy here may stand for one that the old primary did not mirror.
    private static bool IsOfKeptEpoch(IssuedId id, ChannelMachine partition, TopicState topic, long? clusterEpoch, bool isWitnessed) =>
        topic.Origin is not null && topic.BaseEpoch + partition.Epoch == clusterEpoch
        && id.IsOfEpoch(topic.BaseEpoch + (KeptEpoch.Start(partition.End.Epochs, isWitnessed)?.Epoch ?? 0));

    private static bool HasAllWritesOf(IssuedId id, ChannelMachine partition, TopicState topic, MetadataState metadata) =>
        IsYounger(id, partition.ClusterId, topic.CreatedAt, metadata)
        || (!partition.Forgotten.LacksRecords && !MayFollowFormerTopic(id, partition, topic, metadata));

    private static bool MayFollowFormerTopic(IssuedId? id, ChannelMachine partition, TopicState topic, MetadataState metadata)
    {
        if (topic is { Logs.Generation: 1, NamedAt: null } || IsYounger(id, partition.ClusterId, topic.CreatedAt, metadata))
        {
            return false;
        }

        // A restored topic keeps its origin, even if another topic had its name meanwhile.
        return !(topic is { NamedAt: null, Origin: { } origin } && IsYounger(id, origin.ClusterId, origin.CreatedAt, metadata));
    }

    /// <summary>Whether that cluster issued the id after that time of its own metadata log.</summary>
    private static bool IsYounger(IssuedId? id, string clusterId, DateTimeOffset createdAt, MetadataState metadata) =>
        id is { } issued && issued.Issuer == IssuedId.IssuerOf(clusterId, metadata.Mirror) && issued.IsAfter(createdAt);
}
