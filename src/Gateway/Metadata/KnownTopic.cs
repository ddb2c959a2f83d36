using Baton.Core.Metadata;
using Baton.Gateway.Failover.Forwarding;

namespace Baton.Gateway.Metadata;

/// <summary>A topic as the catalogue had it when it was last looked up.</summary>
/// <param name="View">What the catalogue says.</param>
/// <param name="Partitions">Its partitions, in order.</param>
internal sealed record KnownTopic(TopicView View, IReadOnlyList<KnownPartition> Partitions)
{
    /// <summary>What Kafka's clients call it.</summary>
    public string Name => KafkaNames.Of(View);

    /// <summary>The partition; null where it has none of that number.</summary>
    public KnownPartition? Find(int partition) => partition >= 0 && partition < Partitions.Count ? Partitions[partition] : null;
}

/// <summary>A partition, and where its log ended when that was last heard. All fetches of this gateway share that.</summary>
internal sealed class KnownPartition(string topic, long topicId, string channel)
{
    private KnownEnds? _ends;

    /// <summary>What Kafka's clients call its topic.</summary>
    public string Topic => topic;

    /// <summary>Its topic's id in this cluster. Every request names it, because the channel may carry another by now.</summary>
    public long TopicId => topicId;

    /// <summary>Its channel.</summary>
    public string Channel => channel;

    /// <summary>Where it begins and ends, as last heard.</summary>
    public KnownEnds? Ends
    {
        get => Volatile.Read(ref _ends);
        set => Volatile.Write(ref _ends, value);
    }
}
