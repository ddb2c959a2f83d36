using Baton.Core.Metadata.Topics;

namespace Baton.Core.Log.Retention;

/// <summary>A blob of the log that is not compacted to its end. Until it is, it keeps every record that was written to it.</summary>
/// <param name="FirstLsn">Its first LSN.</param>
/// <param name="LastLsn">Its last.</param>
/// <param name="FirstAppendMs">When its first record was appended, even if that one is compacted.</param>
/// <param name="LastAppendMs">When its last was.</param>
/// <param name="IsSealed">False for the one that takes appends.</param>
public sealed record StoredSegment(long FirstLsn, long LastLsn, long FirstAppendMs, long LastAppendMs, bool IsSealed);

/// <summary>A partition as compaction sees it.</summary>
/// <param name="CompactedLsn">The last LSN that is compacted; 0 where none is.</param>
/// <param name="CompactedBytes">The size of that part.</param>
/// <param name="Tombstones">The marks of its tombstones.</param>
/// <param name="Dirty">The records after it, as ranges of the time index.</param>
/// <param name="Stored">The blobs that have those records, in order.</param>
/// <param name="NeededFromLsn">The lowest LSN that an open transaction or a secondary needs as it is.</param>
public sealed record CompactionState(
    long CompactedLsn,
    long CompactedBytes,
    IReadOnlyList<TombstoneMark> Tombstones,
    IEnumerable<TimeRange> Dirty,
    IReadOnlyList<StoredSegment> Stored,
    long NeededFromLsn);

/// <summary>
/// What is due. A pass reads only sealed blobs, and may end inside one. It reads the compacted part, so it waits until the cleanable
/// part is in proportion to that: the work is linear in what is written.
/// <code>
/// a pass is due when                                              and goes through
/// the closed logical segments exceed min.cleanable.dirty.ratio    the last of them
/// a tombstone has expired                                         the last of them, if there is one
/// a blob's first record has reached max.compaction.lag.ms         that blob too, which can then be erased, or its ready ranges
/// a partly compacted blob's last record has reached segment.ms    that blob, which could else keep deleted values for ever
/// </code>
/// No pass reaches a record that is needed, or younger than <c>min.compaction.lag.ms</c>. A blob is erased only when its last record has
/// that age. So with both lags, blobs are sealed in steps of half their difference.
/// </summary>
/// <param name="Rolls">The open blob is to be sealed first, and the plan made again.</param>
/// <param name="ThroughLsn">The LSN to compact through; 0 where no pass is due.</param>
public sealed record CompactionPlan(bool Rolls, long ThroughLsn)
{
    /// <summary>However close the two lags are, they seal only so many blobs within the maximum.</summary>
    private const int MaxRollsPerLag = 16;

    /// <summary>Nothing is due.</summary>
    public static CompactionPlan None { get; } = new(Rolls: false, 0);

    /// <summary>Whether there is anything to do.</summary>
    public bool IsDue => Rolls || ThroughLsn > 0;

    /// <summary><c>max.compaction.lag.ms</c> requires it.</summary>
    public bool IsOverdue { get; init; }

    /// <summary>The size of the closed logical segments that may be compacted.</summary>
    public long CleanableBytes { get; init; }

    /// <summary>The plan at <paramref name="nowMs"/>.</summary>
    public static CompactionPlan Of(CompactionState state, TopicPolicy policy, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(policy);
        if (!policy.RunsCompaction || state.NeededFromLsn <= state.CompactedLsn)
        {
            return None;
        }

        var cleanable = LogicalSegments.Closed(state.Dirty, policy, nowMs).TakeWhile(s => IsReady(s.LastLsn, s.LastAppendMs)).ToList();
        var (cleanableLsn, bytes) = (cleanable.LastOrDefault().LastLsn, cleanable.Sum(s => s.Bytes));
        var isDirtyEnough = bytes > policy.MinCleanableDirtyRatio * (bytes + state.CompactedBytes);
        var hasExpiredTombstone = state.Tombstones is [var oldest, ..] && oldest.IsExpired(policy, nowMs);

        var sealedLsn = state.Stored.LastOrDefault(s => s.IsSealed)?.LastLsn ?? 0;
        var ready = state.Stored.TakeWhile(s => s.IsSealed && IsReady(s.LastLsn, s.LastAppendMs)).ToList();
        var stepMs = Math.Max(0, policy.MaxCompactionLagMs - policy.MinCompactionLagMs) / 2;
        var minRollMs = policy.MaxCompactionLagMs / MaxRollsPerLag;
        var overdueLsn = Math.Max(ready.FindLast(HasMaxLag)?.LastLsn ?? 0, OverduePartLsn(state.Stored.ElementAtOrDefault(ready.Count)));

        // While a sealed blob waits for a transaction or a secondary, further rolls would only lengthen the manifest.
        var rollMs = policy.MinCompactionLagMs == 0 ? policy.MaxCompactionLagMs : Math.Max(stepMs, minRollMs);
        var isOpenOverdue = sealedLsn < state.NeededFromLsn
            && state.Stored is [.., { IsSealed: false } open] && nowMs - open.FirstAppendMs >= rollMs;

        var throughLsn = Math.Max(overdueLsn, hasExpiredTombstone ? state.CompactedLsn : 0);
        if (isDirtyEnough || throughLsn > 0)
        {
            throughLsn = Math.Max(throughLsn, Math.Min(cleanableLsn, sealedLsn));
        }

        if (ready is [var first, ..] && first.FirstLsn <= state.CompactedLsn && nowMs - first.LastAppendMs >= policy.SegmentMs)
        {
            throughLsn = Math.Max(throughLsn, first.LastLsn);
        }

        return new CompactionPlan(isOpenOverdue || (isDirtyEnough && cleanableLsn > sealedLsn), throughLsn)
        {
            IsOverdue = isOpenOverdue || overdueLsn > 0,
            CleanableBytes = bytes,
        };

        bool IsReady(long lastLsn, long lastAppendMs) =>
            lastLsn < state.NeededFromLsn && Math.Max(0, nowMs - lastAppendMs) >= policy.MinCompactionLagMs;

        bool HasMaxLag(StoredSegment blob) => nowMs - blob.FirstAppendMs >= policy.MaxCompactionLagMs;

        // The ready ranges of an overdue blob that is not ready to its end: a step at a time, not a pass at every check.
        long OverduePartLsn(StoredSegment? blob)
        {
            // Right after a roll the end of a busy blob is still needed. Not to wait for it would double the passes.
            if (blob is not { IsSealed: true } || !HasMaxLag(blob)
                || (blob.LastLsn >= state.NeededFromLsn && nowMs - blob.LastAppendMs < minRollMs))
            {
                return 0;
            }

            var ranges = state.Dirty.TakeWhile(r => IsReady(r.LastLsn, r.LastAppendMs)).ToList();
            return ranges.Count > 0 && nowMs - ranges[0].FirstAppendMs >= policy.MinCompactionLagMs + stepMs
                ? Math.Min(ranges[^1].LastLsn, blob.LastLsn)
                : 0;
        }
    }
}
