using System.Collections.Concurrent;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Pairs.Verify;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Pairs;

/// <summary>An estimate of what an attach has to copy.</summary>
/// <param name="Leaders">The secondary's nodes that lead channels now, and at least 1.</param>
/// <param name="Since">The time before which records are left out; null if none are.</param>
internal sealed record AttachPreview(int Leaders, DateTimeOffset? Since)
{
    /// <summary>What one leader's journal carries under a backlog, computed from Azure's assumed latencies.</summary>
    private const long LeaderBytesPerSecond = 28_000_000;

    private const long LongCopyMs = 60 * 60 * 1_000;

    /// <summary>What the secondary lacks and will get.</summary>
    public long Bytes { get; private set; }

    /// <summary>What it will do without.</summary>
    public long OmittedBytes { get; private set; }

    /// <summary>The partitions whose leaders did not report.</summary>
    public int UnknownPartitions { get; private set; }

    /// <summary>The groups that have yet to read omitted records.</summary>
    public IReadOnlyList<string> GroupsBehind { get; private set; } = [];

    /// <summary>The topics that the secondary retires and copies again.</summary>
    public IReadOnlyList<string> DivergedTopics { get; private init; } = [];

    /// <summary>The topics that are mirrored now, and that the new patterns leave out.</summary>
    public IReadOnlyList<string> DroppedTopics { get; private init; } = [];

    /// <summary>See <see cref="UnmirroredTopics"/>.</summary>
    public string? NotMirrored { get; private init; }

    /// <summary>The secondary's own topics that the new patterns match.</summary>
    public IReadOnlyList<string> RetiredTopics { get; private init; } = [];

    /// <summary>Without the writes that arrive meanwhile.</summary>
    public long DurationMs => Bytes / (Leaders * LeaderBytesPerSecond / 1_000);

    public static async Task<AttachPreview> ReadAsync(
        AttachedCluster mine, AttachedCluster theirs, TopicFilter filter, DateTimeOffset? since, CancellationToken ct)
    {
        var ofPrimary = (await TopicListing.ReadAsync(mine.Api, ct)).Topics;
        var ofSecondary = theirs.Channels.Any(c => c.TopicId is not null) ? (await TopicListing.ReadAsync(theirs.Api, ct)).Topics : [];
        var current = (theirs.View.Role == ClusterRole.Secondary ? mine.View.Configuration?.Topics : null)
            ?? theirs.View.Configuration?.Topics ?? filter;
        var topics = ofPrimary.Where(t => filter.Matches(KafkaNames.Of(t))).ToList();
        var whole = await PartitionLogs.ReadAsync(mine.Api, topics, ct);
        var shortened = topics.Where(t => !TopicPolicy.Of(t.Config, TopicDefaults.Standard).Compacts
            && !TopicFilter.MatchesAny(mine.SyncPatterns, KafkaNames.Of(t)));
        var recent = since is { } time ? await PartitionLogs.ReadSinceAsync(mine.Api, shortened, time, ct) : null;
        var copied = await ReadCopiedAsync(theirs, ofSecondary, ct);
        var leaders = theirs.Channels.Select(c => c.Leader).OfType<string>().Distinct(StringComparer.Ordinal).Count();
        var diverged = topics.Where(t => HasDiverged(t, whole, copied.GetValueOrDefault(OriginOf(t, mine), []))).ToList();
        diverged.ForEach(t => copied.Remove(OriginOf(t, mine)));
        var preview = new AttachPreview(Math.Max(1, leaders), since)
        {
            NotMirrored = UnmirroredTopics.Describe(filter, [.. ofPrimary.Except(topics).Select(KafkaNames.Of)]),
            DivergedTopics = [.. diverged.Select(KafkaNames.Of)],
            DroppedTopics = [.. ofPrimary.Select(KafkaNames.Of).Where(name => current.Matches(name) && !filter.Matches(name))],
            RetiredTopics = [.. ofSecondary.Where(t => t.Origin is null).Select(KafkaNames.Of)
                .Where(name => filter.Matches(name) && !current.Matches(name))],
        };
        var lastOmitted = new Dictionary<(string Topic, int Partition), long>();
        foreach (var (topic, partition) in topics.SelectMany(t => t.Partitions.Select(p => (t, p))))
        {
            if (whole.Find(partition) is not { SizeBytes: { } bytes } all)
            {
                preview.UnknownPartitions++;
                continue;
            }

            var copy = copied.GetValueOrDefault(OriginOf(topic, mine))?.ElementAtOrDefault(partition.Partition);
            var mayOmit = copy is null or { SizeBytes: 0 } || copy.Lsn > all.Lsn;
            if (mayOmit && recent?.Find(partition) is { SizeBytes: { } recentBytes } found && found.Lsn > all.Lsn)
            {
                lastOmitted[(topic.Name, partition.Partition)] = found.PreviousMessageLsn ?? found.Lsn - 1;
                preview.OmittedBytes += Math.Max(0, bytes - recentBytes);
                bytes = recentBytes;
            }

            preview.Bytes += Math.Max(0, bytes - (copy?.SizeBytes ?? 0));
        }

        preview.GroupsBehind = lastOmitted.Count > 0 ? await FindGroupsBehindAsync(new(mine.Api, mine.View), lastOmitted, ct) : [];
        return preview;
    }

    public IEnumerable<string> Describe(string secondary)
    {
        yield return $"To copy: about {Lines.Bytes(Bytes)}, which takes about {Lines.Span(Math.Max(1_000, DurationMs))} "
            + $"with {Lines.Count(Leaders, "leader")} on {secondary} at {LeaderBytesPerSecond / 1_000_000} MB/s each."
            + (UnknownPartitions > 0 ? $" The size of {Lines.Count(UnknownPartitions, "partition")} is unknown." : "")
            + (Since is null && DurationMs > LongCopyMs ? " New writes add to that. --since leaves out older records." : "");
        if (NotMirrored is not null)
        {
            yield return NotMirrored;
        }

        if (DivergedTopics.Count > 0)
        {
            yield return $"These topics have diverged on {secondary}, and are copied again: {InWords.Few(DivergedTopics)}.";
        }

        if (DroppedTopics.Count > 0)
        {
            yield return $"Warning: the new patterns replace the old ones, so these are no longer mirrored: {InWords.Few(DroppedTopics)}.";
        }

        if (RetiredTopics.Count > 0)
        {
            yield return $"Warning: {secondary} has topics of its own with these names, and retires them: {InWords.Few(RetiredTopics)}. "
                + "`baton salvage` lists their records there.";
        }

        if (Since is { } since)
        {
            yield return $"Left out: about {Lines.Bytes(OmittedBytes)} from before {InWords.Time(since)}. "
                + $"Compacted and RPO 0 topics, and partitions of which {secondary} has records, are copied whole.";
        }

        if (GroupsBehind.Count > 0)
        {
            yield return $"Warning: these groups have yet to read records that are left out: {InWords.Few(GroupsBehind)}. "
                + $"If {secondary} becomes the primary before they do, they miss those records.";
        }
    }

    private static TopicOrigin OriginOf(TopicView topic, AttachedCluster cluster) =>
        topic.Origin ?? new TopicOrigin(cluster.Id, topic.TopicId, topic.CreatedAt);

    private static bool HasDiverged(TopicView topic, PartitionLogs logs, List<FoundOffset?> copies) =>
        copies.Count > topic.Partitions.Count || topic.Partitions.Zip(copies).Any(
            pair => logs.Find(pair.First)?.Position is { } source && pair.Second?.Position is { } copy && HasDiverged(source, copy));

    // A copy that is only longer was read later than its source, or has a tail that the source's next gap will void.
    private static bool HasDiverged(PartitionPosition source, PartitionPosition copy)
    {
        var isInSameEpoch = copy.End.Epoch == source.End.Epoch;
        var plan = ShipmentPlan.Of(source.End, source.End.Epoch + (isInSameEpoch ? 1 : 0), copy.End);
        return plan.Step == ShipmentStep.Diverged || copy.IsLostToCompaction(plan.KeptLsn, source.StartLsn, source.RemovedTombstoneLsn);
    }

    private static async Task<Dictionary<TopicOrigin, List<FoundOffset?>>> ReadCopiedAsync(
        AttachedCluster cluster, IReadOnlyList<TopicView> topics, CancellationToken ct)
    {
        var logs = await PartitionLogs.ReadAsync(cluster.Api, topics, ct);
        return topics.ToDictionary(t => OriginOf(t, cluster), t => t.Partitions.Select(logs.Find).ToList());
    }

    private static async Task<List<string>> FindGroupsBehindAsync(
        VerifiedCluster cluster, Dictionary<(string Topic, int Partition), long> lastOmitted, CancellationToken ct)
    {
        var behind = new ConcurrentBag<string>();
        await VerifyRun.EachAsync(
            await cluster.GroupIdsAsync(ct),
            async (id, token) =>
            {
                var offsets = (await cluster.GroupAsync(id, token))?.Offsets ?? [];
                if (offsets.Any(o => o.Offset > 0 && o.Offset <= lastOmitted.GetValueOrDefault((o.Topic, o.Partition))))
                {
                    behind.Add(id);
                }
            },
            ct);
        return [.. behind.Order(StringComparer.Ordinal)];
    }
}
