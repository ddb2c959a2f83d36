using Baton.Kafka.Records;
using Baton.Kafka.Tests.Golden;

namespace Baton.Kafka.Tests.Records;

public sealed class DamagedBatchProperties
{
    private const int MaxUnpacked = 64 * 1024;

    /// <summary>
    /// What reading one batch may allocate: its records, the buffers of the library that unpacks, and an object a record.
    /// </summary>
    private const long MaxAllocated = 24L * 1024 * 1024;

    /// <summary>Behind it is what the checksum covers.</summary>
    private const int ChecksumEnd = 21;

    [Fact]
    public void A_damaged_batch_is_refused_or_read_within_bounds()
    {
        var golden = GoldenBytes.Read(GoldenBytes.BatchFiles).Select(b => b.Bytes).ToArray();
        DamagedBytes.AreReadOrRefused(golden, Sampled.Count(4_000, 1_000_000), MaxAllocated, bytes =>
        {
            if (bytes.Length > ChecksumEnd)
            {
                BatchBytes.SumAgain(bytes);
            }

            _ = RecordBatch.FromProducer(bytes).Records(MaxUnpacked).Count();
            return true;
        });
    }
}
