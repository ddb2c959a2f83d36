using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Cli.Topics;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Topics;

namespace Baton.Cli.Doctor;

/// <summary>
/// Topics that lose records sooner than under the versions that ignored topic configs, and stored values that are not fully in force.
/// All are notes: each may be what its owner wants.
/// </summary>
internal static class TopicFindings
{
    private const int TopicsPerLine = 20;
    private const long DayMs = 24L * 60 * 60 * 1_000;

    /// <summary>From this size on, a partition should have a retention that somebody has chosen.</summary>
    private const long UnplannedBytes = 64L << 30;

    /// <summary>Half of what a repair can unfold of a manifest, which leaves time to act.</summary>
    private const long LargePartitionBytes = 32L << 40;

    /// <summary>The same for compaction, whose segments are smaller.</summary>
    private const long LargeCompactedBytes = 4L << 40;

    /// <summary>A warning lasts for the topic's retention since the upgrade, within these bounds.</summary>
    private const long MinWarningMs = 7 * DayMs, MaxWarningMs = 30 * DayMs;

    public static async Task<IReadOnlyList<Finding>> ReadAsync(ClusterApi cluster, CancellationToken cancellationToken)
    {
        try
        {
            var (topics, defaults) = await TopicListing.ReadAsync(cluster, cancellationToken);
            var risks = topics.Select(t => RiskOf(t, defaults)).OfType<Risk>().ToList();
            var logs = defaults is null ? null : await PartitionLogs.ReadAsync(cluster, topics, cancellationToken);
            var warnings = risks.Select(r => (r.Topic, Note: NoteOf(r, logs, cluster.Now)));
            var invalid = topics.SelectMany(t => TopicConfigRules.Invalid(t.Config).Select(c => (Topic: t, Note: (Note?)Invalid(t, c))));
            var caveats = topics.SelectMany(t => ConfigCaveat.Of(t.Config).Select(c => (Topic: t, Note: (Note?)Caveat(c))));
            var sizes = topics.Select(t => (Topic: t, Note: SizeNote(t, logs) ?? GrowthNote(t, defaults, logs)));
            var notes = warnings.Concat(invalid).Concat(caveats).Concat(sizes).Where(n => n.Note is not null);
            return [.. notes.GroupBy(n => n.Note!, n => n.Topic).SelectMany(Findings)];
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return [new("topics", Verdict.Note, $"not checked. {e.Message}", (e as CannotLookException)?.Advice)];
        }
    }

    // An earlier version does not report its retention, so every limit of a topic's own may be the lower one.
    private static Risk? RiskOf(TopicView topic, TopicDefaults? defaults)
    {
        var policy = TopicPolicy.Of(topic.Config, defaults ?? TopicDefaults.Standard);
        bool IsLower(string name, long? limit, long? cluster) =>
            limit is not null && TopicConfigTable.Find(name)!.Own(topic.Config) is not null && !(cluster >= 0 && limit >= cluster);
        var byAge = IsLower("retention.ms", policy.RetentionMs, defaults?.RetentionMs);
        var bySize = IsLower("retention.bytes", policy.RetentionBytes, defaults?.RetentionBytes);
        List<string> stored = [];
        stored.AddRange(byAge ? [$"retention.ms={policy.RetentionMs}"] : []);
        stored.AddRange(bySize ? [$"retention.bytes={policy.RetentionBytes}"] : []);
        stored.AddRange(policy.Compacts ? ["cleanup.policy=compact"] : []);
        if (stored.Count == 0 && policy.RetentionMs is null)
        {
            return null;
        }

        var cause = stored.Count > 0
            ? $"the stored {string.Join(" and ", stored)}, which the earlier version ignored, can delete records"
            : "retention by age also reaches quiet partitions, and can delete records that the earlier version kept";
        var keep = "--config retention.ms=-1"
            + (bySize || policy.Compacts ? " --config retention.bytes=-1" : "")
            + (policy.Compacts ? " --config cleanup.policy=delete" : "");
        return new(topic, cause, keep, bySize || policy.Compacts ? 0 : policy.RetentionMs ?? 0, policy.RetentionMs ?? 0);
    }

    private static Note? NoteOf(Risk risk, PartitionLogs? logs, DateTimeOffset now)
    {
        const string Keep = "To keep them";
        var reported = risk.Topic.Partitions.Select(p => logs?.Find(p)).ToList();

        // A leader that reports no size runs the earlier version.
        if (logs is null || reported.Exists(log => log is { SizeBytes: null }))
        {
            return new("upgrade", $"after the upgrade {risk.Cause}", Keep, risk.Keep);
        }

        var upgrades = reported.Select(log => log?.UpgradedAt).OfType<DateTimeOffset>().ToList();
        if (upgrades.Count == 0)
        {
            return reported.Contains(null) ? new("topics", "not checked, since a partition's leader did not respond", null, null) : null;
        }

        if ((now - upgrades.Max()).TotalMilliseconds > Math.Clamp(risk.RetentionMs, MinWarningMs, MaxWarningMs))
        {
            return null;
        }

        // In whole minutes, so that topics which were upgraded together share a line.
        var leftMs = risk.SafeMs - (now - upgrades.Min()).TotalMilliseconds;
        var from = leftMs <= 0 ? "now"
            : leftMs > MaxWarningMs ? $"in {Lines.Span(leftMs)}"
            : InWords.Time(WholeMinute(upgrades.Min().AddMilliseconds(risk.SafeMs)));
        return new("upgrade", $"since the upgrade {risk.Cause}, starting {from}", Keep, risk.Keep);
    }

    private static DateTimeOffset WholeMinute(DateTimeOffset time) => time.AddTicks(-(time.Ticks % TimeSpan.TicksPerMinute));

    private static Note Invalid(TopicView topic, KeyValuePair<string, string> config) => new(
        "topic config",
        $"the stored {config.Key}='{Names.Shown(config.Value)}' is invalid and not in force; "
            + $"{TopicConfigTable.Find(config.Key)!.Own(topic.Config) ?? "the default"} applies",
        $"Set it to {TopicConfigTable.Find(config.Key)!.Valid}, or remove it",
        $"--delete-config {config.Key}");

    private static Note? SizeNote(TopicView topic, PartitionLogs? logs)
    {
        var compacts = TopicPolicy.Of(topic.Config, TopicDefaults.Standard).Compacts;
        var largeBytes = compacts ? LargeCompactedBytes : LargePartitionBytes;
        return topic.Partitions.Any(p => logs?.Find(p)?.SizeBytes > largeBytes)
            ? new(
                "topic size",
                $"a partition has more than {Lines.Bytes(largeBytes)}, and cannot be {(compacts ? "compacted" : "repaired")} beyond about "
                    + $"{Lines.Bytes(2 * largeBytes)}. Add partitions, or set retention.bytes",
                null,
                null)
            : null;
    }

    private static Note? GrowthNote(TopicView topic, TopicDefaults? defaults, PartitionLogs? logs)
    {
        var isUnlimited = TopicPolicy.Of(topic.Config, defaults ?? TopicDefaults.Standard) is { Deletes: true, RetentionBytes: null };
        var isChosen = topic.Config.ContainsKey("retention.ms") || topic.Config.ContainsKey("retention.bytes");
        return isUnlimited && !isChosen && topic.Partitions.Any(p => logs?.Find(p)?.SizeBytes > UnplannedBytes)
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

    /// <summary>How a topic can lose records that an earlier version wrote.</summary>
    /// <param name="Topic">The topic.</param>
    /// <param name="Cause">What deletes them.</param>
    /// <param name="Keep">The options of <c>topics alter</c> that keep them.</param>
    /// <param name="SafeMs">For this long after the upgrade nothing is deleted: such records count their age from it.</param>
    /// <param name="RetentionMs">The limit by age; 0 without one.</param>
    private sealed record Risk(TopicView Topic, string Cause, string Keep, long SafeMs, long RetentionMs);

    /// <summary>Topics with an equal note share a line.</summary>
    private sealed record Note(string What, string Detail, string? Fix, string? Options);
}
