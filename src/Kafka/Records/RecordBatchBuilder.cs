using System.Buffers.Binary;
using System.Text;
using Baton.Core.Log.Wal;
using Baton.Kafka.Wire;

namespace Baton.Kafka.Records;

/// <summary>Makes a batch of records that did not come in one.</summary>
internal static class RecordBatchBuilder
{
    /// <summary>See <see cref="RecordBatch.Of"/>.</summary>
    public static byte[] Build(IReadOnlyList<KafkaRecord> records, short attributes = 0)
    {
        ArgumentOutOfRangeException.ThrowIfZero(records.Count, nameof(records));
        var (first, last) = (records[0], records[^1]);
        var length = RecordBatch.HeaderBytes;
        var latest = long.MinValue;
        foreach (var record in records)
        {
            var bytes = LengthOf(record, first);
            length = checked(length + WireWriter.ZigZagLength(bytes) + bytes);
            latest = Math.Max(latest, record.Timestamp);
        }

        var batch = new byte[length];
        var wire = new WireWriter(batch);
        wire.Int64(first.Offset);
        wire.Int32(length - RecordBatch.UncountedBytes);
        wire.Int32(0);
        wire.Byte(RecordBatch.Magic);
        wire.Int32(0);
        wire.Int16(attributes);
        wire.Int32(checked((int)(last.Offset - first.Offset)));
        wire.Int64(first.Timestamp);
        wire.Int64(latest);
        wire.Int64(-1);
        wire.Int16(-1);
        wire.Int32(-1);
        wire.Int32(records.Count);
        foreach (var record in records)
        {
            Write(wire, record, first);
        }

        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(RecordBatch.ChecksummedFrom)));
        return batch;
    }

    private static void Write(WireWriter wire, in KafkaRecord record, in KafkaRecord first)
    {
        wire.ZigZag(LengthOf(record, first));
        wire.Byte(0);
        wire.ZigZag(record.Timestamp - first.Timestamp);
        wire.ZigZag(record.Offset - first.Offset);
        Write(wire, record.Key);
        Write(wire, record.Value);
        wire.ZigZag(record.Headers.Count);
        foreach (var (key, value) in record.Headers)
        {
            Write(wire, Encoding.UTF8.GetBytes(key));
            Write(wire, value);
        }
    }

    private static void Write(WireWriter wire, ReadOnlyMemory<byte>? bytes)
    {
        wire.ZigZag(bytes?.Length ?? -1);
        wire.Bytes(bytes.GetValueOrDefault().Span);
    }

    private static int LengthOf(in KafkaRecord record, in KafkaRecord first)
    {
        var length = 1L
            + WireWriter.ZigZagLength(record.Timestamp - first.Timestamp)
            + WireWriter.ZigZagLength(record.Offset - first.Offset)
            + LengthOf(record.Key?.Length)
            + LengthOf(record.Value?.Length)
            + WireWriter.ZigZagLength(record.Headers.Count);
        foreach (var (key, value) in record.Headers)
        {
            length += LengthOf(Encoding.UTF8.GetByteCount(key)) + LengthOf(value?.Length);
        }

        return checked((int)length);
    }

    private static long LengthOf(int? bytes) => WireWriter.ZigZagLength(bytes ?? -1) + (bytes ?? 0L);
}
