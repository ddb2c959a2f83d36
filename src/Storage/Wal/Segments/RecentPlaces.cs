namespace Baton.Storage.Wal.Segments;

/// <summary>
/// The place of every 20th block near the end of a log, kept in its manifest. Azure takes milliseconds for each appended block of a read.
/// With these places a replay begins close to any LSN, and fetches the ranges between them in parallel.
/// </summary>
/// <remarks>
/// A place is that of a durable batch, so it stays true after any crash. It names its segment's term, so a repair voids it. No append waits
/// for one, and one that is not stored only makes a range longer.
/// </remarks>
/// <param name="stored">Those of earlier writers.</param>
/// <param name="storeAsync">Writes <see cref="WalManifest.RecentPlaces"/>. It never fails.</param>
/// <param name="time">The clock.</param>
internal sealed class RecentPlaces(string? stored, Func<string, Task> storeAsync, TimeProvider time)
{
    public const int SpacingBlocks = 20;

    private const int MaxPlaces = 256;

    /// <summary>Limits the table writes of an unpaced log.</summary>
    private static readonly TimeSpan StoreInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _gate = new();
    private readonly Queue<long[]> _rows = new(WalSeekIndex.DecodeRows(stored, width: 3));
    private bool _isChanged;
    private bool _isStoring;

    /// <summary>The stored places within <paramref name="segment"/>, in order.</summary>
    public static IEnumerable<WalSegmentPlace> In(WalManifest manifest, WalSegment segment) => manifest.RecentPlaces is null ? [] :
        from row in WalSeekIndex.DecodeRows(manifest.RecentPlaces, width: 3)
        let place = new WalSegmentPlace(row[1], row[2])
        where row[0] == segment.Term && place.Lsn > segment.FirstLsn && !(place.Lsn > segment.LastLsn)
        select place;

    /// <summary>The last block of <paramref name="segment"/> is durable, and begins at <paramref name="place"/>.</summary>
    public void Appended(WalSegmentAppender segment, WalSegmentPlace place)
    {
        if (segment.Blocks % SpacingBlocks != 0)
        {
            return;
        }

        lock (_gate)
        {
            _rows.Enqueue([segment.Segment.Term, place.Lsn, place.Offset]);
            if (_rows.Count > MaxPlaces)
            {
                _rows.Dequeue();
            }

            _isChanged = true;
            if (!_isStoring)
            {
                _isStoring = true;
                _ = Task.Run(StoreChangesAsync);
            }
        }
    }

    private async Task StoreChangesAsync()
    {
        while (TakeChange() is { } places)
        {
            await Task.WhenAll(storeAsync(places), Task.Delay(StoreInterval, time)).ConfigureAwait(false);
        }
    }

    private string? TakeChange()
    {
        lock (_gate)
        {
            (_isStoring, _isChanged) = (_isChanged, false);
            return _isStoring ? WalSeekIndex.EncodeRows(_rows) : null;
        }
    }
}
