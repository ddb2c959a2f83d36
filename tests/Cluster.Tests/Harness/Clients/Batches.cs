using System.Buffers.Binary;
using System.IO.Compression;
using System.Runtime.InteropServices;
using System.Text;
using Baton.Core.Log.Wal;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using K4os.Compression.LZ4.Streams;
using Snappier;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>A message at its offset. Its value identifies it, or the message that it repeats.</summary>
internal readonly record struct Message(long Offset, string Key, string Value)
{
    /// <summary>A header. A message that has it also has a <see cref="Timestamp"/> of its own, and may be a tombstone.</summary>
    public string? Id { get; init; }

    public long? Timestamp { get; init; }

    /// <summary>Its record has no value, and <see cref="Value"/> is its <see cref="Id"/>.</summary>
    public bool IsTombstone { get; init; }
}

/// <summary>A producer's id and epoch.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ProducerId(long Id, short Epoch);

/// <summary>Record batches as clients write and read them.</summary>
internal static class Batches
{
    private const int LengthAt = 8, ChecksumAt = 17, AttributesAt = 21, ProducerAt = 43, EpochAt = 51, SequenceAt = 53, RecordsAt = 61;
    private const short Transactional = 0x10;
    private const string IdHeader = "id";

    public static byte[] Write(IEnumerable<Message> messages, DateTimeOffset now, ProducerId? producer, int sequence, bool isTransactional)
    {
        var records = messages.Select((message, index) => new KafkaRecord(
            index,
            message.Timestamp ?? now.ToUnixTimeMilliseconds(),
            Encoding.UTF8.GetBytes(message.Key),
            message.IsTombstone ? default(ReadOnlyMemory<byte>?) : Encoding.UTF8.GetBytes(message.Value),
            message.Id is null ? [] : [new(IdHeader, Encoding.UTF8.GetBytes(message.Id))]));
        return Write([.. records], producer, sequence, isTransactional);
    }

    public static byte[] Write(IReadOnlyList<KafkaRecord> records, ProducerId? producer, int sequence, bool isTransactional)
    {
        var batch = RecordBatch.Of(records);
        if (producer is var (id, epoch))
        {
            BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(AttributesAt), isTransactional ? Transactional : (short)0);
            BinaryPrimitives.WriteInt64BigEndian(batch.AsSpan(ProducerAt), id);
            BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(EpochAt), epoch);
            BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(SequenceAt), sequence);
            BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(ChecksumAt), Crc32C.Compute(batch.AsSpan(AttributesAt)));
        }

        return batch;
    }

    public static byte[] Compress(byte[] batch, Compression codec = Compression.Gzip)
    {
        byte[] compressed = [.. batch.AsSpan(0, RecordsAt), .. Pack(batch.AsSpan(RecordsAt), codec)];
        compressed[AttributesAt + 1] |= (byte)codec;
        BinaryPrimitives.WriteInt32BigEndian(compressed.AsSpan(LengthAt), compressed.Length - LengthAt - sizeof(int));
        BinaryPrimitives.WriteUInt32BigEndian(compressed.AsSpan(ChecksumAt), Crc32C.Compute(compressed.AsSpan(AttributesAt)));
        return compressed;
    }

    /// <summary>The committed messages from <paramref name="position"/> on, which moves behind the last batch.</summary>
    public static List<Message> ReadCommitted(FetchedPartition fetched, ref long position)
    {
        var aborts = new Queue<AbortedTransaction>((fetched.AbortedTransactions ?? []).OrderBy(abort => abort.FirstOffset));
        var aborted = new HashSet<long>();
        var messages = new List<Message>();
        for (var rest = fetched.Records; !rest.IsEmpty;)
        {
            var batch = RecordBatch.First(rest);
            var (from, last) = (position, batch.BaseOffset + batch.LastOffsetDelta);
            while (aborts.TryPeek(out var abort) && abort.FirstOffset <= last)
            {
                aborted.Add(aborts.Dequeue().ProducerId);
            }

            var records = batch.Records(RecordBatch.MaxUnpackedBytes);
            if (batch.IsControl && records.Any(IsAbortMarker))
            {
                aborted.Remove(batch.ProducerId);
            }
            else if (!batch.IsControl && !(batch.IsTransactional && aborted.Contains(batch.ProducerId)))
            {
                messages.AddRange(records.Where(r => r.Offset >= from).Select(MessageOf));
            }

            position = Math.Max(position, last + 1);
            rest = rest[batch.Bytes.Length..];
        }

        return messages;
    }

    public static Message MessageOf(KafkaRecord record) => record.Headers is [{ Key: IdHeader, Value: var id }]
        ? new(record.Offset, Text(record.Key), Text(record.Value ?? id))
        {
            Id = Text(id),
            Timestamp = record.Timestamp,
            IsTombstone = record.Value is null,
        }
        : new(record.Offset, Text(record.Key), Text(record.Value));

    private static byte[] Pack(ReadOnlySpan<byte> records, Compression codec)
    {
        if (codec is Compression.None or Compression.Snappy)
        {
            return codec == Compression.None ? records.ToArray() : Snappy.CompressToArray(records);
        }

        using var packed = new MemoryStream();
        using (Stream encoder = codec switch
        {
            Compression.Gzip => new GZipStream(packed, CompressionLevel.Fastest),
            Compression.Zstd => new ZstandardStream(packed, CompressionLevel.Fastest),
            _ => LZ4Stream.Encode(packed, new LZ4EncoderSettings { ChainBlocks = false }),
        })
        {
            encoder.Write(records);
        }

        return packed.ToArray();
    }

    private static bool IsAbortMarker(KafkaRecord record) => BinaryPrimitives.ReadInt16BigEndian(record.Key!.Value.Span[2..]) == 0;

    private static string Text(ReadOnlyMemory<byte>? bytes) => Encoding.UTF8.GetString(bytes.GetValueOrDefault().Span);
}
