using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>A batch that an idempotent producer has sent to partition 0 of a topic. It has two messages.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Name">What the values of its messages begin with.</param>
/// <param name="ProducerId">Its producer.</param>
/// <param name="Sequence">Its first sequence.</param>
/// <param name="Bytes">The batch as it was sent.</param>
/// <param name="Offset">The offset at which it was acknowledged.</param>
internal sealed record SentBatch(string Topic, string Name, long ProducerId, int Sequence, byte[] Bytes, long Offset)
{
    private const int Count = 2;

    private string Partition => $"{Topic}-0";

    /// <summary>Sends another batch of this producer.</summary>
    public async Task<SentBatch> SendAsync(RegionClient region, string name, int sequence)
    {
        var bytes = BatchOf(region, name, sequence);
        return new(Topic, name, ProducerId, sequence, bytes, await region.ProduceAsync(Partition, bytes));
    }

    /// <summary>Checks that the partition remembers this batch, and takes the next one, which is returned.</summary>
    public async Task<SentBatch> AssertContinuesAsync(RegionClient region)
    {
        // The leader compares with the stored digest, or with its log if a version before 0.6.0 wrote the batch.
        var other = await region.TryProduceAsync(Partition, BatchOf(region, "other records", Sequence));
        Assert.Equal(KafkaError.OutOfOrderSequenceNumber, other.Error);

        await AssertRepeatedAsync(region);
        var next = await SendAsync(region, $"new, after {Name}", Sequence + Count);
        await next.AssertRepeatedAsync(region);
        return next;
    }

    /// <summary>The same bytes get the same offset, and the partition has the messages once.</summary>
    public async Task AssertRepeatedAsync(RegionClient region)
    {
        Assert.Equal((Name, Offset), (Name, await region.ProduceAsync(Partition, Bytes)));
        await AssertStoredOnceAsync(region);
    }

    public async Task AssertStoredOnceAsync(RegionClient region)
    {
        var values = ValuesOf(Name);
        var stored = (await region.ConsumeAsync(Partition)).Where(record => values.Contains(record.Value, StringComparer.Ordinal));
        Assert.Equal(values.Select((value, index) => (Offset + index, (string?)value)), stored.Select(r => (r.Offset, r.Value)));
    }

    private static string[] ValuesOf(string name) => [.. Enumerable.Range(1, Count).Select(number => $"{name} {number}")];

    private byte[] BatchOf(RegionClient region, string name, int sequence) =>
        region.BatchOf(new ProducerId(ProducerId, 0), sequence, ValuesOf(name));
}
