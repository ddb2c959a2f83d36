using System.Text;
using System.Text.Unicode;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Kafka;
using Baton.Kafka.Records;
using Baton.Storage.Wal;

namespace Baton.Node.Log.Readers;

/// <summary>Messages of Kafka's clients as those of the HTTP API read them.</summary>
internal static class KafkaMessages
{
    /// <summary>
    /// The messages of a record batch from an LSN on, each with an LSN and a time tick of its own; the batch itself where it cannot be
    /// unpacked. Each is made when it is asked for: a reader may take a batch in many pages.
    /// </summary>
    public static IEnumerable<ReadMessage> Of(WalEntry entry, long fromLsn = 0)
    {
        var record = entry.Record;
        var (lsn, tick) = (entry.FirstLsn, record.TimeTick - record.Positions + 1);
        var source = record.Source is { } last
            ? last with { Lsn = last.Lsn - record.Positions + 1, TimeTick = last.TimeTick - record.Positions + 1 }
            : null;
        try
        {
            var batch = RecordBatch.First(record.Payload);
            var records = batch.Records(RecordBatch.MaxUnpackedBytes).ToArray();
            return batch.LastOffsetDelta + 1 == record.Positions
                ? records.Where(r => lsn + r.Offset - batch.BaseOffset >= fromLsn)
                    .Select(r => Of(r, (int)(r.Offset - batch.BaseOffset), lsn, tick, source, record.TxnId))
                : [Whole(entry)];
        }
        catch (KafkaFormatException)
        {
            return [Whole(entry)];
        }
    }

    /// <summary>The text that <paramref name="key"/> is; null where it is none.</summary>
    public static string? TextOf(ReadOnlyMemory<byte>? key) =>
        key is { } bytes && Utf8.IsValid(bytes.Span) ? Encoding.UTF8.GetString(bytes.Span) : null;

    private static ReadMessage Of(KafkaRecord r, int index, long firstLsn, long firstTick, SourcePosition? source, long txnId)
    {
        var key = TextOf(r.Key);
        return new ReadMessage(
            firstLsn + index,
            firstTick + index,
            WalRecordType.Message,
            null,
            key,
            r.Value.GetValueOrDefault().ToArray(),
            txnId == 0 ? null : txnId,
            Source: source is null ? null : source with { Lsn = source.Lsn + index, TimeTick = source.TimeTick + index })
        {
            Kafka = new KafkaProperties(
                TimeOf(r.Timestamp),
                r.Value is null ? true : null,
                key is null && r.Key is { } bytes ? bytes.ToArray() : null,
                r.Headers.Count == 0 ? null : [.. r.Headers.Select(h => new KafkaHeader(h.Key, h.Value?.ToArray()))]),
        };
    }

    private static ReadMessage Whole(WalEntry entry) =>
        new(entry.Lsn, entry.Record.TimeTick, entry.Record.Type, null, null, entry.Record.Payload.ToArray(), Source: entry.Record.Source)
        {
            Positions = (int)entry.Record.Positions,
        };

    /// <summary>The nearest time that can be shown: a producer may send any number.</summary>
    public static DateTimeOffset TimeOf(long unixMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(unixMs, 0, 253_402_300_799_999));
}
