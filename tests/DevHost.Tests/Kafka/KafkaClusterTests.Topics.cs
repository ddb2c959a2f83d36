using Baton.Core.Metadata;
using Baton.DevHost.Tests.FunctionsHost;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <content>Topics as Confluent.Kafka manages them.</content>
public sealed partial class KafkaClusterTests
{
    [Fact, Tier(Tier.Gate)]
    public async Task Topics_are_created_described_changed_and_deleted_as_in_Kafka()
    {
        var (other, longest) = ($"{_topic}_v2", _topic.PadRight(249, 'T'));
        await _admin.CreateTopicsAsync(
            new[] { _topic, other, longest }.Select(n => new TopicSpecification { Name = n, NumPartitions = 3, ReplicationFactor = -1 }));

        var again = await Assert.ThrowsAsync<CreateTopicsException>(() => _admin.CreateTopicsAsync([new() { Name = _topic }]));
        var invalid = await Assert.ThrowsAsync<CreateTopicsException>(() => _admin.CreateTopicsAsync([new() { Name = "a/b" }]));
        Assert.Equal(ErrorCode.TopicAlreadyExists, again.Results[0].Error.Code);
        Assert.Equal(ErrorCode.TopicException, invalid.Results[0].Error.Code);
        Assert.Equal([(_topic, 3), (other, 3), (longest, 3)], List());

        var resource = new ConfigResource { Type = ResourceType.Topic, Name = _topic };
        await _admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, List<ConfigEntry>>
        {
            [resource] = [new ConfigEntry { Name = "retention.ms", Value = "1000", IncrementalOperation = AlterConfigOpType.Set }],
        });
        Assert.Equal("1000", (await _admin.DescribeConfigsAsync([resource])).Single().Entries["retention.ms"].Value);

        await _admin.DeleteTopicsAsync([_topic, longest]);
        Assert.Equal([(other, 3)], List());

        IEnumerable<(string, int)> List() =>
            from topic in _admin.GetMetadata(Patience).Topics
            where topic.Topic.StartsWith(_topic, StringComparison.Ordinal)
            orderby topic.Topic.Length
            select (topic.Topic, topic.Partitions.Count);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_running_producer_learns_that_a_recreated_topic_has_fewer_partitions()
    {
        var last = new TopicPartition("recreated", 2);
        await Cluster.RunAsync(new CreateTopic(last.Topic, 3));
        using var producer = _clients.Producer(c => c.TopicMetadataRefreshIntervalMs = 200);
        await producer.ProduceAsync(last, Clients.Message("old"));

        await Cluster.RunAsync(new DeleteTopic(last.Topic), new CreateTopic(last.Topic, 1));

        await HostUnderTest.UntilAsync(
            "the producer knows that the partition is gone",
            async () => await Record.ExceptionAsync(() => producer.ProduceAsync(last, Clients.Message("lost")))
                is KafkaException { Error.Code: ErrorCode.Local_UnknownPartition });
        Assert.Equal(0, (await producer.ProduceAsync(last.Topic, Clients.Message("new"))).Partition.Value);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_partition_has_as_many_replicas_as_the_factor_says_and_each_is_on_a_listed_broker()
    {
        foreach (var factor in new short[] { 1, 3, 7 })
        {
            var name = $"{_topic}.{factor}";
            await _admin.CreateTopicsAsync([new() { Name = name, NumPartitions = 1, ReplicationFactor = factor }]);

            var described = (await _admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([name]))).TopicDescriptions.Single();

            var partition = described.Partitions.Single();
            Assert.Equal((factor, factor), (partition.Replicas.Count, partition.ISR.Count));
            Every.Item(partition.Replicas, replica => Assert.Equal(Cluster.Kafka.Port, replica.Port));
        }
    }

    // The gateway also reports a topic as invalid if the cluster has no room for it.
    [Fact, Tier(Tier.Gate)]
    public async Task A_producer_fails_without_a_timeout_if_its_topic_is_reported_as_invalid()
    {
        using var producer = _clients.Producer(c => c.MessageTimeoutMs = 60_000);

        var failure = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync("a/b", Clients.Message("v")));

        Assert.Equal(ErrorCode.TopicException, failure.Error.Code);
    }
}
