using Baton.Kafka;
using Baton.Kafka.Messages;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>What admin tools are told about replicas, and about features that Baton does not have.</summary>
public sealed class AdminRequestTests : ConfluentTests
{
    private const string Topic = "t";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(7)]
    public async Task A_partition_has_as_many_replicas_as_the_factor_says_and_each_is_on_a_listed_broker(short factor)
    {
        using var admin = Clients.Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = 1, ReplicationFactor = factor }]);

        var described = (await admin.DescribeTopicsAsync(TopicCollection.OfTopicNames([Topic]))).TopicDescriptions.Single();

        var partition = described.Partitions.Single();
        Assert.Equal((factor, factor), (partition.Replicas.Count, partition.ISR.Count));
        Assert.All(partition.Replicas, r => Assert.Equal(Scene.Port, r.Port));
    }

    [Theory]
    [InlineData("__consumer_offsets")]
    [InlineData("__transaction_state")]
    public async Task Asking_for_an_internal_topic_does_not_create_it(string name)
    {
        using var client = await RawClient.ConnectAsync(Scene.Port);

        var metadata = await client.AskAsync<MetadataRequest, MetadataResponse>(new([new(name)], AllowAutoTopicCreation: true));

        Assert.Equal(KafkaError.UnknownTopicOrPartition, metadata.Topics.Single().Error);
        Assert.Empty(Scene.Logs);
    }

    [Fact]
    public async Task No_partition_is_being_reassigned_or_needs_an_election()
    {
        using var client = await RawClient.ConnectAsync(Scene.Port);
        await client.AskAsync<MetadataRequest, MetadataResponse>(new([new(Topic)]));

        var moving = await client.AskAsync<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(new(0, null));
        var elected = await client.AskAsync<ElectLeadersRequest, ElectLeadersResponse>(new(0, [new(Topic, [0, 1])], 0));

        Assert.Equal((KafkaError.None, 0), (moving.Error, moving.Topics.Count));
        Assert.Equal([KafkaError.ElectionNotNeeded, KafkaError.UnknownTopicOrPartition], elected.Topics[0].Partitions.Select(p => p.Error));
    }

    [Fact]
    public async Task The_log_directory_has_the_size_of_each_partition_that_is_asked_for_and_exists()
    {
        using var admin = Clients.Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = 2 }]);
        using var producer = Clients.Producer();
        await producer.ProduceAsync(new TopicPartition(Topic, 1), Clients.Message("some bytes"));
        using var client = await RawClient.ConnectAsync(Scene.Port);
        var size = Scene.Logs["t-1"].Batches.Single().Length;

        Assert.Equal([new(0, 0), new(1, size)], await SizesAsync(null));
        Assert.Equal([new(1, size)], await SizesAsync([new(Topic, [1, 2]), new("other", [0])]));

        async Task<IEnumerable<LogDirPartition>> SizesAsync(TopicPartitions[]? asked) =>
            (await client.AskAsync<DescribeLogDirsRequest, DescribeLogDirsResponse>(new(asked)))
            .Results.Single().Topics.Single().Partitions;
    }

    [Fact]
    public async Task All_of_a_log_is_local_and_none_is_tiered()
    {
        using var client = await RawClient.ConnectAsync(Scene.Port);
        await client.AskAsync<MetadataRequest, MetadataResponse>(new([new(Topic)]));

        var listed = await client.AskAsync<ListOffsetsRequest, ListOffsetsResponse>(
            new(-1, 0, [new(Topic, [new(0, -1, -4), new(0, -1, -5)])]));

        Assert.Equal([(KafkaError.None, 0), (KafkaError.None, -1)], listed.Topics[0].Partitions.Select(p => (p.Error, (int)p.Offset)));
    }
}
