using Baton.Core.Log.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Takeover;
using Baton.Storage.Wal.Writers;

namespace Baton.WalApp;

/// <summary>An open channel whose state is its last LSN. It provides that state for checkpoints, as a node does.</summary>
public sealed class CountedLog
{
    private readonly Lock _gate = new();
    private long _lastLsn;
    private Task _durable = Task.CompletedTask;

    public JournalledWriter Writer { get; private set; } = null!;

    /// <summary>Takes a channel over into a journal.</summary>
    public static async Task<CountedLog> OpenAsync(NodeJournal journal, string channel, long term)
    {
        var log = new CountedLog();
        var replay = new WalReplay(log.OnRecord, log.OnState)
        {
            Outline = batch => batch[..WalBatchCodec.HeaderSizeBytes].ToArray(),
            OnOutline = (_, header) => log.OnOutline(header.Span),
        };
        var writer = await journal.OpenAsync(channel, term, replay);
        log.Writer = writer;
        writer.OfferState(log.CaptureAsync);
        _ = writer.TrySaveStateAsync();
        return log;
    }

    public WalAppend Append(IReadOnlyList<WalRecord> records)
    {
        lock (_gate)
        {
            var append = Writer.Append(records);
            (_lastLsn, _durable) = (append.LastLsn, append.Durable);
            return append;
        }
    }

    private ValueTask OnRecord(WalEntry entry)
    {
        _lastLsn = entry.Lsn == _lastLsn + 1 ? entry.Lsn : throw new InvalidDataException($"Replayed LSN {entry.Lsn} after {_lastLsn}.");
        return ValueTask.CompletedTask;
    }

    private void OnOutline(ReadOnlySpan<byte> header)
    {
        var firstLsn = BitConverter.ToInt64(header[WalBatchCodec.PrefixSizeBytes..]);
        var lastLsn = firstLsn + WalBatchCodec.PositionsOf(header) - 1;
        _lastLsn = firstLsn <= _lastLsn + 1 ? lastLsn : throw new InvalidDataException($"Replayed LSN {firstLsn} after {_lastLsn}.");
    }

    private ValueTask<bool> OnState(WalSnapshot state)
    {
        _lastLsn = BitConverter.ToInt64(state.Content.Span);
        return ValueTask.FromResult(true);
    }

    private async Task<WalSnapshot?> CaptureAsync(CancellationToken ct)
    {
        long lsn;
        Task durable;
        lock (_gate)
        {
            (lsn, durable) = (_lastLsn, _durable);
        }

        await durable.WaitAsync(ct);
        return new WalSnapshot(lsn, BitConverter.GetBytes(lsn));
    }
}
