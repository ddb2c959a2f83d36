using Baton.DevHost.Clusters;
using Baton.ReleasedData;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Checks that a partition remembers an idempotent producer that wrote to a released version.</summary>
internal static class ProducerAssert
{
    public static async Task<SentBatch> ContinuesAsync(LocalCluster cluster, SentBatch last)
    {
        // The leader compares with the stored digest, or with its log if a version before 0.6.0 wrote the batch.
        var other = await Assert.ThrowsAsync<InvalidOperationException>(
            () => SentBatch.SendAsync(cluster, last.Topic, "other records", last.ProducerId, last.Sequence));
        Assert.Contains(nameof(Baton.Kafka.KafkaError.OutOfOrderSequenceNumber), other.Message, StringComparison.Ordinal);

        Assert.Equal((last.Name, last.Offset), (last.Name, await last.SendAgainAsync(cluster)));
        var next = await last.SendNextAsync(cluster, $"new, after {last.Name}");
        Assert.Equal(next.Offset, await next.SendAgainAsync(cluster));

        await StoredOnceAsync(cluster, last, next);
        return next;
    }

    public static async Task StoredOnceAsync(LocalCluster cluster, params SentBatch[] batches)
    {
        var read = await KafkaPair.ReadAsync(cluster, new(batches[0].Topic, 0));
        foreach (var batch in batches)
        {
            Assert.Equal(
                batch.Values().Select((value, index) => (batch.Offset + index, (string?)value)),
                read.Where(record => batch.Values().Contains(record.Value, StringComparer.Ordinal)).Select(r => (r.Offset, r.Value)));
        }
    }
}
