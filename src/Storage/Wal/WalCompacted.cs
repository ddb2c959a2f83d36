using Baton.Core.Log.Retention;

namespace Baton.Storage.Wal;

/// <summary>The compacted beginning of a log. The latest pass wrote its last segment; the others may be from earlier passes.</summary>
/// <param name="Segments">At least one, in the format of all segments and without a gap. Holes take the LSNs of what was removed.</param>
/// <param name="Tombstones">Since when the tombstones in them have been compacted.</param>
public sealed record WalCompacted(IReadOnlyList<WalExtent> Segments, IReadOnlyList<TombstoneMark> Tombstones)
{
    /// <summary>
    /// Where the pass ended inside a segment: when that segment's first record was appended. <c>max.compaction.lag.ms</c> counts from here,
    /// since the segment still has what the pass removed. Older manifests lack it.
    /// </summary>
    public long? UnerasedSinceMs { get; init; }
}

/// <summary>The times of a segment or page, in Unix milliseconds, so that retention and lookups need not read it.</summary>
/// <param name="FirstAppendMs">When its first record was appended.</param>
/// <param name="LastAppendMs">When its last was.</param>
/// <param name="MaxTimestamp">The highest timestamp of its messages.</param>
public sealed record WalTimes(long FirstAppendMs, long LastAppendMs, long MaxTimestamp)
{
    /// <summary>Its size as the time index and retention count it, without framing. Null where its length stands in.</summary>
    public long? RecordBytes { get; init; }
}
