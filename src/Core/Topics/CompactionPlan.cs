namespace Baton.Core.Topics;

/// <summary>A segment that is not compacted yet.</summary>
/// <param name="LastLsn">Its last LSN.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="SealedAtMs">When it was sealed; null for the open one.</param>
public sealed record DirtySegment(long LastLsn, long Bytes, long? SealedAtMs);

/// <summary>A partition as compaction sees it.</summary>
/// <param name="CompactedLsn">The last LSN that is compacted; 0 where none is.</param>
/// <param name="CompactedBytes">The size of that part.</param>
/// <param name="Tombstones">The marks of its tombstones.</param>
/// <param name="Dirty">The segments with records behind it, in order.</param>
/// <param name="DirtySinceMs">When the first of those records was appended.</param>
/// <param name="NeededFromLsn">The lowest LSN that an open transaction or a secondary needs as it is.</param>
public sealed record CompactionState(
    long CompactedLsn,
    long CompactedBytes,
    IReadOnlyList<TombstoneMark> Tombstones,
    IReadOnlyList<DirtySegment> Dirty,
    long DirtySinceMs,
    long NeededFromLsn);

/// <summary>
/// What is due. Only sealed segments are compacted, so that they can be deleted afterwards. A pass rewrites the compacted part, and waits
/// until the dirty part is in proportion to it: the work is linear in what is written.
/// </summary>
/// <param name="Rolls">The open segment is to be sealed first.</param>
/// <param name="ThroughLsn">The LSN to compact through; 0 where no pass is due.</param>
public sealed record CompactionPlan(bool Rolls, long ThroughLsn)
{
    /// <summary>A pass costs about twenty storage calls. A smaller dirty part waits for <c>segment.ms</c>.</summary>
    public const long MinDirtyBytes = 256 * 1024;

    /// <summary>The plan at <paramref name="nowMs"/>.</summary>
    public static CompactionPlan Of(CompactionState state, TopicPolicy policy, long minDirtyBytes, long nowMs)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(policy);
        if (!policy.Compacts || state.NeededFromLsn <= state.CompactedLsn)
        {
            return new CompactionPlan(Rolls: false, 0);
        }

        DirtySegment[] ready =
        [
            .. state.Dirty.TakeWhile(s => s.LastLsn < state.NeededFromLsn && nowMs - s.SealedAtMs >= policy.MinCompactionLagMs),
        ];

        // While a sealed segment waits for its lag or for a secondary, further rolls would only lengthen the manifest.
        var rolls = state.Dirty.Skip(ready.Length).FirstOrDefault() is { SealedAtMs: null } && IsWorthAPass(state.Dirty);
        var isDue = IsWorthAPass(ready) || (state.Tombstones is [var oldest, ..] && oldest.IsExpired(policy, nowMs));
        return new CompactionPlan(rolls, !isDue ? 0 : ready is [.., var last] ? last.LastLsn : state.CompactedLsn);

        bool IsWorthAPass(IReadOnlyList<DirtySegment> dirty)
        {
            if (dirty.Count == 0)
            {
                return false;
            }

            var (bytes, ageMs) = (dirty.Sum(s => s.Bytes), nowMs - state.DirtySinceMs);
            return ageMs >= policy.MaxCompactionLagMs
                || (bytes >= policy.MinCleanableDirtyRatio * (bytes + state.CompactedBytes)
                    && (bytes >= minDirtyBytes || ageMs >= policy.SegmentMs));
        }
    }
}
