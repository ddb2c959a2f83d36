using System.Buffers.Binary;
using Baton.Core.Log.Wal;

namespace Baton.Kafka.Tests.Records;

/// <summary>Batches that say something wrong, and say it with the right checksum.</summary>
internal static class BatchBytes
{
    public static void SumAgain(Span<byte> batch) => BinaryPrimitives.WriteUInt32BigEndian(batch[17..], Crc32C.Compute(batch[21..]));
}
