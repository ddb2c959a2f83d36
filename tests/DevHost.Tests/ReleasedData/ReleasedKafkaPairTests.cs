using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Baton.ReleasedData;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Kafka topics that cdb49c6 stored read back unchanged, and a pair that it configured keeps replicating. tests/ReleasedData/README.md
/// describes the data.
/// </summary>
public sealed class ReleasedKafkaPairTests(ReleasedKafkaPair pair) : IClassFixture<ReleasedKafkaPair>
{
    [Theory, Tier(Tier.Gate)]
    [InlineData("orders", 0)]
    [InlineData("orders", 1)]
    [InlineData("audit", 0)]
    public async Task Consumers_of_both_clusters_read_every_record_at_the_offset_it_had(string topic, int index)
    {
        var partition = new TopicPartition(topic, index);
        foreach (var cluster in new[] { pair.A, pair.B })
        {
            var recorded = pair.Recorded(cluster, partition);

            Assert.Equal(recorded, (await KafkaPair.ReadAsync(cluster, partition)).Take(recorded.Count));
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("messages")]
    [InlineData("metadata")]
    [InlineData("configuration")]
    public Task HTTP_responses_contain_what_they_contained(string promise) =>
        ReleasedArchive.AssertResponsesAsync(pair.Manifest, promise, pair.A, pair.B);

    [Fact, Tier(Tier.Gate)]
    public async Task The_topic_keeps_its_config()
    {
        using var admin = KafkaPair.Admin(pair.A);

        var described = await admin.DescribeConfigsAsync([new ConfigResource { Type = ResourceType.Topic, Name = "orders" }]);

        Assert.Equal("-1", Assert.Single(described).Entries["retention.ms"].Value);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_group_continues_from_its_committed_offset()
    {
        using var consumer = KafkaPair.Consumer(pair.A);
        consumer.Assign(new TopicPartitionOffset("orders", 0, Offset.Stored));

        var next = await Task.Run(() => consumer.Consume(KafkaPair.Timeout));

        Assert.Equal("o6", next?.Message?.Value);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("orders", 0)]
    [InlineData("orders", 1)]
    [InlineData("audit", 0)] // Its log begins with a batch of several messages: cdb49c6 shipped nothing of it.
    public async Task The_secondary_gets_the_unshipped_records_and_new_ones_once_and_in_order(string topic, int index)
    {
        var partition = new TopicPartition(topic, index);
        var recorded = pair.Recorded(pair.A, partition);
        Assert.True(pair.Recorded(pair.B, partition).Count < recorded.Count, "the data has no unshipped records");
        using var producer = KafkaPair.Producer(pair.A);

        var offsets = await KafkaPair.ProduceAsync(producer, partition, "new 1", "new 2");

        Assert.True(offsets[0] > recorded[^1].Offset, $"offset {offsets[0]} was used before");
        IReadOnlyList<KafkaRecord> onB = [];
        await ClusterClient.UntilAsync(
            $"b has the new records of {partition}",
            async () => (onB = await KafkaPair.ReadAsync(pair.B, partition)).Any(r => r.Value == "new 2"),
            OneCluster.Patience,
            CancellationToken.None);
        var onA = await KafkaPair.ReadAsync(pair.A, partition);
        Assert.Equal([.. recorded.Select(r => r.Value), "new 1", "new 2"], onA.Select(r => r.Value));

        // The secondary of cdb49c6 gave records offsets of its own, and HTTP appends a timestamp of its own too.
        Assert.Equal(onA.Select(r => (r.Key, r.Value, r.Headers)), onB.Select(r => (r.Key, r.Value, r.Headers)));
    }
}
