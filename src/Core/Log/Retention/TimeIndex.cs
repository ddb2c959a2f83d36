using Baton.Core.Promotion;

namespace Baton.Core.Log.Retention;

/// <summary>Consecutive records of a log. Times are Unix milliseconds.</summary>
/// <param name="FirstLsn">The first LSN.</param>
/// <param name="LastLsn">The last.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="FirstAppendMs">None was appended before this.</param>
/// <param name="LastAppendMs">None was appended after this.</param>
/// <param name="MaxTimestamp">No message has a higher timestamp. <see cref="TimeIndex.NoTimestamp"/> where there is no message.</param>
public readonly record struct TimeRange(long FirstLsn, long LastLsn, long Bytes, long FirstAppendMs, long LastAppendMs, long MaxTimestamp)
{
    /// <summary>It stands for a whole segment or page that was not read. Reading it gives finer ranges.</summary>
    public bool IsCoarse { get; init; }

    /// <summary>A batch at or before <see cref="FirstLsn"/> and its offset in its segment; 0 where not known.</summary>
    public (long Lsn, long Offset) Place { get; init; }

    /// <summary>A promotion's gap that no message follows yet. It has no age: it gets that of the next message.</summary>
    public bool IsGap => !IsCoarse && MaxTimestamp == TimeIndex.NoTimestamp && LastLsn - FirstLsn >= SmallGap.Span / 2;

    internal TimeRange Cut(long firstLsn, long lastLsn)
    {
        var cut = this with { FirstLsn = Math.Max(FirstLsn, firstLsn), LastLsn = Math.Min(LastLsn, lastLsn) };
        var share = (double)(cut.LastLsn - cut.FirstLsn + 1) / (LastLsn - FirstLsn + 1);
        return cut with { Bytes = (long)Math.Round(Bytes * share) };
    }

    internal TimeRange Join(TimeRange next) => this with
    {
        LastLsn = next.LastLsn,
        Bytes = Bytes + next.Bytes,
        LastAppendMs = Math.Max(LastAppendMs, next.LastAppendMs),
        MaxTimestamp = Math.Max(MaxTimestamp, next.MaxTimestamp),
    };
}

/// <summary>
/// A log as a bounded list of ranges. A lookup by timestamp reads only ranges that can hold the answer, and retention reads none. Each
/// range has its own maximum, so timestamps may come in any order. Not thread-safe.
/// </summary>
public sealed class TimeIndex
{
    /// <summary>Below every timestamp.</summary>
    public const long NoTimestamp = long.MinValue;

    private const long NewRangeBytes = 4 * 1024;
    private const long NewRangeMs = 1_000;

    /// <summary>Merged ranges hold at most this fraction of the size, and of the time span, of what the state indexes.</summary>
    private const int Fractions = 64;

    /// <summary>
    /// Fewer are not merged. A steady log keeps 64 to 128 after a merge, and an uneven one up to twice that. So the ranges take about
    /// 2 KB of a channel's state.
    /// </summary>
    private const int FewRanges = 160;

    /// <summary>No merge gives a larger range. Pages take the ranges over before that makes them many.</summary>
    private const long MergedBytes = 8L * 1024 * 1024;

    private static readonly Comparer<TimeRange> ByLastLsn = Comparer<TimeRange>.Create((a, b) => a.LastLsn.CompareTo(b.LastLsn));

    private List<TimeRange> _ranges = [];
    private int _mergeAbove = FewRanges;
    private long _listedLsn;

    /// <summary>In order, without a gap.</summary>
    public IReadOnlyList<TimeRange> Ranges => _ranges;

    /// <summary>The size of all ranges.</summary>
    public long Bytes { get; private set; }

    /// <summary>How many of the ranges come from the manifest and its pages. They are neither merged nor encoded.</summary>
    public int ListedRanges => _listedLsn == 0 ? 0 : IndexOf(_listedLsn + 1);

    /// <summary>Reads what <see cref="Encode()"/> wrote; null where the bytes are something else.</summary>
    public static TimeIndex? TryDecode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        var (index, last) = (new TimeIndex(), default(TimeRange));
        try
        {
            while (reader.BaseStream.Position < reader.BaseStream.Length)
            {
                var (firstLsn, firstMs) = (Next(last.LastLsn + 1), Next(last.LastAppendMs));
                var (lastLsn, size, lastMs) = (Next(firstLsn), Next(0), Next(firstMs));
                last = new TimeRange(firstLsn, lastLsn, size, firstMs, lastMs, Next(last.MaxTimestamp))
                {
                    IsCoarse = reader.ReadBoolean(),
                    Place = (Next(last.Place.Lsn), Next(last.Place.Offset)),
                };
                index._ranges.Add(last);
                index.Bytes += size;
            }
        }
        catch (Exception e) when (e is EndOfStreamException or FormatException)
        {
            return null;
        }

        return index;

        long Next(long from) => reader.Read7BitEncodedInt64() is var zigzag ? unchecked(from + ((zigzag >>> 1) ^ -(zigzag & 1))) : 0;
    }

    /// <summary>The parts of ranges within these LSNs. A range that is cut keeps its times, and a share of its bytes.</summary>
    public static IReadOnlyList<TimeRange> Within(IEnumerable<TimeRange> ranges, long firstLsn, long lastLsn) =>
        [.. ranges.SkipWhile(r => r.LastLsn < firstLsn).TakeWhile(r => r.FirstLsn <= lastLsn).Select(r => r.Cut(firstLsn, lastLsn))];

    /// <summary>What a channel's state carries of it.</summary>
    public byte[] Encode() => Encode(_ranges.Skip(ListedRanges));

    /// <summary>The ranges as bytes: docs/design/formats.md, "Channel snapshot".</summary>
    public static byte[] Encode(IEnumerable<TimeRange> ranges)
    {
        ArgumentNullException.ThrowIfNull(ranges);
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        var last = default(TimeRange);
        foreach (var range in ranges)
        {
            Write(range.FirstLsn, last.LastLsn + 1);
            Write(range.FirstAppendMs, last.LastAppendMs);
            Write(range.LastLsn, range.FirstLsn);
            Write(range.Bytes, 0);
            Write(range.LastAppendMs, range.FirstAppendMs);
            Write(range.MaxTimestamp, last.MaxTimestamp);
            writer.Write(range.IsCoarse);
            Write(range.Place.Lsn, last.Place.Lsn);
            Write(range.Place.Offset, last.Place.Offset);
            last = range;
        }

        return bytes.ToArray();

        void Write(long value, long from)
        {
            var delta = unchecked(value - from);
            writer.Write7BitEncodedInt64((delta << 1) ^ (delta >> 63));
        }
    }

    /// <summary>Adds the log's next record.</summary>
    public void Add(TimeRange record)
    {
        Bytes += record.Bytes;
        if (_ranges is [.., { IsGap: true } gap])
        {
            _ranges[^1] = gap.Join(record) with { FirstAppendMs = record.FirstAppendMs };
            return;
        }

        if (_ranges is [.., { IsCoarse: false, Bytes: < NewRangeBytes } last] && record.LastAppendMs - last.FirstAppendMs < NewRangeMs
            && !record.IsGap)
        {
            _ranges[^1] = last.Join(record);
            return;
        }

        _ranges.Add(record);
        Shrink();
    }

    /// <summary>Puts <paramref name="ranges"/> in place of everything up to their end.</summary>
    public void ReplaceBeginning(IReadOnlyList<TimeRange> ranges)
    {
        if (ranges is not [.., { LastLsn: var lastLsn }])
        {
            return;
        }

        Set([.. ranges, .. Within(_ranges, lastLsn + 1, long.MaxValue)]);
    }

    /// <summary>The same for ranges that the manifest keeps, so that the state need not.</summary>
    public void FollowManifest(IReadOnlyList<TimeRange> ranges)
    {
        _listedLsn = ranges is [.., var last] ? last.LastLsn : 0;
        _mergeAbove = FewRanges;
        ReplaceBeginning(ranges);
    }

    /// <summary>Puts what was read of a coarse range in its place, unless that has been replaced meanwhile.</summary>
    public void Refine(TimeRange coarse, IReadOnlyList<TimeRange> ranges)
    {
        if (_ranges.FindIndex(r => r with { Place = coarse.Place } == coarse) is >= 0 and var at)
        {
            Set([.. _ranges[..at], .. ranges, .. _ranges[(at + 1)..]]);
        }
    }

    /// <summary>Forgets the ranges that end below <paramref name="lsn"/>.</summary>
    public void ForgetBelow(long lsn)
    {
        if (_ranges is [var first, ..] && first.LastLsn < lsn)
        {
            Set([.. _ranges.SkipWhile(r => r.LastLsn < lsn)]);
        }
    }

    /// <summary>The ranges from the one that has <paramref name="lsn"/> on.</summary>
    public IEnumerable<TimeRange> From(long lsn) => _ranges.Skip(IndexOf(lsn));

    /// <summary>Where to start reading for <paramref name="lsn"/>; LSN 0 where that is not known.</summary>
    public (long Lsn, long Offset) PlaceBefore(long lsn) => _ranges.FindLast(r => r.FirstLsn <= lsn).Place;

    /// <summary>Gives a place to the ranges that have none.</summary>
    public void Locate(Func<long, (long Lsn, long Offset)> placeBefore)
    {
        ArgumentNullException.ThrowIfNull(placeBefore);
        for (var i = ListedRanges; i < _ranges.Count; i++)
        {
            if (_ranges[i] is { Place.Lsn: 0, IsCoarse: false } range)
            {
                _ranges[i] = range with { Place = placeBefore(range.FirstLsn) };
            }
        }
    }

    private int IndexOf(long lsn)
    {
        var at = _ranges.BinarySearch(default(TimeRange) with { LastLsn = lsn }, ByLastLsn);
        return at < 0 ? ~at : at;
    }

    private void Set(List<TimeRange> ranges)
    {
        (_ranges, Bytes) = (ranges, ranges.Sum(r => r.Bytes));
        Shrink();
    }

    private void Shrink()
    {
        if (_ranges.Count - ListedRanges <= _mergeAbove)
        {
            return;
        }

        var own = _ranges[ListedRanges..];
        var maxBytes = Math.Min(own.Sum(r => r.Bytes) / Fractions, MergedBytes);
        var maxMs = (own.Max(r => r.LastAppendMs) - own.Min(r => r.LastAppendMs)) / Fractions;
        var merged = new List<TimeRange>();
        foreach (var range in own)
        {
            if (merged is [.., var last] && last.IsCoarse == range.IsCoarse && !range.IsGap
                && last.Bytes + range.Bytes <= maxBytes && range.LastAppendMs - last.FirstAppendMs <= maxMs)
            {
                merged[^1] = last.Join(range);
            }
            else
            {
                merged.Add(range);
            }
        }

        _ranges = [.. _ranges.Take(ListedRanges), .. merged];
        _mergeAbove = Math.Max(FewRanges, merged.Count / 4 * 5);
    }
}
