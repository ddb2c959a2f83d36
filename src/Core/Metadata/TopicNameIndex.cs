namespace Baton.Core.Metadata;

/// <summary>
/// Reads the topic names of a cluster state or a route. They list the Kafka name of each topic whose channels are not called
/// <c>{Kafka name}-{partition}</c>: hashed, dotted, recreated and restored ones. The key is the channel of partition 0.
/// </summary>
public static class TopicNameIndex
{
    /// <summary>The key for the topic of <paramref name="channel"/>; null if no partition can have that channel.</summary>
    public static string? KeyOf(string channel) =>
        PartitionChannels.OwnerOf(channel) is var (topic, _, generation) ? PartitionChannels.NameOf(topic, 0, generation) : null;

    /// <summary>Whether a topic with this key and Kafka name needs an entry.</summary>
    public static bool NeedsEntry(string key, string kafkaName) => key != new PartitionName(kafkaName, 0).ToString();

    /// <summary>Whether a name is unreadable without its entry.</summary>
    public static bool IsHashed(string key) => KafkaNames.IsHidden(key);

    /// <summary>The partition on <paramref name="channel"/>; null if its topic has no entry.</summary>
    public static PartitionName? FindListed(IReadOnlyDictionary<string, string>? names, string channel)
    {
        if (names is not { Count: > 0 } || PartitionChannels.OwnerOf(channel) is not var (topic, partition, generation))
        {
            return null;
        }

        return names.TryGetValue(PartitionChannels.NameOf(topic, 0, generation), out var name) ? new PartitionName(name, partition) : null;
    }

    /// <summary>The partition on a channel that is known to have a topic; null if the topic needs an entry and has none.</summary>
    public static PartitionName? Find(IReadOnlyDictionary<string, string>? names, string channel)
    {
        if (FindListed(names, channel) is { } listed)
        {
            return listed;
        }

        return PartitionChannels.TryParse(channel, out var topic, out var partition) && !IsHashed(topic)
            ? new PartitionName(topic, partition)
            : null;
    }
}
