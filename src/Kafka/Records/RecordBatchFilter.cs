using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using Baton.Core.Log.Wal;
using Baton.Kafka.Wire;
using K4os.Compression.LZ4.Streams;
using Snappier;
using static Baton.Kafka.Records.RecordBatch;

namespace Baton.Kafka.Records;

/// <summary>
/// Removes records from a batch, as Kafka's compaction does. The batch keeps its offsets, producer, sequence and compression, and the
/// records that stay keep their bytes.
/// </summary>
public static class RecordBatchFilter
{
    private const int LengthAt = 8;
    private const int ChecksumAt = 17;
    private const int AttributesLowAt = 22;

    /// <summary>The batch with the records that <paramref name="keeps"/> accepts, which may be none; itself where that is all.</summary>
    /// <exception cref="KafkaFormatException">The records cannot be read, or are above <paramref name="maxUnpackedBytes"/>.</exception>
    public static RecordBatch Retain(this RecordBatch batch, Func<KafkaRecord, bool> keeps, int maxUnpackedBytes)
    {
        ArgumentNullException.ThrowIfNull(keeps);
        var unpacked = Unpacking.Unpack(batch.Compression, batch.Bytes[HeaderBytes..], maxUnpackedBytes);
        var (raw, kept) = (new WireReader(unpacked, KafkaError.InvalidRecord), new ArrayBufferWriter<byte>());
        var (count, maxTimestamp) = (0, long.MinValue);
        foreach (var record in RecordReader.Read(batch, unpacked, (batch.Bytes.Span[AttributesLowAt] & AppendTimeBit) != 0))
        {
            var start = unpacked.Length - raw.Left;
            raw.Take(raw.ZigZag());
            if (keeps(record))
            {
                kept.Write(unpacked.Span[start..^raw.Left]);
                (count, maxTimestamp) = (count + 1, Math.Max(maxTimestamp, record.Timestamp));
            }
        }

        if (count == batch.Count)
        {
            return batch;
        }

        byte[] bytes = [.. batch.Bytes.Span[..HeaderBytes], .. count == 0 ? [] : Pack(batch.Compression, kept.WrittenSpan)];
        bytes[AttributesLowAt] &= (byte)(count == 0 ? ~CompressionBits & 0xFF : 0xFF);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(LengthAt), bytes.Length - UncountedBytes);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(MaxTimestampAt), count == 0 ? batch.MaxTimestamp : maxTimestamp);
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(CountAt), count);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(ChecksumAt), Crc32C.Compute(bytes.AsSpan(ChecksummedFrom)));
        return RecordBatch.First(bytes);
    }

    /// <summary>A batch of no producer with <paramref name="records"/> at their offsets.</summary>
    internal static RecordBatch Build(KafkaRecord[] records, Compression compression, int attributes)
    {
        var plain = RecordBatchBuilder.Build(records, (short)(attributes | (int)compression));
        byte[] bytes = [.. plain.AsSpan(..HeaderBytes), .. Pack(compression, plain.AsSpan(HeaderBytes))];
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(LengthAt), bytes.Length - UncountedBytes);
        BinaryPrimitives.WriteUInt32BigEndian(bytes.AsSpan(ChecksumAt), Crc32C.Compute(bytes.AsSpan(ChecksummedFrom)));
        return RecordBatch.First(bytes);
    }

    private static ReadOnlySpan<byte> Pack(Compression compression, ReadOnlySpan<byte> records)
    {
        switch (compression)
        {
            case Compression.None:
                return records;
            case Compression.Snappy:
                return Snappy.CompressToArray(records);
            case Compression.Zstd:
                var frame = new byte[ZstandardEncoder.GetMaxCompressedLength(records.Length)];
                return ZstandardEncoder.TryCompress(records, frame, out var length)
                    ? frame.AsSpan(0, length)
                    : throw new InvalidOperationException($"Failed to compress {records.Length} bytes of records with zstd.");
            default:
                var packed = new MemoryStream();

                // Java's client reads only independent LZ4 blocks.
                using (Stream stream = compression == Compression.Gzip
                    ? new GZipStream(packed, CompressionLevel.Optimal)
                    : LZ4Stream.Encode(packed, new LZ4EncoderSettings { ChainBlocks = false }))
                {
                    stream.Write(records);
                }

                return packed.ToArray();
        }
    }
}
