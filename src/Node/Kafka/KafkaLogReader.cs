using Baton.Core.Api;
using Baton.Core.Time;
using Baton.Core.Wal;
using Baton.Kafka.Records;
using Baton.Node.Messages;
using Baton.Storage.Wal;

namespace Baton.Node.Kafka;

/// <summary>
/// A log as Kafka's clients read it: record batches as their producers sent them, each with its place written into the bytes that its
/// checksum does not cover, and messages of the HTTP API in batches made for them. Whatever is no message they never see. An offset is the
/// LSN − 1.
/// </summary>
/// <param name="log">Its durable records.</param>
/// <param name="through">The last of them.</param>
/// <param name="isolation">Whether messages of transactions are shown that were not committed.</param>
internal sealed class KafkaLogReader(ReadLog log, long through, Isolation isolation)
{
    private const int FirstLookBack = 64;
    private const int Growth = 8;

    private readonly TransactionOutcomes _outcomes = new(log, through);

    /// <summary>When a record was appended, in Unix milliseconds.</summary>
    public static long TimeOf(WalEntry entry) => TimeTicks.ToInstant(entry.Record.TimeTick).ToUnixTimeMilliseconds();

    /// <summary>The highest time of its messages.</summary>
    public static long HighestTimeOf(WalEntry entry) =>
        entry.Record.Type == WalRecordType.KafkaBatch ? RecordBatch.First(entry.Record.Payload).MaxTimestamp : TimeOf(entry);

    /// <summary>
    /// Fills <paramref name="batches"/> from the record that holds <paramref name="fromLsn"/> on, up to <paramref name="endLsn"/>.
    /// </summary>
    /// <returns>The LSN to go on from.</returns>
    public async Task<long> ReadAsync(long fromLsn, long endLsn, FetchedBatches batches, CancellationToken ct)
    {
        await foreach (var entry in log(fromLsn, endLsn, ct))
        {
            _outcomes.Pass(entry.Record);
            if (!await IsShownAsync(entry, ct) || batches.TryAdd(entry))
            {
                fromLsn = entry.Lsn + 1;
            }

            if (batches.IsFull)
            {
                break;
            }
        }

        return fromLsn;
    }

    /// <summary>
    /// The last message at or below <paramref name="limit"/> that is shown, or the LSN before <paramref name="firstLsn"/>: looks back from
    /// the end, further each time.
    /// </summary>
    public async Task<long> LastShownAsync(long firstLsn, long limit, CancellationToken ct)
    {
        var last = firstLsn - 1;
        for (var (to, size) = (limit, (long)FirstLookBack); to >= firstLsn && last < firstLsn; size *= Growth)
        {
            var from = Math.Max(firstLsn, to - size + 1);
            await foreach (var entry in log(from, to, ct))
            {
                _outcomes.Pass(entry.Record);
                last = await IsShownAsync(entry, ct) ? entry.Lsn : last;
                from = Math.Min(from, entry.FirstLsn);
            }

            to = from - 1;
        }

        return last;
    }

    /// <summary>
    /// The first message with this time or a later one, from the record that holds <paramref name="fromLsn"/> on, and not before
    /// <paramref name="firstLsn"/>; null where there is none.
    /// </summary>
    public async Task<(long Lsn, long UnixMs)?> FirstAtAsync(long firstLsn, long fromLsn, long endLsn, long unixMs, CancellationToken ct)
    {
        await foreach (var entry in log(fromLsn, endLsn, ct))
        {
            _outcomes.Pass(entry.Record);
            if (await IsShownAsync(entry, ct) && FirstIn(entry, firstLsn, unixMs) is { } found)
            {
                return found;
            }
        }

        return null;
    }

    /// <summary>The first message with the highest time, from <paramref name="fromLsn"/> on; null where there is none.</summary>
    public async Task<(long Lsn, long UnixMs)?> LatestAsync(long fromLsn, long endLsn, CancellationToken ct)
    {
        WalEntry? latest = null;
        await foreach (var entry in log(fromLsn, endLsn, ct))
        {
            _outcomes.Pass(entry.Record);
            if (await IsShownAsync(entry, ct) && (latest is null || HighestTimeOf(entry) > HighestTimeOf(latest.Value)))
            {
                latest = entry;
            }
        }

        return latest is { } found ? FirstIn(found, fromLsn, HighestTimeOf(found)) : null;
    }

    private static (long Lsn, long UnixMs)? FirstIn(WalEntry entry, long firstLsn, long unixMs)
    {
        if (HighestTimeOf(entry) < unixMs)
        {
            return null;
        }

        // The last one stands for a batch that cannot be unpacked.
        var first = entry.Record.Type == WalRecordType.KafkaBatch
            ? KafkaMessages.Of(entry, firstLsn).FirstOrDefault(m => m.Kafka?.At.ToUnixTimeMilliseconds() >= unixMs)
            : null;
        return first is null ? (entry.Lsn, HighestTimeOf(entry)) : (first.Lsn, first.Kafka!.At.ToUnixTimeMilliseconds());
    }

    private async ValueTask<bool> IsShownAsync(WalEntry entry, CancellationToken ct) => entry.Record.Type switch
    {
        WalRecordType.Message or WalRecordType.KafkaBatch => true,
        WalRecordType.TxnBody => isolation == Isolation.All || await _outcomes.IsCommittedAsync(entry, ct),
        _ => false,
    };
}
