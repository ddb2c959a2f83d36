using Baton.Core.Log.Retention;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Pages;

/// <summary>Sealed segments and pages as ranges of the time index.</summary>
public static class SegmentTimes
{
    /// <summary>One coarse range. Of a segment that was never indexed, only the time of its end is known.</summary>
    public static TimeRange Whole(WalExtent entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var times = entry.Times ?? new WalTimes(0, (entry.SealedAt ?? DateTimeOffset.MaxValue).ToUnixTimeMilliseconds(), long.MaxValue);
        var bytes = times.RecordBytes ?? entry.LengthBytes ?? 0;
        return new TimeRange(entry.FirstLsn, entry.LastLsn!.Value, bytes, times.FirstAppendMs, times.LastAppendMs, times.MaxTimestamp)
        {
            IsCoarse = true,
        };
    }

    internal static WalTimes Of(IReadOnlyList<TimeRange> ranges) =>
        new(ranges.Min(r => r.FirstAppendMs), ranges.Max(r => r.LastAppendMs), ranges.Max(r => r.MaxTimestamp))
        {
            RecordBytes = ranges.Sum(r => r.Bytes),
        };

    /// <summary>Null if the segment has no time index.</summary>
    internal static IReadOnlyList<TimeRange>? Fine(WalSegment segment) =>
        segment.Ranges is { } ranges ? TimeIndex.TryDecode(Convert.FromBase64String(ranges))?.Ranges : null;

    /// <summary>The segment as a page lists it. The ranges' places stand in for a seek index that it lacks.</summary>
    internal static WalSegment With(WalSegment segment, IReadOnlyList<TimeRange> ranges)
    {
        if (ranges.Count == 0 || ranges[0].FirstLsn != segment.FirstLsn || ranges[^1].LastLsn != segment.LastLsn)
        {
            return segment;
        }

        var places = new SegmentPlaces(segment.FirstLsn);
        foreach (var (lsn, offset) in ranges.Select(r => r.Place).Where(place => place.Lsn > segment.FirstLsn))
        {
            places.Note(new WalSegmentPlace(lsn, offset));
        }

        var encoded = TimeIndex.Encode(ranges.Select(r => r with { Place = default }));
        return segment with
        {
            Times = Of(ranges),
            Ranges = ranges.Any(r => r.IsCoarse) ? null : Convert.ToBase64String(encoded),
            Places = segment.Places ?? places.Encode(segment.LengthBytes),
        };
    }
}
