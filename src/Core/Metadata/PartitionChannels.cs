using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Baton.Core.Log.Channels;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata;

/// <summary>
/// Names of the channels of partitions: <c>{topic}-{partition}</c>, and <c>{topic}-{partition}-g{generation}</c> from the second topic of
/// a name on: the log of an old channel is never written by a new topic. The two forms never meet, and each is read from its end, where no
/// dash can be within a number: a name belongs to one partition of one topic only.
/// <para>
/// No channel has "_v" in its name, since that begins a vchannel's suffix. The channels of a topic that has it, such as <c>page_views</c>,
/// are called <c>page_.views.0</c>; no other topic's have a dot before the number. Clients need not know that: <see cref="Meant"/>.
/// </para>
/// </summary>
public static class PartitionChannels
{
    private const char Mark = '-';
    private const char MarkOfDotted = '.';

    /// <summary>The channel of <paramref name="partition"/> of the <paramref name="generation"/>th topic called <paramref name="topic"/>.</summary>
    public static string NameOf(string topic, int partition, long generation)
    {
        var dotted = Dotted(topic);
        return Join(dotted, ReferenceEquals(dotted, topic) ? Mark : MarkOfDotted, partition, generation);
    }

    /// <summary>
    /// The channel that a client means by <paramref name="name"/>: it may call the partitions of <c>page_views</c> as those of any other
    /// topic, <c>page_views-0</c>. No channel has such a name itself, so that it can mean nothing else.
    /// </summary>
    public static string Meant(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (!Names.IsValidId(name))
        {
            // As Kafka's clients call the topic.
            return Read(name) is (var foreign, Mark, var number, var count) && KafkaNames.IsValid(foreign)
                && Join(foreign, Mark, number, count) == name
                ? NameOf(KafkaNames.TopicOf(foreign), number, count)
                : name;
        }

        return name.Contains(VChannels.Separator, StringComparison.Ordinal)
            && Read(name) is var (topic, mark, partition, generation)
            && mark == Mark
            && TopicNames.IsValid(topic)
            && Join(topic, Mark, partition, generation) == name
            ? NameOf(topic, partition, generation)
            : name;
    }

    /// <summary>The Kafka name in an alias such as <c>MyTopic-0</c>; null for any other channel name.</summary>
    public static string? KafkaTopicIn(string name) => !Names.IsValidId(name) && Meant(name) != name ? Read(name)?.Topic : null;

    /// <summary>Reads the channel's name of a first generation, which is what a topic that is not there yet can be created by.</summary>
    public static bool TryParse(string? channel, [NotNullWhen(true)] out string? topic, out int partition)
    {
        var owner = OwnerOf(channel);
        topic = owner?.Generation == 1 ? owner.Value.Topic : null;
        partition = owner?.Partition ?? 0;
        return topic is not null;
    }

    /// <summary>The topic, of those that are there, whose partition <paramref name="channel"/> carries, whether it has its place yet or not; null where it carries none.</summary>
    public static (TopicState Topic, int Partition)? FindPartition(this MetadataState state, string channel)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(channel);
        return OwnerOf(channel) is var (name, partition, generation)
            && state.FindOwner(name, generation) is { } topic && partition < topic.PartitionCount
            ? (topic, partition)
            : null;
    }

    /// <summary>The retired topic whose partition <paramref name="channel"/> carries; null where it carries none.</summary>
    public static (RetiredTopic Topic, int Partition)? FindRetired(this MetadataState state, string channel)
    {
        ArgumentNullException.ThrowIfNull(state);
        return !state.Retired.IsEmpty && OwnerOf(channel) is var (name, partition, generation)
            && state.Retired.Values.FirstOrDefault(
                t => t.Name == name && t.Generation == generation && partition < t.Partitions) is { } topic
            ? (topic, partition)
            : null;
    }

    /// <summary>Whether <paramref name="channel"/> has the name of a partition whose topic was deleted or retired.</summary>
    public static bool IsOfFormerTopic(this MetadataState state, string channel)
    {
        ArgumentNullException.ThrowIfNull(state);
        return OwnerOf(channel) is var (name, _, generation)
            && state.FindPartition(channel) is null
            && generation < (state.Topics.TryGetValue(name, out var topic) ? topic.Generation : state.NextGeneration(name));
    }

    /// <summary>Whether a partition could have a channel of this name.</summary>
    public static bool MayBePartition(string channel) => OwnerOf(channel) is not null;

    /// <summary>
    /// The topic's name as its channels have it: the same object without "_v", else a text that no other such topic has.
    /// </summary>
    internal static string Dotted(string topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return topic.Contains(VChannels.Separator, StringComparison.Ordinal)
            ? topic.Replace("_.", "_..", StringComparison.Ordinal).Replace("_v", "_.v", StringComparison.Ordinal)
            : topic;
    }

    private static TopicState? FindOwner(this MetadataState state, string name, long generation) =>
        state.Topics.TryGetValue(name, out var topic) && topic.Restored is null && topic.Generation == generation ? topic
        : state.RestoredByLogs.TryGetValue(new TopicLogs(name, generation), out var restored) ? state.Topics[restored]
        : null;

    private static string Undotted(string text) =>
        text.Replace("_.v", "_v", StringComparison.Ordinal).Replace("_..", "_.", StringComparison.Ordinal);

    private static string Join(string topic, char mark, int partition, long generation) => generation == 1
        ? string.Create(CultureInfo.InvariantCulture, $"{topic}{mark}{partition}")
        : string.Create(CultureInfo.InvariantCulture, $"{topic}{mark}{partition}-g{generation}");

    /// <summary>Whose channel this is by its name alone, whether there is such a topic or not.</summary>
    public static (string Topic, int Partition, long Generation)? OwnerOf(string? channel)
    {
        if (channel is null || Read(channel) is not var (text, mark, partition, generation))
        {
            return null;
        }

        // One partition has one name: no leading zero, no "-g1", no dots without need.
        var topic = mark == MarkOfDotted ? Undotted(text) : text;
        return TopicNames.IsValid(topic) && NameOf(topic, partition, generation) == channel ? (topic, partition, generation) : null;
    }

    private static (string Topic, char Mark, int Partition, long Generation)? Read(string name)
    {
        var generation = 1L;
        var later = name.LastIndexOf("-g", StringComparison.Ordinal);
        if (later > 0 && long.TryParse(name.AsSpan(later + 2), NumberStyles.None, CultureInfo.InvariantCulture, out var given))
        {
            (name, generation) = (name[..later], given);
        }

        var mark = name.AsSpan().LastIndexOfAnyExceptInRange('0', '9');
        return mark > 0 && name.Length - mark is > 1 and <= 4
            ? (name[..mark], name[mark], int.Parse(name.AsSpan(mark + 1), NumberStyles.None, CultureInfo.InvariantCulture), generation)
            : null;
    }
}
