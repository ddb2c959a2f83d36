using System.Text.RegularExpressions;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata;

/// <summary>
/// Puts Kafka's names in place of the stored names in a sentence. The log, storage and recovery code knows only channels, so a sentence is
/// rewritten where it leaves a process. Numbers are never rewritten: code that shows an offset uses a <see cref="ShownPosition"/>.
/// </summary>
/// <remarks>
/// A sentence may pass through several processes, so a second rewrite must change nothing. After a restore <c>clicks-0</c> can be the
/// channel of one topic and the Kafka name of another's partition. Such a name is therefore replaced only after the word "channel",
/// which the rewrite turns into "partition". Code that lists partitions without that word must name them itself.
/// <para>A name within a blob path, a URL or an id must stay. If it is hashed, its Kafka name is added at the end.</para>
/// </remarks>
/// <param name="findPartition">The partition on a channel; null if it has no topic, or the topic is not known.</param>
/// <param name="findName">The Kafka name for the hashed name of a topic or group; null if it is not known.</param>
public sealed partial class KafkaText(Func<string, PartitionName?> findPartition, Func<string, string?> findName)
{
    private const string Hashed = @"k\.[a-z0-9-]{0,20}\.[a-z2-7]{16}";
    private const string Number = "[0-9]{1,3}(?:-g[0-9]{1,9})?";

    // The patterns take linear time. A timeout could only throw in a logger, after a pause of the process.
    private const int NoTimeout = Timeout.Infinite;

    /// <summary>With the Kafka name in place of the hashed name of each of <paramref name="topics"/>, which need not exist.</summary>
    public static string WithTopics(string text, IEnumerable<string> topics)
    {
        var names = topics.Where(KafkaNames.IsValid).ToLookup(KafkaNames.TopicOf, StringComparer.Ordinal);
        return new KafkaText(_ => null, hashed => names[hashed].FirstOrDefault()).WithNames(text);
    }

    /// <summary>The name without its hash, for the readable part of an id.</summary>
    public static string WithoutHash(string name) =>
        HashedNames().Replace(name, m => m.Value[2..m.Value.LastIndexOf('.')].Trim('-') + m.Groups["partition"].Value);

    /// <summary>With Kafka's names, and with "partition" for "channel".</summary>
    /// <param name="text">The sentence.</param>
    /// <param name="channel">The channel that the sentence is about, if it may lack its name or the word "channel".</param>
    public string WithPartitions(string text, string? channel = null)
    {
        var shown = Names().Replace(text, match => Replace(match, FindPartition(match, channel)));
        return WithNamesIn(shown, shown);
    }

    /// <summary>With Kafka's names where they differ, and otherwise unchanged: for the routes that take channels and LSNs.</summary>
    public string WithNames(string text)
    {
        var shown = Names().Replace(text, match =>
        {
            var partition = FindPartition(match, channel: null);
            return partition?.ToString() == match.Groups["name"].Value ? match.Value : Replace(match, partition);
        });
        return WithNamesIn(shown, shown);
    }

    /// <summary><paramref name="text"/>, and after it the Kafka names that it lacks for the hashed names in another text.</summary>
    public string WithNamesIn(string text, string other)
    {
        ArgumentNullException.ThrowIfNull(text);
        var lacking = HashedNames().Matches(other).Select(m => Find(m.Value)).OfType<string>().Distinct(StringComparer.Ordinal)
            .Where(name => !text.Contains(name, StringComparison.Ordinal))
            .ToList();
        return lacking.Count == 0 ? text : $"{text} ({string.Join(", ", lacking)})";
    }

    /// <summary>Whether the text has a hashed name whose Kafka name is not known.</summary>
    public bool HasUnknownName(string text) => HashedNames().Matches(text).Any(m => Find(m.Value) is null);

    private static bool MayBeKafkaName(string name) =>
        !KafkaNames.IsHidden(name) && PartitionChannels.TryParse(name, out var topic, out var partition)
        && new PartitionName(topic, partition).ToString() == name;

    private string? Find(string hashed) => PartitionChannels.MayBePartition(hashed) ? findPartition(hashed)?.ToString() : findName(hashed);

    private PartitionName? FindPartition(Match match, string? channel)
    {
        var name = match.Groups["name"].Value;
        return match.Groups["word"].Success || name == channel || !MayBeKafkaName(name) ? findPartition(name) : null;
    }

    private string Replace(Match match, PartitionName? partition)
    {
        var (word, name) = (match.Groups["word"].Value, match.Groups["name"].Value);
        if (partition is null)
        {
            return KafkaNames.IsHidden(name) && Find(name) is { } known ? word + known : match.Value;
        }

        return word.Replace("channel", "partition", StringComparison.Ordinal).Replace("Channel", "Partition", StringComparison.Ordinal)
            + partition;
    }

    [GeneratedRegex(
        $@"(?<word>\b[Cc]hannel '?)?(?<![\w./-])(?<name>[a-z0-9][a-z0-9._-]{{0,62}}[-.]{Number}|{Hashed})(?![\w/-]|\.\w)",
        RegexOptions.ExplicitCapture,
        NoTimeout)]
    private static partial Regex Names();

    [GeneratedRegex($"{Hashed}(?<partition>-{Number})?", RegexOptions.ExplicitCapture, NoTimeout)]
    private static partial Regex HashedNames();
}
