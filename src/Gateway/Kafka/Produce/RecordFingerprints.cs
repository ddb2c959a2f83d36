using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka;
using Baton.Kafka.Records;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>Recognises the records of a retry. Without idempotence nothing else does, and librdkafka puts them into new batches.</summary>
internal static class RecordFingerprints
{
    /// <summary>The first <paramref name="maxCount"/> records; none if the batch is invalid.</summary>
    public static KafkaRecord[] RecordsOf(QueuedBatch batch, int maxCount = int.MaxValue)
    {
        try
        {
            return [.. batch.Records.Records(RecordBatch.MaxUnpackedBytes).Take(maxCount)];
        }
        catch (KafkaFormatException)
        {
            return [];
        }
    }

    /// <summary>The fingerprint of the batch's first record; null if the batch is invalid.</summary>
    public static long? OfFirst(QueuedBatch batch) => Of(RecordsOf(batch, maxCount: 1), batch.Library) is [var first] ? first : null;

    /// <summary>One for each record. It leaves out the timestamp for a client that may be kafkajs, which stamps each retry anew.</summary>
    public static long[] Of(KafkaRecord[] records, ClientLibrary library)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var fingerprints = new long[records.Length];
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        for (var i = 0; i < records.Length; i++)
        {
            Append(hash, library == ClientLibrary.Unnamed ? 0 : records[i].Timestamp);
            Append(hash, records[i].Key);
            Append(hash, records[i].Value);
            foreach (var (key, value) in records[i].Headers)
            {
                Append(hash, Encoding.UTF8.GetBytes(key));
                Append(hash, value);
            }

            hash.GetHashAndReset(digest);
            fingerprints[i] = BinaryPrimitives.ReadInt64LittleEndian(digest);
        }

        return fingerprints;
    }

    private static void Append(IncrementalHash hash, long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        hash.AppendData(bytes);
    }

    private static void Append(IncrementalHash hash, ReadOnlyMemory<byte>? bytes)
    {
        Append(hash, bytes?.Length ?? -1);
        hash.AppendData(bytes.GetValueOrDefault().Span);
    }
}
