using System.CommandLine;
using System.Globalization;
using Baton.Cli.Access.Login;
using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Cli.Coordination.Groups;

/// <summary>A partition with its topic.</summary>
internal sealed record SelectedPartition(TopicView Topic, PartitionView Partition)
{
    public string TopicName { get; } = KafkaNames.Of(Topic);

    public int Number => Partition.Partition;

    /// <summary>Its key in <see cref="GroupListing.CommittedOffsets"/>.</summary>
    public (string Topic, int Partition) Key => (Topic.Name, Number);

    public override string ToString() => new PartitionName(TopicName, Number).ToString();
}

/// <summary>The partitions that <c>groups reset</c> changes.</summary>
internal static class ResetScope
{
    public static Option<string[]> Topic { get; } = new("--topic")
    {
        Description = "Only this topic, or some partitions of it: orders, orders:0,2 or orders-0. May be repeated.",
        HelpName = "topic[:partitions]",
    };

    public static Option<bool> AllTopics { get; } =
        new("--all-topics") { Description = "Every topic on which the group has committed. This is the default." };

    /// <summary>The values of <c>--topic</c>.</summary>
    public static string[] NamedIn(ParseResult parsed)
    {
        var named = parsed.GetValue(Topic) ?? [];
        return named.Length > 0 && parsed.GetValue(AllTopics)
            ? throw new CannotLookException("--topic and --all-topics exclude each other.", "Give one of them.")
            : named;
    }

    /// <summary>The topics among which the values of <c>--topic</c> choose.</summary>
    /// <exception cref="RefusedException">A value such as <c>orders-1</c> may also name a topic that is hidden from the caller.</exception>
    public static async Task<IReadOnlyList<TopicView>> ReadTopicsAsync(ClusterApi cluster, string[] named, CancellationToken ct)
    {
        var topics = (await TopicListing.ReadAsync(cluster, ct)).Topics;
        foreach (var text in named.Where(text => cluster.IsPersonal && !text.Contains(':') && TopicIn(topics, text) != text))
        {
            try
            {
                await CommandRights.RequireDescribeAsync(cluster, AclResource.Topic, text, ct);
            }
            catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.Forbidden))
            {
                throw new RefusedException(Printable.Plain($"{text} may be a topic that you may not describe. {PartitionHint(text)}"));
            }
        }

        return topics;
    }

    /// <summary>The named partitions in order; without names, all of the topics on which the group has committed.</summary>
    /// <exception cref="RefusedException">A topic or partition does not exist.</exception>
    public static List<SelectedPartition> Select(IReadOnlyList<TopicView> topics, string[] named, GroupView? group)
    {
        var committed = group.CommittedOffsets().Keys.Select(key => key.Topic).ToHashSet(StringComparer.Ordinal);
        var selected = named.Length > 0
            ? named.SelectMany(text => Parse(topics, text))
            : topics.Where(t => committed.Contains(t.Name)).SelectMany(AllOf);
        return [.. selected.DistinctBy(p => p.Key).OrderBy(p => p.TopicName, StringComparer.Ordinal).ThenBy(p => p.Number)];
    }

    /// <summary>The topic that a value of <c>--topic</c> names, whether or not it is among <paramref name="topics"/>.</summary>
    public static string TopicIn(IReadOnlyList<TopicView> topics, string text) =>
        Find(topics, text) is null && AsPartition(text) is var (owner, _) && Find(topics, owner) is not null ? owner : text.Split(':')[0];

    /// <summary>Advice if a value may be a partition of a topic that is not among <paramref name="topics"/>; otherwise null.</summary>
    public static string? HintFor(IReadOnlyList<TopicView> topics, string text) =>
        Find(topics, TopicIn(topics, text)) is null ? PartitionHint(text) : null;

    private static string? PartitionHint(string text) => AsPartition(text) is var (owner, number)
        ? Printable.Plain($"If you mean partition {number} of topic {owner}, write {owner}:{number}.")
        : null;

    private static IEnumerable<SelectedPartition> Parse(IReadOnlyList<TopicView> topics, string text)
    {
        if (text.Split(':', 2) is [var name, var numbers])
        {
            var topic = Find(topics, name) ?? throw NotFound(topics, name);
            return numbers.Split(',').Select(number => OneOf(topic, number));
        }

        if (Find(topics, text) is { } whole)
        {
            return AllOf(whole);
        }

        return AsPartition(text) is var (ownerName, partition) && Find(topics, ownerName) is { } owner
            ? [OneOf(owner, partition)]
            : throw NotFound(topics, text);
    }

    private static (string Topic, string Number)? AsPartition(string text) =>
        text.LastIndexOf('-') is > 0 and var dash && text[(dash + 1)..].All(char.IsAsciiDigit) ? (text[..dash], text[(dash + 1)..]) : null;

    private static TopicView? Find(IReadOnlyList<TopicView> topics, string name) =>
        topics.FirstOrDefault(t => KafkaNames.Of(t) == name) ?? topics.FirstOrDefault(t => t.Name == name);

    private static RefusedException NotFound(IReadOnlyList<TopicView> topics, string name) =>
        ResourceCommand.NotFound("topic", name, topics.Select(KafkaNames.Of));

    private static IEnumerable<SelectedPartition> AllOf(TopicView topic) => topic.Partitions.Select(p => new SelectedPartition(topic, p));

    private static SelectedPartition OneOf(TopicView topic, string number) =>
        int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var index) && index < topic.Partitions.Count
            ? new SelectedPartition(topic, topic.Partitions[index])
            : throw new RefusedException(
                Printable.Plain($"topic {KafkaNames.Of(topic)} has no partition '{number}': give 0 to {topic.Partitions.Count - 1}."));
}
