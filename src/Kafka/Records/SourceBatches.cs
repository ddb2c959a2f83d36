using System.Buffers.Binary;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Import;
using Baton.Core.Log.Wal;
using static Baton.Kafka.Records.RecordBatch;

namespace Baton.Kafka.Records;

/// <summary>
/// Turns the batches that a broker has served into those that an import stores. Unlike a producer's, they may be sparse, empty, control
/// batches, or begin before the offset that was asked for. Their records keep their bytes, unless a batch must be cut.
/// </summary>
public static class SourceBatches
{
    private const int ChecksumAt = 17;
    private const int AttributesLowAt = 22;
    private const int LastOffsetDeltaAt = 23;
    private const int ProducerAt = 43;

    /// <summary>Checks whole batches, and returns those that have messages. It rewrites their headers in place.</summary>
    /// <param name="bytes">The batches, one after another.</param>
    /// <param name="endOffset">All their messages must be below it.</param>
    /// <exception cref="KafkaFormatException">One cannot be stored. The message says which.</exception>
    public static IReadOnlyList<ImportedBatch> Parse(Memory<byte> bytes, long endOffset)
    {
        var (batches, next) = (new List<ImportedBatch>(), 0L);
        while (!bytes.IsEmpty)
        {
            try
            {
                var batch = First(bytes);
                if (ToStored(batch, bytes.Span[..batch.Bytes.Length], next, endOffset) is { } stored)
                {
                    batches.Add(stored);
                    next = stored.LastOffset + 1;
                }

                bytes = bytes[batch.Bytes.Length..];
            }
            catch (KafkaFormatException e) when (bytes.Length >= sizeof(long))
            {
                throw new KafkaFormatException(e.Error, $"at offset {BinaryPrimitives.ReadInt64BigEndian(bytes.Span)}, {e.Message}");
            }
        }

        return batches;
    }

    /// <summary>The batches without the messages below <paramref name="offset"/>. None of them begins before it.</summary>
    /// <exception cref="KafkaFormatException">The batch that must be cut cannot be decompressed.</exception>
    public static IReadOnlyList<ImportedBatch> From(IReadOnlyList<ImportedBatch> batches, long offset) =>
        [.. batches.Where(batch => batch.LastOffset >= offset).Select(batch => batch.FirstOffset < offset ? Cut(batch, offset) : batch)];

    private static ImportedBatch? ToStored(RecordBatch batch, Span<byte> bytes, long lowestOffset, long endOffset)
    {
        if (BinaryPrimitives.ReadUInt32BigEndian(bytes[ChecksumAt..]) != Crc32C.Compute(bytes[ChecksummedFrom..]))
        {
            throw Corrupt("its CRC does not match");
        }

        if (batch.IsControl || batch.Count == 0)
        {
            return null;
        }

        if (bytes.Length > ChannelLimits.LargestKafkaBatchBytes)
        {
            throw TooLarge($"has {bytes.Length} bytes, and Baton takes at most {ChannelLimits.LargestKafkaBatchBytes}");
        }

        var lastDelta = LastRecordDelta(batch);
        if (lastDelta >= WalRecord.MaxPositions)
        {
            throw TooLarge($"spans {lastDelta + 1L} offsets, and Baton takes at most {WalRecord.MaxPositions}");
        }

        if (batch.BaseOffset < lowestOffset || batch.BaseOffset >= endOffset - lastDelta)
        {
            throw Invalid($"its records must be at offset {lowestOffset} or above, and below {endOffset}");
        }

        if (batch.IsTransactional || batch.ProducerId != -1 || lastDelta != batch.LastOffsetDelta)
        {
            // -1 for the producer's id, epoch and sequence. A consumer would otherwise wait for a marker, or drop the batch as aborted.
            bytes[ProducerAt..CountAt].Fill(0xFF);
            bytes[AttributesLowAt] &= ~TransactionalBit & 0xFF;
            BinaryPrimitives.WriteInt32BigEndian(bytes[LastOffsetDeltaAt..], lastDelta);
            BinaryPrimitives.WriteUInt32BigEndian(bytes[ChecksumAt..], Crc32C.Compute(bytes[ChecksummedFrom..]));
        }

        return new ImportedBatch(batch.BaseOffset, batch.BaseOffset + lastDelta, batch.Bytes);
    }

    private static int LastRecordDelta(RecordBatch batch)
    {
        if (batch.Count < 0 || batch.Count - 1 > batch.LastOffsetDelta || batch.Compression > Compression.Zstd)
        {
            throw Invalid($"it has {batch.Count} records, last offset delta {batch.LastOffsetDelta} and codec {(int)batch.Compression}");
        }

        using var buffer = new UnpackBuffer();
        try
        {
            var records = Unpacking.Unpack(batch.Compression, batch.Bytes[HeaderBytes..], MaxUnpackedBytes, buffer);
            return RecordCheck.LastDelta(batch, records.Span) ?? throw Invalid($"it does not contain {batch.Count} records in order");
        }
        catch (KafkaFormatException e) when (e.Error == KafkaError.MessageTooLarge)
        {
            // As a producer's batch of that size, it is stored unchecked.
            return batch.LastOffsetDelta;
        }
    }

    private static ImportedBatch Cut(ImportedBatch stored, long offset)
    {
        var batch = First(stored.Bytes);
        KafkaRecord[] records = [.. batch.Records(MaxUnpackedBytes).Where(record => record.Offset >= offset)];
        var rest = RecordBatchFilter.Build(records, batch.Compression, batch.Bytes.Span[AttributesLowAt] & AppendTimeBit);
        return new ImportedBatch(rest.BaseOffset, stored.LastOffset, rest.Bytes);
    }

    private static KafkaFormatException TooLarge(string what) => new(KafkaError.MessageTooLarge, $"the batch {what}");
}
