using System.Text.RegularExpressions;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Metadata.Partitions;

/// <summary>
/// Turns the stored names of channels into what people call them: <c>k.orders.w7ukzxksfzqzblev-0</c> is <c>Orders-0</c>. A name alone does
/// not say whose channel it is, since a restored topic keeps the channels of the deleted one. <see cref="PartitionArgument"/> goes the
/// other way.
/// </summary>
internal sealed partial class PartitionNames
{
    private readonly Dictionary<string, PartitionName> _byChannel = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _channelByName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _topicByStoredName = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _formerByChannel = new(StringComparer.Ordinal);
    private readonly HashSet<string> _partitions = new(StringComparer.Ordinal);
    private readonly HashSet<string> _withoutTopic = new(StringComparer.Ordinal);

    /// <param name="channels">What the control plane has, with their names.</param>
    /// <param name="topics">What the metadata has. These names win.</param>
    /// <param name="deleted">The deleted and retired topics that the metadata still has.</param>
    public PartitionNames(IEnumerable<ChannelView> channels, IEnumerable<TopicView> topics, IEnumerable<DeletedTopicView> deleted)
    {
        var former = deleted.ToLookup(t => t.TopicId);
        foreach (var topic in former.SelectMany(same => same))
        {
            _topicByStoredName[topic.Name] = topic.KafkaName;
        }

        foreach (var topic in topics)
        {
            var name = KafkaNames.Of(topic);
            foreach (var partition in topic.Partitions)
            {
                Add(partition.Channel, new(name, partition.Partition));
            }
        }

        // Of two topics with one name, the newer has it now.
        foreach (var channel in channels.OrderByDescending(c => c.TopicId))
        {
            (channel.TopicId is null ? _withoutTopic : _partitions).Add(channel.Name);
            if (channel.TopicId is { } id && former[id].FirstOrDefault() is { } topic
                && PartitionChannels.OwnerOf(channel.Name) is var (_, partition, _))
            {
                _formerByChannel[channel.Name] = $"{topic.KafkaName}-{partition} ({(topic.WasRetired ? "retired" : "deleted")})";
            }
            else if (channel is { Topic: { } name, Partition: { } number } && !_byChannel.ContainsKey(channel.Name))
            {
                Add(channel.Name, new(name, number));
            }
        }
    }

    /// <summary>Knows no topic: every name stays as it is stored.</summary>
    public static PartitionNames None { get; } = new([], [], []);

    /// <summary>Why the metadata could not be read; null if it was.</summary>
    public string? Failure { get; init; }

    /// <summary>The partition that a channel carries now; null if it carries none, or if that is not known.</summary>
    public PartitionName? Find(string channel) => _byChannel.TryGetValue(channel, out var partition) ? partition : null;

    /// <summary>The channel that carries the partition with this Kafka name now, such as <c>Orders-0</c>.</summary>
    public string? FindChannel(string partition) => _channelByName.GetValueOrDefault(partition);

    /// <summary>Whether a channel is a topic's. The control plane knows that without the metadata.</summary>
    public bool IsPartition(string channel) => _partitions.Contains(channel);

    /// <summary>Whether the control plane has a channel of this name that is no topic's.</summary>
    public bool IsWithoutTopic(string channel) => _withoutTopic.Contains(channel);

    /// <summary>What people call a channel: its partition, or else its own name.</summary>
    public string Of(string channel) => Find(channel)?.ToString() ?? _formerByChannel.GetValueOrDefault(channel) ?? OfWord(channel);

    /// <summary>The first few of some channels, for a sentence.</summary>
    public string Few(IEnumerable<string> channels) => InWords.Few([.. channels.Select(Of)]);

    /// <summary>How many there are of each kind: <c>3 partitions and 1 channel</c>.</summary>
    public string Count(IEnumerable<string> channels)
    {
        var byKind = channels.ToLookup(IsPartition);
        var (partitions, others) = (byKind[true].Count(), byKind[false].Count());
        return (partitions, others) switch
        {
            (0, _) => Lines.Count(others, "channel"),
            (_, 0) => Lines.Count(partitions, "partition"),
            _ => $"{Lines.Count(partitions, "partition")} and {Lines.Count(others, "channel")}",
        };
    }

    /// <summary>
    /// A server's sentence with Kafka names for the stored ones. What reads as a Kafka name stays: the server may have meant that, and an
    /// old timeline entry means the topic of its time. Ids stay too.
    /// </summary>
    public string InText(string text) => Word().Replace(text, word => OfWord(word.Value));

    /// <summary>Whether a text has a word that only a stored name can be: a hash, a generation, or dots for a <c>_v</c>.</summary>
    public static bool HasStoredName(string text) => Word().Matches(text).Any(word => IsOnlyStored(word.Value.Split('/')[0]));

    private static bool IsOnlyStored(string word) => KafkaNames.IsHidden(word)
        || (PartitionChannels.OwnerOf(word) is var (topic, partition, _) && word != new PartitionName(topic, partition).ToString());

    private void Add(string channel, PartitionName partition)
    {
        _partitions.Add(channel);
        _topicByStoredName[KafkaNames.TopicOf(partition.Topic)] = partition.Topic;
        if (_channelByName.TryAdd(partition.ToString(), channel))
        {
            _byChannel[channel] = partition;
        }
        else
        {
            _formerByChannel[channel] = $"{partition} (replaced)";
        }
    }

    private string OfWord(string word)
    {
        if (word.Split('/', 2) is [var folder, var blob])
        {
            return OfWord(folder) is var name && name != folder ? $"{blob} of {name}" : word;
        }

        if (!IsOnlyStored(word) || IsWithoutTopic(word))
        {
            return word;
        }

        if (PartitionChannels.OwnerOf(word) is not var (stored, partition, _))
        {
            return _topicByStoredName.GetValueOrDefault(word, word);
        }

        return Find(word)?.ToString()
            ?? (_topicByStoredName.TryGetValue(stored, out var topic) ? new PartitionName(topic, partition).ToString() : word);
    }

    // A full stop at the end belongs to the sentence.
    [GeneratedRegex("[A-Za-z0-9._/-]*[A-Za-z0-9_/-]", RegexOptions.NonBacktracking, Timeout.Infinite)]
    private static partial Regex Word();
}
