using System.Buffers;
using System.Buffers.Binary;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;

namespace Baton.Node.Log.Channels.Opening;

/// <summary>
/// A batch without its messages' keys and payloads, which no state depends on: docs/design/formats.md, "Incremental checkpoint".
/// </summary>
internal static class RecordOutlines
{
    private const int FactsBytes = (2 * sizeof(int)) + sizeof(long);

    /// <summary>The outline of a batch that this node has encoded.</summary>
    public static byte[] Encode(ReadOnlyMemory<byte> batch)
    {
        var (outline, facts) = (new ArrayBufferWriter<byte>(), new byte[FactsBytes]);
        outline.Write(batch.Span[..WalBatchCodec.HeaderSizeBytes]);
        foreach (var (lsn, record) in WalBatchCodec.RecordsFrom(batch, 0))
        {
            var range = ChannelTimeIndex.RangeOf(lsn, record);
            BinaryPrimitives.WriteInt32LittleEndian(facts, record.Payload.Length);
            BinaryPrimitives.WriteInt32LittleEndian(facts.AsSpan(4), (int)range.Bytes);
            BinaryPrimitives.WriteInt64LittleEndian(facts.AsSpan(8), range.MaxTimestamp);
            WalBatchCodec.AppendRecord(outline, HasMessages(record) ? record with { Key = null, Payload = facts } : record);
        }

        var bytes = outline.WrittenSpan.ToArray();
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(sizeof(uint)), WalBatchExtent.LastRecordCrcOfOwn(batch.Span));
        return bytes;
    }

    /// <summary>The <see cref="WalRecordChecksum"/> of the batch's last record, which stands in place of the batch's CRC.</summary>
    public static uint LastChecksum(ReadOnlySpan<byte> outline) => BinaryPrimitives.ReadUInt32LittleEndian(outline[sizeof(uint)..]);

    /// <summary>The records from <paramref name="fromLsn"/>, each with the payload size and the time range of its original.</summary>
    public static IEnumerable<(WalRecord Record, int PayloadBytes, TimeRange Range)> Decode(ReadOnlyMemory<byte> outline, long fromLsn) =>
        WalBatchCodec.RecordsFrom(outline, fromLsn).Select(static entry =>
        {
            var (lsn, record) = entry;
            var facts = record.Payload.Span;
            if (!HasMessages(record))
            {
                return (record, facts.Length, ChannelTimeIndex.RangeOf(lsn, record));
            }

            var (bytes, appendMs) = (BinaryPrimitives.ReadInt32LittleEndian(facts[4..]), MessageTimes.AppendMs(record));
            var maxTimestamp = BinaryPrimitives.ReadInt64LittleEndian(facts[8..]);
            var range = new TimeRange(lsn - record.Positions + 1, lsn, bytes, appendMs, appendMs, maxTimestamp);
            return (record, BinaryPrimitives.ReadInt32LittleEndian(facts), range);
        });

    private static bool HasMessages(WalRecord record) =>
        record.Type is WalRecordType.Message or WalRecordType.TxnBody or WalRecordType.KafkaBatch;
}
