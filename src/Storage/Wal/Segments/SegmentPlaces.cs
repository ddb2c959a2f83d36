namespace Baton.Storage.Wal.Segments;

/// <summary>Where batches begin in one segment, sparsely. The newest place is always known, so a poll of a tail starts there.</summary>
/// <param name="firstLsn">The segment's first LSN.</param>
internal sealed class SegmentPlaces(long firstLsn)
{
    private const long SpacingBytes = 128 * 1024;

    /// <summary>Stored places are at most this far apart, unless one batch is larger. It is the most that a seek reads in vain.</summary>
    private const long StoredSpacingBytes = 4 * 1024 * 1024;

    private readonly Lock _gate = new();
    private readonly List<WalSegmentPlace> _places = [new(firstLsn, 0)];
    private WalSegment? _restored;

    /// <summary>Notes that a batch begins at <paramref name="place"/>, unless a known one is near.</summary>
    /// <param name="place">The place.</param>
    /// <param name="always">Also if one is near: a read will begin exactly there.</param>
    public void Note(WalSegmentPlace place, bool always = false)
    {
        lock (_gate)
        {
            var at = _places.CountBelow(place.Offset + 1, static p => p.Offset);
            var (isLast, distance) = (at == _places.Count, at > 0 ? place.Offset - _places[at - 1].Offset : 0);
            if (isLast && at > 1 && !always && place.Offset - _places[^2].Offset < SpacingBytes)
            {
                // The last one only stands in for a later one until there is a spacing between its neighbours.
                _places[^1] = place;
            }
            else if (distance > 0 && (isLast || always || Math.Min(distance, _places[at].Offset - place.Offset) >= SpacingBytes))
            {
                _places.Insert(at, place);
            }
        }
    }

    /// <summary>The last known place at or before <paramref name="lsn"/>.</summary>
    public WalSegmentPlace Before(long lsn)
    {
        lock (_gate)
        {
            return _places[IndexBefore(lsn)];
        }
    }

    /// <summary>Where <paramref name="lsn"/> would be if the records between the known places were of one size.</summary>
    public long EstimateOffset(long lsn)
    {
        lock (_gate)
        {
            var at = IndexBefore(lsn);
            var (before, after) = (_places[at], _places[Math.Min(at + 1, _places.Count - 1)]);
            var fraction = (double)(lsn - before.Lsn) / Math.Max(1, after.Lsn - before.Lsn);
            return before.Offset + (long)(fraction * (after.Offset - before.Offset));
        }
    }

    /// <summary>The last known place up to an offset, or the first behind <paramref name="throughLsn"/> if that comes sooner.</summary>
    public WalSegmentPlace EndWithin(long offset, long throughLsn)
    {
        lock (_gate)
        {
            return _places[Math.Min(_places.CountBelow(offset + 1, static p => p.Offset) - 1, IndexBefore(throughLsn) + 1)];
        }
    }

    /// <summary>The places to store: see <see cref="WalSegment.Places"/>.</summary>
    /// <param name="lengthBytes">The length of a sealed segment. Of an open one, the newest place is stored too.</param>
    public string? Encode(long? lengthBytes)
    {
        lock (_gate)
        {
            List<long[]> rows = [];
            for (var (i, stored) = (1, 0L); i < _places.Count; i++)
            {
                var (place, next) = (_places[i], i + 1 < _places.Count ? _places[i + 1].Offset : lengthBytes ?? long.MaxValue);
                if (next - stored > StoredSpacingBytes && place.Offset >= SpacingBytes)
                {
                    rows.Add([place.Lsn, stored = place.Offset]);
                }
            }

            return WalSeekIndex.EncodeRows(rows);
        }
    }

    /// <summary>Adds the segment's stored places, and its end if it is sealed.</summary>
    public void Restore(WalSegment segment)
    {
        lock (_gate)
        {
            if (segment != _restored)
            {
                _restored = segment;
                WalSeekIndex.DecodeRows(segment.Places, width: 2).ForEach(row => Note(new WalSegmentPlace(row[0], row[1]), always: true));
                if (segment is { LastLsn: { } lastLsn, LengthBytes: { } lengthBytes })
                {
                    Note(new WalSegmentPlace(lastLsn + 1, lengthBytes), always: true);
                }
            }
        }
    }

    private int IndexBefore(long lsn) => Math.Max(0, _places.CountBelow(lsn, static p => p.Lsn - 1) - 1);
}
