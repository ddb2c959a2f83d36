using Baton.Core.Metadata.Topics;

namespace Baton.Core.Log.Retention;

/// <summary>
/// The segments into which Kafka would divide the uncompacted part of a partition. The last is the active segment, which is not compacted.
/// They follow from the sizes and append times of the records, so a failover or a promotion closes none, although it seals a stored one.
/// </summary>
internal static class LogicalSegments
{
    /// <summary>
    /// The segments that have reached <c>segment.bytes</c>, <c>segment.ms</c> or <c>max.compaction.lag.ms</c>. Kafka closes a segment only
    /// at the next append. Here time alone closes it too, so that an idle partition meets its deadlines.
    /// </summary>
    /// <param name="dirty">The ranges of the time index that are not compacted. A range that straddles a limit begins a segment.</param>
    /// <param name="policy">The topic's.</param>
    /// <param name="nowMs">The time.</param>
    public static IEnumerable<TimeRange> Closed(IEnumerable<TimeRange> dirty, TopicPolicy policy, long nowMs)
    {
        var rollMs = Math.Min(policy.SegmentMs, policy.MaxCompactionLagMs);
        TimeRange? active = null;
        foreach (var range in dirty)
        {
            if (active is not { } segment)
            {
                active = Begin(range);
            }
            else if (segment.Bytes + range.Bytes > policy.SegmentBytes || range.LastAppendMs - segment.FirstAppendMs >= rollMs)
            {
                yield return segment;
                active = Begin(range);
            }
            else
            {
                active = segment.Join(range);
            }
        }

        if (active is { } last && (last.Bytes > policy.SegmentBytes || nowMs - last.FirstAppendMs >= rollMs))
        {
            yield return last;
        }
    }

    // Of a coarse range, as after a repair, only the last append is known. Its records may all be that young.
    private static TimeRange Begin(TimeRange range) => range.IsCoarse ? range with { FirstAppendMs = range.LastAppendMs } : range;
}
