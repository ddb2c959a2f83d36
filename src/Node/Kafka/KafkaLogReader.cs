using System.Text;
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
    /// <summary>Messages of the HTTP API that are put into one batch.</summary>
    private const int MaxRun = 1_000;
    private const int FirstLookBack = 64;
    private const int Growth = 8;

    private readonly TransactionOutcomes _outcomes = new(log, through);

    /// <summary>
    /// Batches from the one that holds <paramref name="fromLsn"/> on, up to <paramref name="endLsn"/>: the first whole, however large, and
    /// as many more as <paramref name="maxBytes"/> has room for.
    /// </summary>
    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> ReadAsync(long fromLsn, long endLsn, int maxBytes, CancellationToken ct)
    {
        var answer = new Pieces(maxBytes);
        var run = new List<KafkaRecord>();
        var runBytes = 0;
        await foreach (var entry in log(fromLsn, endLsn, ct))
        {
            _outcomes.Pass(entry.Record);
            if (!await IsShownAsync(entry, ct))
            {
                continue;
            }

            if (entry.Record.Type != WalRecordType.KafkaBatch)
            {
                run.Add(Message(entry));
                runBytes += entry.Record.Payload.Length;
                if (run.Count < MaxRun && answer.HasRoomFor(runBytes))
                {
                    continue;
                }
            }

            if (run.Count > 0 && !answer.TryAdd(RecordBatch.Of(run)))
            {
                return answer.All;
            }

            run.Clear();
            runBytes = 0;
            if (entry.Record.Type == WalRecordType.KafkaBatch && !answer.TryAddPlaced(entry))
            {
                return answer.All;
            }

            if (!answer.HasRoomFor(1))
            {
                return answer.All;
            }
        }

        if (run.Count > 0)
        {
            answer.TryAdd(RecordBatch.Of(run));
        }

        return answer.All;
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
            if (!await IsShownAsync(entry, ct))
            {
                continue;
            }

            if (entry.Record.Type != WalRecordType.KafkaBatch)
            {
                if (TimeOf(entry) >= unixMs)
                {
                    return (entry.Lsn, TimeOf(entry));
                }
            }
            else if (RecordBatch.First(entry.Record.Payload) is { } batch && batch.MaxTimestamp >= unixMs)
            {
                var first = KafkaMessages.Of(entry, firstLsn).FirstOrDefault(m => m.Kafka?.At.ToUnixTimeMilliseconds() >= unixMs);
                return first is null ? (entry.Lsn, batch.MaxTimestamp) : (first.Lsn, first.Kafka!.At.ToUnixTimeMilliseconds());
            }
        }

        return null;
    }

    private async ValueTask<bool> IsShownAsync(WalEntry entry, CancellationToken ct) => entry.Record.Type switch
    {
        WalRecordType.Message or WalRecordType.KafkaBatch => true,
        WalRecordType.TxnBody => isolation == Isolation.All || await _outcomes.IsCommittedAsync(entry, ct),
        _ => false,
    };

    private static long TimeOf(WalEntry entry) => TimeTicks.ToInstant(entry.Record.TimeTick).ToUnixTimeMilliseconds();

    private static KafkaRecord Message(WalEntry entry) => new(
        entry.Lsn - 1,
        TimeOf(entry),
        entry.Record.Key is { } key ? Encoding.UTF8.GetBytes(key) : (ReadOnlyMemory<byte>?)null,
        entry.Record.Payload,
        []);

    /// <summary>Batches collected under the bound of one answer.</summary>
    private sealed class Pieces(int maxBytes)
    {
        /// <summary>Bytes in front of the checksum's.</summary>
        private const int PlacedBytes = 16;

        private readonly List<ReadOnlyMemory<byte>> _pieces = [];
        private long _bytes;

        public IReadOnlyList<ReadOnlyMemory<byte>> All => _pieces;

        public bool HasRoomFor(int bytes) => _bytes + bytes <= maxBytes;

        public bool TryAdd(ReadOnlyMemory<byte> batch)
        {
            if (!TryTake(batch.Length))
            {
                return false;
            }

            _pieces.Add(batch);
            return true;
        }

        /// <summary>Adds a stored batch, whose bytes may be read by others: its place goes into a copy of its first few.</summary>
        public bool TryAddPlaced(WalEntry entry)
        {
            var batch = entry.Record.Payload;
            if (!TryTake(batch.Length))
            {
                return false;
            }

            var head = batch[..PlacedBytes].ToArray();
            RecordBatch.Place(head, entry.FirstLsn - 1);
            _pieces.Add(head);
            _pieces.Add(batch[PlacedBytes..]);
            return true;
        }

        // One batch alone always fits: a reader must get on.
        private bool TryTake(int bytes)
        {
            var fits = _bytes == 0 || HasRoomFor(bytes);
            _bytes += fits ? bytes : 0;
            return fits;
        }
    }
}
