using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Doctor;

/// <summary>Large topics, and stored values that are not fully in force. All are notes: each may be what its owner wants.</summary>
internal static class TopicFindings
{
    private const int TopicsPerLine = 20;

    /// <summary>From this size on, a partition should have a retention that somebody has chosen.</summary>
    private const long UnplannedBytes = 64L << 30;

    /// <summary>Half of what a repair can unfold of a manifest, which leaves time to act.</summary>
    private const long LargePartitionBytes = 32L << 40;

    /// <summary>The same for compaction, whose segments are smaller.</summary>
    private const long LargeCompactedBytes = 4L << 40;

    public static async Task<IReadOnlyList<Finding>> ReadAsync(ClusterApi cluster, CancellationToken cancellationToken)
    {
        try
        {
            var (topics, defaults) = await TopicListing.ReadAsync(cluster, cancellationToken);
            var logs = await PartitionLogs.ReadAsync(cluster, topics, cancellationToken);
            var invalid = topics.SelectMany(t => TopicConfigRules.Invalid(t.Config).Select(c => (Topic: t, Note: (Note?)Invalid(t, c))));
            var caveats = topics.SelectMany(t => ConfigCaveat.Of(t.Config).Select(c => (Topic: t, Note: (Note?)Caveat(c))));
            var sizes = topics.Select(t => (Topic: t, Note: SizeNote(t, logs) ?? GrowthNote(t, defaults, logs)));
            var notes = invalid.Concat(caveats).Concat(sizes).Where(n => n.Note is not null);
            return [.. notes.GroupBy(n => n.Note!, n => n.Topic).SelectMany(Findings)];
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return [new("topics", Verdict.Note, $"not checked. {e.Message}", (e as CannotLookException)?.Advice)];
        }
    }

    private static Note Invalid(TopicView topic, KeyValuePair<string, string> config) => new(
        "topic config",
        $"the stored {config.Key}='{Names.Shown(config.Value)}' is invalid and not in force; "
            + $"{TopicConfigTable.Find(config.Key)!.Own(topic.Config) ?? "the default"} applies",
        $"Set it to {TopicConfigTable.Find(config.Key)!.Valid}, or remove it",
        $"--delete-config {config.Key}");

    private static Note? SizeNote(TopicView topic, PartitionLogs logs)
    {
        var compacts = TopicPolicy.Of(topic.Config, TopicDefaults.Standard).Compacts;
        var largeBytes = compacts ? LargeCompactedBytes : LargePartitionBytes;
        return topic.Partitions.Any(p => logs.Find(p)?.SizeBytes > largeBytes)
            ? new(
                "topic size",
                $"a partition has more than {Lines.Bytes(largeBytes)}, and cannot be {(compacts ? "compacted" : "repaired")} beyond about "
                    + $"{Lines.Bytes(2 * largeBytes)}. Add partitions, or set retention.bytes",
                null,
                null)
            : null;
    }

    private static Note? GrowthNote(TopicView topic, TopicDefaults defaults, PartitionLogs logs)
    {
        var isUnlimited = TopicPolicy.Of(topic.Config, defaults) is { Deletes: true, RetentionBytes: null };
        var isChosen = topic.Config.ContainsKey("retention.ms") || topic.Config.ContainsKey("retention.bytes");
        return isUnlimited && !isChosen && topic.Partitions.Any(p => logs.Find(p)?.SizeBytes > UnplannedBytes)
            ? new(
                "topic size",
                $"a partition has more than {Lines.Bytes(UnplannedBytes)}, and no size limit bounds its storage cost",
                "Set retention.bytes or retention.ms to keep less. To accept the size",
                "--config retention.bytes=-1")
            : null;
    }

    private static Note Caveat(ConfigCaveat caveat) => new(
        "topic config",
        caveat.ToString(),
        "To make config and behaviour agree",
        caveat.Fix is (var name, { } value) ? $"--config {name}={value}" : $"--delete-config {caveat.Fix.Name}");

    private static IEnumerable<Finding> Findings(IGrouping<Note, TopicView> topics) =>
        topics.Select(KafkaNames.Of).Chunk(TopicsPerLine).Select(names => new Finding(
            topics.Key.What,
            Verdict.Note,
            $"{string.Join(", ", names)}: {topics.Key.Detail}.",
            topics.Key.Fix is { } fix ? $"{fix}: `baton topics alter {Arguments(names, topics.Key.Options)}`" : null));

    // A name may begin like an option.
    private static string Arguments(string[] names, string? options) =>
        names.Any(name => name.StartsWith('-')) ? $"{options} -- {string.Join(' ', names)}" : $"{string.Join(' ', names)} {options}";

    /// <summary>Topics with an equal note share a line.</summary>
    private sealed record Note(string What, string Detail, string? Fix, string? Options);
}
