using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Promotion;

namespace Baton.Cli.Metadata.Topics;

/// <summary>
/// What a change of configs would remove from a topic. It is an estimate: it counts the offsets outside known gaps, goes by the
/// messages' timestamps where retention goes by the append, and takes a partition's records to be of one size.
/// </summary>
/// <param name="Topic">Its Kafka name.</param>
/// <param name="Limits">The limits that are stricter than before, in words.</param>
/// <param name="Records">What the partitions that reported have.</param>
/// <param name="Expiring">Those of them that are beyond the limits.</param>
/// <param name="UnknownPartitions">The partitions whose leaders did not report.</param>
/// <param name="StartsCompaction">The topic was not compacted before.</param>
internal sealed record ExpiryPreview(
    string Topic, IReadOnlyList<string> Limits, long Records, long Expiring, int UnknownPartitions, bool StartsCompaction)
{
    /// <summary>Null if the change removes nothing now.</summary>
    public static async Task<ExpiryPreview?> ReadAsync(
        ClusterApi cluster, TopicListing listing, Dictionary<string, string?> changes, CancellationToken ct)
    {
        var topic = listing.Topics[0];
        var before = TopicPolicy.Of(topic.Config, listing.Defaults);
        var after = TopicPolicy.Of(TopicConfigRules.After(topic.Config, changes), listing.Defaults);
        var (maxMs, maxBytes) = (IfLower(after.RetentionMs, before.RetentionMs), IfLower(after.RetentionBytes, before.RetentionBytes));
        var limits = new List<string>();
        limits.AddRange(maxMs is { } ms ? [Lines.Span(ms)] : []);
        limits.AddRange(maxBytes is { } bytes ? [$"{Lines.Bytes(bytes)} per partition"] : []);
        var preview = new ExpiryPreview(KafkaNames.Of(topic), limits, 0, 0, 0, after.RunsCompaction && !before.RunsCompaction);
        if (limits.Count == 0 && !preview.StartsCompaction)
        {
            return null;
        }

        var keptFrom = maxMs is { } age ? Math.Max(0, Machine.Time.GetUtcNow().ToUnixTimeMilliseconds() - age) : ChannelTime.Earliest;
        long[] times = [ChannelTime.Earliest, ChannelTime.Latest, keptFrom];
        var logs = await Task.WhenAll(times.Select(time => PartitionLogs.ReadAsync(cluster, topic.Partitions, time, ct)));
        foreach (var partition in topic.Partitions)
        {
            preview = Array.ConvertAll(logs, log => log.Find(partition)) is [{ } start, { } end, { } firstKept]
                ? preview.Add(Between(start, end), Between(start, firstKept.Lsn == 0 ? end : firstKept), start.SizeBytes, maxBytes)
                : preview with { UnknownPartitions = preview.UnknownPartitions + 1 };
        }

        return preview is { Expiring: > 0 } or { UnknownPartitions: > 0 } or { StartsCompaction: true, Records: > 0 } ? preview : null;
    }

    /// <summary>One line for each kind of loss.</summary>
    public IEnumerable<string> Warnings()
    {
        var (topic, records) = ($"Warning: topic {Topic}:", Lines.Count(Records, "record"));
        if (Expiring > 0)
        {
            yield return $"{topic} a retention of {string.Join(" and ", Limits)} expires about {Lines.Number(Expiring)} of {records}.";
        }

        if (StartsCompaction && Records > 0)
        {
            yield return $"{topic} of about {records}, compaction keeps only the last of each key.";
        }

        if (UnknownPartitions > 0)
        {
            yield return $"{topic} {Lines.Count(UnknownPartitions, "partition")} could not be checked, and may lose records.";
        }
    }

    private static long Between(FoundOffset start, FoundOffset end) => LogGaps.Between(start.Lsn, end.Lsn, start.Gaps ?? []);

    private static long? IfLower(long? limit, long? previous) => limit < (previous ?? long.MaxValue) ? limit : null;

    private ExpiryPreview Add(long records, long tooOld, long? sizeBytes, long? maxBytes)
    {
        var tooMany = sizeBytes > maxBytes ? records - (long)((Int128)records * maxBytes.Value / sizeBytes.Value) : 0;
        return this with { Records = Records + records, Expiring = Expiring + Math.Min(records, Math.Max(tooOld, tooMany)) };
    }
}
