using System.Runtime.CompilerServices;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Kafka.Records;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Readers;

/// <summary>
/// A log as Kafka's clients read it: record batches as their producers sent them, each with its place written into the bytes that its
/// checksum does not cover, and messages of the HTTP API in batches made for them. Whatever is no message they never see. An offset is the
/// LSN − 1.
/// </summary>
/// <param name="log">Its durable records.</param>
/// <param name="through">The last of them.</param>
/// <param name="isolation">Whether messages of transactions are shown that were not committed.</param>
/// <param name="recent">Outcomes that are known without reading on.</param>
internal sealed class KafkaLogReader(ReadLog log, long through, Isolation isolation, RecentOutcomes? recent = null)
{
    private const int Growth = 8;

    /// <summary>Aborted bytes that one fetch passes over, so that it ends in time however long the transaction was.</summary>
    public const int MaxSkippedBytes = 16 * 1024 * 1024;

    private readonly TransactionOutcomes _outcomes = new(log, through, recent);

    /// <summary>
    /// Fills <paramref name="batches"/> for a consumer. If the last offsets that it passes have no message for it, a control batch takes
    /// it behind them: clients find the end only where it equals their position.
    /// </summary>
    /// <param name="position">The consumer's next LSN. It may be below <paramref name="startLsn"/>.</param>
    /// <param name="startLsn">The first LSN that is not deleted.</param>
    /// <param name="endLsn">The last LSN to pass.</param>
    /// <param name="batches">The response.</param>
    /// <param name="ct">Gives up.</param>
    /// <returns>The consumer's position behind the batches.</returns>
    public async Task<long> ReadAsync(long position, long startLsn, long endLsn, FetchedBatches batches, CancellationToken ct)
    {
        var (next, skipped, timestamp) = (Math.Max(position, startLsn), 0L, 0L);
        try
        {
            await foreach (var entry in CoveringAsync(next, endLsn, ct))
            {
                if (!await IsShownAsync(entry, ct) || IsCompactedFrom(entry, next))
                {
                    (next, timestamp) = (Math.Min(entry.Lsn, endLsn) + 1, MessageTimes.AppendMs(entry.Record));
                    skipped += LogReader.SizeOf(entry.Record);
                }
                else if (Math.Max(position, entry.FirstLsn) < startLsn)
                {
                    // The batch is partly deleted. The consumer skips that part only if it fetches from the start.
                    break;
                }
                else if (batches.TryAdd(entry))
                {
                    position = next = entry.Lsn + 1;
                }

                if (batches.IsFull || skipped > MaxSkippedBytes)
                {
                    break;
                }
            }
        }
        catch (WalDamagedException) when (!batches.IsEmpty)
        {
            // The next fetch starts at the damage, and reports it.
            return position;
        }

        if (next == position || batches.IsFull)
        {
            return position;
        }

        batches.SkipThrough(next - 1, timestamp);
        return next;
    }

    /// <summary>
    /// The last LSN of a range that consumers pass, as <see cref="Core.Log.Channels.ReadableEnds"/> has it; null where there is none.
    /// </summary>
    public Task<long?> EndAsync(long firstLsn, long lastLsn, CancellationToken ct) => LookBackAsync(
        firstLsn,
        lastLsn,
        async entry => (IsTransactional(entry) && HasRecords(entry)) || TransactionMarker.AbortsRecords(entry.Record)
            || await IsShownAsync(entry, ct) ? entry.Lsn : null,
        ct);

    /// <summary>The last message of a range that is shown, or may be when its transaction ends; null where there is none.</summary>
    public Task<long?> LastMessageAsync(long firstLsn, long lastLsn, long confirmedLsn, CancellationToken ct)
    {
        return LookBackAsync(firstLsn, lastLsn, async e => await MayBeShownAsync(e, confirmedLsn, ct) ? Last(e) : null, ct);

        long? Last(WalEntry entry) => IsCompacted(entry)
            ? MessageTimes.Of(entry).Select(m => (long?)m.Lsn).LastOrDefault(lsn => firstLsn <= lsn && lsn <= lastLsn)
            : Math.Min(entry.Lsn, lastLsn);
    }

    /// <summary>The first message of a range of LSNs with this timestamp or a later one; null where there is none.</summary>
    public async Task<(long Lsn, long Timestamp)?> FirstAtAsync(long fromLsn, long endLsn, long timestamp, CancellationToken ct)
    {
        await foreach (var message in MessagesAsync(fromLsn, endLsn, () => timestamp, ct))
        {
            return message;
        }

        return null;
    }

    /// <summary>The records of a range of LSNs that are shown.</summary>
    public IAsyncEnumerable<WalEntry> ShownAsync(long fromLsn, long endLsn, CancellationToken ct) =>
        log(fromLsn, endLsn, ct).Where(IsShownAsync);

    /// <summary>Every record that holds an LSN of a range, and whether it is shown or may be when its transaction ends.</summary>
    public async IAsyncEnumerable<(WalEntry Entry, bool HasMessages)> AllAsync(
        long fromLsn, long endLsn, long confirmedLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var entry in CoveringAsync(fromLsn, endLsn, ct))
        {
            yield return (entry, await MayBeShownAsync(entry, confirmedLsn, ct));
        }
    }

    /// <summary>The first message of a range of LSNs that has its highest timestamp; null where there is none.</summary>
    public async Task<(long Lsn, long Timestamp)?> LatestAsync(long fromLsn, long endLsn, CancellationToken ct)
    {
        (long Lsn, long Timestamp)? latest = null;
        await foreach (var message in MessagesAsync(fromLsn, endLsn, () => latest?.Timestamp ?? long.MinValue, ct))
        {
            if (latest is null || message.Timestamp > latest.Value.Timestamp)
            {
                latest = message;
            }
        }

        return latest;
    }

    // Some clients would ask for ever for a batch that has nothing at or behind their offset.
    private static bool IsCompactedFrom(WalEntry entry, long fromLsn) =>
        entry.FirstLsn < fromLsn && IsCompacted(entry) && MessageTimes.Of(entry)[^1].Lsn < fromLsn;

    private static bool IsCompacted(WalEntry entry) =>
        entry.Record.Type == WalRecordType.KafkaBatch && RecordBatch.First(entry.Record.Payload).Count < entry.Record.Positions;

    private async IAsyncEnumerable<(long Lsn, long Timestamp)> MessagesAsync(
        long fromLsn, long endLsn, Func<long> minTimestamp, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var entry in log(fromLsn, endLsn, ct))
        {
            if (MessageTimes.Max(entry.Record) >= minTimestamp() && await IsShownAsync(entry, ct))
            {
                foreach (var message in MessageTimes.Of(entry).Where(m => m.Lsn >= fromLsn && m.Timestamp >= minTimestamp()))
                {
                    yield return message;
                }
            }
        }
    }

    /// <summary>The last LSN that <paramref name="matchAsync"/> gives. It looks back from the range's end, further each time.</summary>
    private async Task<long?> LookBackAsync(long firstLsn, long lastLsn, Func<WalEntry, ValueTask<long?>> matchAsync, CancellationToken ct)
    {
        long? last = null;
        for (var (to, size) = (lastLsn, 1L); to >= firstLsn && last is null; size *= Growth)
        {
            var from = Math.Max(firstLsn, to - size + 1);
            await foreach (var entry in CoveringAsync(from, to, ct))
            {
                last = await matchAsync(entry) ?? last;
                from = Math.Min(from, entry.FirstLsn);
            }

            to = from - 1;
        }

        return last;
    }

    /// <summary>The records that hold any of these LSNs. The log itself leaves out one that ends behind them.</summary>
    private async IAsyncEnumerable<WalEntry> CoveringAsync(long fromLsn, long toLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        await foreach (var entry in fromLsn <= toLsn ? log(fromLsn, toLsn, ct) : AsyncEnumerable.Empty<WalEntry>())
        {
            fromLsn = entry.Lsn + 1;
            yield return entry;
        }

        if (fromLsn <= toLsn && await log(fromLsn, through, ct).Take(1).ToArrayAsync(ct) is [var last] && last.FirstLsn <= toLsn)
        {
            yield return last;
        }
    }

    private static bool IsTransactional(WalEntry entry) => entry.Record is { Type: WalRecordType.KafkaBatch, TxnId: not 0 };

    // Compaction keeps a batch without records for its producer's sequence.
    private static bool HasRecords(WalEntry batch) => RecordBatch.First(batch.Record.Payload).Count > 0;

    // Committed readers get here only below the last stable offset, where no transaction is open.
    private async ValueTask<bool> CountsAsync(WalEntry entry, CancellationToken ct) =>
        isolation == Isolation.All || await _outcomes.IsCommittedAsync(entry, ct) == true;

    private async ValueTask<bool> MayBeShownAsync(WalEntry entry, long confirmedLsn, CancellationToken ct) => await IsShownAsync(entry, ct)
        || (entry.Lsn > confirmedLsn && (IsTransactional(entry) || entry.Record.Type == WalRecordType.TxnBody)
            && await _outcomes.IsCommittedAsync(entry, ct) != false);

    private async ValueTask<bool> IsShownAsync(WalEntry entry, CancellationToken ct) => entry.Record.Type switch
    {
        WalRecordType.Message => true,
        WalRecordType.KafkaBatch => HasRecords(entry) && (entry.Record.TxnId == 0 || await CountsAsync(entry, ct)),
        WalRecordType.TxnBody => await CountsAsync(entry, ct),
        _ => false,
    };
}
