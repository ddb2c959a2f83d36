using System.Globalization;
using System.Runtime.InteropServices;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Throughput;

/// <summary>The acknowledged messages that a promotion has lost.</summary>
/// <param name="Messages">How many.</param>
/// <param name="Window">From the oldest one's acknowledgement to the loss of the primary.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct PromotionLoss(long Messages, TimeSpan Window);

/// <summary>
/// Reads every message of a <see cref="BulkLoad"/> from the promoted region <c>b</c>, and compares it with what its producer was told.
/// <code>
/// the keys of a partition, in order   are at b
/// mirrored                            at the offsets that a gave them
/// lost                                missing. Only a has acknowledged them
/// written after the promotion         at consecutive offsets, beyond all that a may have given out
/// </code>
/// </summary>
internal sealed class PromotionAudit(TestCluster cluster, BulkLoad load, TimeSpan lostAt)
{
    /// <param name="isLossless">No message that was acknowledged or read may be missing.</param>
    public async Task<PromotionLoss> RunAsync(bool isLossless)
    {
        var admin = NewClient("auditor");
        var topic = await admin.RetryAsync(() => admin.TopicAsync(BulkLoad.Topic));
        Assert.Equal(load.Batches.Length, topic.Partitions.Count);
        var losses = new List<PromotionLoss>();
        await Task.WhenAll(Partition.Of(topic).Chunk(6).Select(AuditAsync));
        return new PromotionLoss(losses.Sum(loss => loss.Messages), losses.Max(loss => loss.Window));

        async Task AuditAsync(Partition[] partitions)
        {
            var client = NewClient($"auditor{partitions[0].Index}");
            foreach (var partition in partitions)
            {
                var offsets = await ReadAsync(client, partition);
                losses.Add(Check(partition.Index, offsets, isLossless));
            }
        }
    }

    /// <summary>The offset of each key that is there. Fails on a duplicate or a reordering.</summary>
    private static async Task<Dictionary<long, long>> ReadAsync(KafkaClient client, Partition partition)
    {
        var consumer = new Consumer(client);
        var offsets = new Dictionary<long, long>();
        var lastKey = -1L;
        while (true)
        {
            var polled = await client.RetryAsync(async () => (await consumer.PollAsync([partition], TimeSpan.Zero))[0]);
            foreach (var message in polled.Messages)
            {
                var key = long.Parse(message.Key, CultureInfo.InvariantCulture);
                Assert.True(key > lastKey, $"{partition} has key {key} at offset {message.Offset}, after key {lastKey}.");
                Assert.Equal(BulkLoad.ValueBytes, message.Value.Length);
                offsets[key] = message.Offset;
                lastKey = key;
            }

            if (polled.HighWatermark >= 0 && polled.Range.To >= polled.HighWatermark)
            {
                return offsets;
            }
        }
    }

    private KafkaClient NewClient(string name) => new(cluster, name, new ClientOptions { LocatedIn = cluster.B, PinnedTo = cluster.B });

    private PromotionLoss Check(int partition, Dictionary<long, long> offsets, bool isLossless)
    {
        var batches = load.Batches[partition];
        var size = load.MessagesPerBatch;
        var sent = (long)batches.Count * size;
        var mirrored = offsets.Count(message => message.Key == message.Value);
        var lost = sent - offsets.Count;
        var firstNew = mirrored + lost;
        Assert.True(offsets.TryGetValue(firstNew, out var firstNewOffset), $"Partition {partition} lacks key {firstNew}.");
        Assert.True(firstNewOffset >= sent, $"Partition {partition} continues at offset {firstNewOffset}, which a may have used.");
        for (var key = 0L; key < sent; key++)
        {
            var delivery = batches[(int)(key / size)].Delivery;
            if (key >= mirrored && key < firstNew)
            {
                Assert.True(delivery.By == cluster.A && !isLossless, $"Partition {partition} has lost key {key} of {delivery.By}.");
                continue;
            }

            var expected = key < mirrored ? key : firstNewOffset + key - firstNew;
            Assert.Equal(expected, offsets.GetValueOrDefault(key, -1));
            Assert.Equal(expected, delivery.Offset + (key % size));
        }

        Assert.True(!isLossless || load.Read[partition] <= mirrored, $"The group has read offsets of partition {partition} that b lacks.");
        return new PromotionLoss(lost, lost > 0 ? lostAt - batches[mirrored / size].AcknowledgedAt!.Value : TimeSpan.Zero);
    }
}
