using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.JournalReads;

/// <summary>Reads one segment of a journal into the tails of its channels, and reads on behind damage where that is safe.</summary>
internal sealed class JournalSegmentScan(
    IWalStorage storage, WalRetry retry, long journal, long segment, JournalPlace? checkpoint, Dictionary<string, JournalTail> tails)
{
    /// <summary>After so many damaged blocks the rest of the segment counts as unreadable.</summary>
    private const int DamagedBlocksPassed = 100;

    /// <summary>For a pass that a repair or a stop waits for. That makes 90 calls a second, so several nodes can read one blob.</summary>
    public const int UrgentReadsAtOnce = 32;

    private const int BlocksPerRange = 64;
    private const int MaxBytesInFlight = 64 * 1024 * 1024;

    private static readonly int[] ReadSizes = [256 * 1024, WalBatchCodec.MaxSizeBytes];

    private readonly string _name = JournalFormat.NameOf(journal);
    private JournalWindow? _window;
    private long _meanBlockBytes = 4 * 1024;

    /// <summary>
    /// Azure takes milliseconds for each appended block, however small, so ten minutes of a journal take 100 s in sequence. Above 1,
    /// ranges are sized by blocks. A takeover has few blocks to read, and does better with one call.
    /// </summary>
    public int ReadsAtOnce { get; init; } = 1;

    /// <summary>Sees the entries of all channels. Their bodies must not be kept.</summary>
    public Action<JournalEntry>? OnEntry { get; init; }

    private int MaxRangeBytes => Math.Min(WalOptions.DefaultReadRangeBytes, MaxBytesInFlight / ReadsAtOnce);

    private int RangeBytes => ReadsAtOnce == 1
        ? MaxRangeBytes
        : (int)Math.Clamp(BlocksPerRange * _meanBlockBytes, WalRangeReader.FirstRangeBytes, MaxRangeBytes);

    /// <summary>Returns the first damage that it met, whether or not a record was lost to it.</summary>
    /// <param name="from">Where to begin.</param>
    /// <param name="isTrimmed">Asked at damage: whether nobody needs the segment any more.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<WalDamagedException?> RunAsync(WalSegmentPlace from, Func<Task<bool>> isTrimmed, CancellationToken ct)
    {
        WalDamagedException? first = null;
        for (var passed = 0; await ReadAsync(from, maxBytes: null, ct).ConfigureAwait(false) is { } damage; passed++)
        {
            if (await isTrimmed().ConfigureAwait(false))
            {
                return null;
            }

            first ??= damage;
            if (passed == DamagedBlocksPassed || await PassAsync(damage, ct).ConfigureAwait(false) is not { } next)
            {
                AddUnknown(long.MaxValue, damage);
                break;
            }

            from = next;
        }

        return first;
    }

    /// <summary>Reads the blocks that begin within <paramref name="maxBytes"/>, up to the first damage, which it returns.</summary>
    public async Task<WalDamagedException?> ReadAsync(WalSegmentPlace from, int? maxBytes, CancellationToken ct)
    {
        var reader = new WalSegmentReader(storage, retry, _name, JournalFormat.Segment(segment), from)
        {
            FirstRangeBytes = maxBytes ?? RangeBytes,
            NextRangeBytes = () => RangeBytes,
            MaxRangesAhead = ReadsAtOnce,
            ReadsAhead = maxBytes is null,
        };
        await using var closing = reader.ConfigureAwait(false);
        try
        {
            while (reader.Place is var at && !(at.Offset - from.Offset >= maxBytes)
                && await reader.NextAsync(JournalFormat.Blocks, ct).ConfigureAwait(false) is { } block)
            {
                Add(at, reader.Place.Offset, block.Entries, damage: null);
                _meanBlockBytes = reader.Place.Offset / at.Lsn;
            }

            return null;
        }
        catch (WalDamagedException damage)
        {
            return damage;
        }
    }

    /// <summary>Takes what is left of the damaged block, and returns the next place that can be trusted.</summary>
    private async Task<WalSegmentPlace?> PassAsync(WalDamagedException damage, CancellationToken ct)
    {
        var at = new WalSegmentPlace(damage.FirstMissingLsn, damage.Offset);
        var finder = new WalJumpFinder(storage, retry, _name, JournalFormat.Segment(segment));
        if (at.Offset == 0)
        {
            return (await finder.FindAsync(at, ct).ConfigureAwait(false))?.To;
        }

        foreach (var size in ReadSizes)
        {
            var bytes = await finder.ReadAsync(at.Offset, size, ct).ConfigureAwait(false);
            if (DamagedBlock.Of(bytes, at.Lsn) is { } block)
            {
                Add(at, at.Offset + block.SizeBytes, block.Entries ?? [], damage);
                if (block.Entries is null)
                {
                    AddUnknown(at.Lsn, damage);
                }

                return new WalSegmentPlace(at.Lsn + 1, at.Offset + block.SizeBytes);
            }

            if (bytes.Length < size)
            {
                break;
            }
        }

        if (checkpoint?.Segment != segment || checkpoint.Block <= at.Lsn
            || !await finder.ReachesAsync(checkpoint.Offset + 1, ct).ConfigureAwait(false))
        {
            return null;
        }

        AddUnknown(at.Lsn, damage);
        return new WalSegmentPlace(checkpoint.Block, checkpoint.Offset);
    }

    private void Add(WalSegmentPlace block, long endOffset, IReadOnlyList<JournalEntry> entries, WalDamagedException? damage)
    {
        _window = JournalWindow.Of(journal, new JournalPlace(segment, block.Lsn, block.Offset), endOffset, _window);
        foreach (var entry in entries)
        {
            OnEntry?.Invoke(entry);
            tails.GetValueOrDefault(entry.Channel)?.Add(_window, IsBeforeCheckpoint(block.Lsn), entry, entry.Body.IsEmpty ? damage : null);
        }
    }

    private void AddUnknown(long block, WalDamagedException damage)
    {
        foreach (var tail in tails.Values)
        {
            tail.AddUnknown(journal, segment, IsBeforeCheckpoint(block), damage);
        }
    }

    private bool IsBeforeCheckpoint(long block) =>
        checkpoint is not null && (segment, block).CompareTo((checkpoint.Segment, checkpoint.Block)) < 0;
}
