using Baton.Storage.Wal;

namespace Baton.Node.Log.Partitions.Compaction;

/// <summary>
/// The compacted segments that a pass need not write again: they have lost nothing so far, and are not due for a merge.
/// <para>
/// So in a topic that is filled with distinct keys, each key is written only a few times, although every pass reads all of them.
/// </para>
/// </summary>
internal sealed class ReusableSegments
{
    /// <summary>A smaller last segment is written again with the new records, which takes no further call.</summary>
    private const long MinLastBytes = 64 * 1024;

    /// <summary>Only smaller segments are merged for their size.</summary>
    private const long SmallBytes = 4 * 1024 * 1024;

    /// <summary>A merge gives so many times its largest part, or twice <see cref="SmallBytes"/>: few merges copy the same byte.</summary>
    private const int MergeFactor = 8;

    private readonly WalSegment[] _segments;
    private readonly long[] _lastLsns;
    private readonly bool[] _isRewritten;

    /// <param name="segments">The compacted segments before the pass.</param>
    /// <param name="throughLsn">Where the pass ends. It always writes the segment that ends there.</param>
    public ReusableSegments(IEnumerable<WalSegment> segments, long throughLsn)
    {
        _segments = [.. segments];
        _lastLsns = Array.ConvertAll(_segments, s => s.LastLsn!.Value);
        _isRewritten = new bool[_segments.Length];
        for (var last = 0; last < _segments.Length; last++)
        {
            _isRewritten.AsSpan(FirstToMerge(last)..(last + 1)).Fill(true);
        }

        if (_segments is [.., var end] && (end.LengthBytes < MinLastBytes || end.LastLsn == throughLsn))
        {
            _isRewritten[^1] = true;
        }
    }

    /// <summary>The segment that has the LSN, if it is still reusable.</summary>
    public WalSegment? At(long lsn) => IndexOf(lsn) is var at && at < _segments.Length && !_isRewritten[at] ? _segments[at] : null;

    /// <summary>Whether a reusable segment ends at the LSN, or begins right after it. No hole may span that boundary.</summary>
    public bool HasBoundaryAfter(long lsn) => !ReferenceEquals(At(lsn), At(lsn + 1));

    /// <summary>The pass removes the record at the LSN, or a part of it.</summary>
    public void MarkChanged(long lsn)
    {
        if (IndexOf(lsn) is var at && at < _segments.Length)
        {
            _isRewritten[at] = true;
        }
    }

    private int IndexOf(long lsn) => Array.BinarySearch(_lastLsns, lsn) is var at && at < 0 ? ~at : at;

    /// <summary>Where the longest merge that ends with segment <paramref name="last"/> begins; after it if none is due.</summary>
    private int FirstToMerge(int last)
    {
        var first = last + 1;
        long total = 0;
        long largest = 0;
        for (var at = last; at >= 0 && _segments[at].LengthBytes is { } bytes and < SmallBytes; at--)
        {
            total += bytes;
            largest = Math.Max(largest, bytes);
            if (total >= Math.Min(MergeFactor * largest, 2 * SmallBytes))
            {
                first = at;
            }
        }

        return first;
    }
}
