namespace Baton.Storage.Wal.JournalFormats;

/// <summary>Consecutive blocks of a journal's segment, which one call reads.</summary>
/// <param name="Journal">The journal.</param>
/// <param name="Start">The first block. All channels share it.</param>
/// <param name="EndOffset">The end of the last block that matters to its holder.</param>
internal sealed record JournalWindow(long Journal, JournalPlace Start, long EndOffset)
{
    /// <summary>The next window begins after this, unless the journal is so long that the index would be large.</summary>
    public const int Bytes = 2 * 1024 * 1024;

    /// <summary>Or after so many blocks: Azure takes up to 6 ms to read each, however small.</summary>
    public const int Blocks = 50;

    public (long Journal, JournalPlace Start) Key => (Journal, Start);

    public long LengthBytes => EndOffset - Start.Offset;

    /// <summary>The window through the block at <paramref name="place"/>, given that of the block before it.</summary>
    public static JournalWindow Of(long journal, JournalPlace place, long endOffset, JournalWindow? previous, long maxBytes = Bytes) =>
        previous?.Start is { } start
        && start.Segment == place.Segment && place.Offset - start.Offset < maxBytes && place.Block - start.Block < Blocks
            ? new(journal, start, endOffset)
            : new(journal, place, endOffset);
}

/// <summary>The windows that hold a channel's unflushed batches, by LSN. Only reads use it, and they check what they find.</summary>
internal sealed class JournalWindows
{
    private readonly Lock _gate = new();
    private readonly List<(long FirstLsn, JournalWindow Window)> _windows = [];

    /// <summary>Begins with what a state carried.</summary>
    public JournalWindows(string? stored) => AddRead(WalSeekIndex.DecodeRows(stored, width: 6)
        .Select(row => (row[0], new JournalWindow(row[1], new JournalPlace(row[2], row[3], row[4]), row[5]))));

    /// <summary>Notes batches that were read, in order. Those before the last window are known already.</summary>
    public void AddRead(IEnumerable<(long FirstLsn, JournalWindow Window)> read)
    {
        lock (_gate)
        {
            foreach (var (firstLsn, window) in read.Where(r => _windows.Count == 0 || r.FirstLsn >= _windows[^1].FirstLsn))
            {
                Add(firstLsn, window, flushedLsn: 0);
            }
        }
    }

    /// <summary>Notes the channel's next batch.</summary>
    public void Add(long firstLsn, JournalWindow window, long flushedLsn)
    {
        lock (_gate)
        {
            if (_windows is not [.., var last] || last.Window.Key != window.Key)
            {
                _windows.Add((firstLsn, window));
                _windows.RemoveRange(0, Math.Max(0, IndexOf(flushedLsn + 1)));
            }
            else if (window.EndOffset > last.Window.EndOffset)
            {
                _windows[^1] = (last.FirstLsn, window);
            }
        }
    }

    public JournalWindow? Find(long lsn)
    {
        lock (_gate)
        {
            return IndexOf(lsn) is >= 0 and var at ? _windows[at].Window : null;
        }
    }

    /// <summary>The windows that one load reads side by side, from the one that holds an LSN, and their last LSN.</summary>
    /// <param name="lsn">The first LSN wanted.</param>
    /// <param name="throughLsn">Nothing behind it is wanted.</param>
    /// <param name="isContinued">The read has come here from earlier batches, so it may go on through many windows.</param>
    public (List<JournalWindow> Windows, long LastLsn) From(long lsn, long throughLsn, bool isContinued)
    {
        var (maxCount, maxBytes) = isContinued ? (16, 8L * JournalWindow.Bytes) : (4, JournalWindow.Bytes);
        lock (_gate)
        {
            List<JournalWindow> found = [];
            for (var at = IndexOf(lsn); at >= 0 && at < _windows.Count; at++)
            {
                var (firstLsn, window) = _windows[at];
                maxBytes -= window.LengthBytes;
                if (found.Count > 0 && (maxBytes < 0 || firstLsn > throughLsn || found.Count == maxCount))
                {
                    return (found, firstLsn - 1);
                }

                found.Add(window);
            }

            return (found, long.MaxValue);
        }
    }

    /// <summary>Where this channel's batches end in another channel's window; 0 if it has none there.</summary>
    public long EndOffsetIn(JournalWindow window)
    {
        lock (_gate)
        {
            return _windows.FindLast(w => w.Window.Key == window.Key).Window?.EndOffset ?? 0;
        }
    }

    public string? Encode(long flushedLsn)
    {
        lock (_gate)
        {
            return WalSeekIndex.EncodeRows(_windows.Skip(IndexOf(flushedLsn + 1)).Select(w => Row(w.FirstLsn, w.Window)));
        }

        static long[] Row(long lsn, JournalWindow w) => [lsn, w.Journal, w.Start.Segment, w.Start.Block, w.Start.Offset, w.EndOffset];
    }

    private int IndexOf(long lsn) => _windows.CountBelow(lsn + 1, static w => w.FirstLsn) - 1;
}
