using System.Buffers.Binary;
using System.IO.Compression;
using System.Text;
using Baton.Core.Log.Wal;
using Baton.Kafka.Records;

namespace Baton.Node.Tests.Log.Retention;

/// <summary>A message as a Kafka consumer gets it. A null value is a tombstone.</summary>
internal sealed record Message(string? Key, string? Value, long Timestamp = 1_000, long Offset = 0);

/// <summary>Record batches as producers send them.</summary>
internal static class TestBatches
{
    public static byte[] Of(
        IEnumerable<Message> messages, bool gzip = false, long producerId = -1, int sequence = -1, bool isTransactional = false)
    {
        var batch = RecordBatch.Of([.. messages.Select((m, i) => new KafkaRecord(i, m.Timestamp, Bytes(m.Key), Bytes(m.Value), []))]);
        if (gzip)
        {
            var packed = new MemoryStream();
            using (var stream = new GZipStream(packed, CompressionLevel.Fastest))
            {
                stream.Write(batch.AsSpan(RecordBatch.HeaderBytes));
            }

            batch = [.. batch.AsSpan(0, RecordBatch.HeaderBytes), .. packed.ToArray()];
            batch[22] = (byte)Compression.Gzip;
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), batch.Length - 12);
        }

        batch[22] |= isTransactional ? (byte)0x10 : (byte)0;
        BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(43), producerId);
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(51), (short)(producerId < 0 ? -1 : 0));
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(53), sequence);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Compute(batch.AsSpan(21)));
        return batch;
    }

    /// <summary>The messages of fetched batches, each of which must have some and a right checksum.</summary>
    public static List<Message> Read(ReadOnlyMemory<byte> batches)
    {
        var messages = new List<Message>();
        while (!batches.IsEmpty)
        {
            var batch = RecordBatch.First(batches);
            Assert.NotEqual(0, batch.Count);
            Assert.Equal(Crc32C.Compute(batch.Bytes.Span[21..]), BinaryPrimitives.ReadUInt32BigEndian(batch.Bytes.Span[17..]));
            messages.AddRange(batch.Records(1 << 24).Select(r => new Message(Text(r.Key), Text(r.Value), r.Timestamp, r.Offset)));
            batches = batches[batch.Bytes.Length..];
        }

        return messages;
    }

    private static ReadOnlyMemory<byte>? Bytes(string? text) =>
        text is null ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(text);

    private static string? Text(ReadOnlyMemory<byte>? bytes) => bytes is { } some ? Encoding.UTF8.GetString(some.Span) : null;
}
