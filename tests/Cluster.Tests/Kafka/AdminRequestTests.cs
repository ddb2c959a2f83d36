using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>What admin tools are told about sizes, and about features that Baton does not have.</summary>
public sealed class AdminRequestTests
{
    [Fact]
    public Task Asking_for_an_internal_topic_does_not_create_it() => KafkaScenario.RunAsync(async s =>
    {
        var request = new MetadataRequest([new("__consumer_offsets"), new("__transaction_state")], AllowAutoTopicCreation: true);

        Assert.Equal([KafkaError.UnknownTopicOrPartition, KafkaError.UnknownTopicOrPartition], await s.Client.ErrorsAsync(request));
        Assert.Empty(await s.Http.TopicsAsync());
    });

    [Fact]
    public Task No_partition_is_being_reassigned_needs_an_election_or_is_tiered() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t");

        var moving = await s.Client.CallAsync<ListPartitionReassignmentsResponse>(new ListPartitionReassignmentsRequest(0, null));
        var elections = await s.Client.ErrorsAsync(new ElectLeadersRequest(0, [new("t", [0, 1])], 0));
        var listed = await s.Client.CallAsync<ListOffsetsResponse>(
            new ListOffsetsRequest(-1, 0, [new("t", [new(0, -1, -4), new(0, -1, -5)])]));

        Assert.Equal((KafkaError.None, 0), (moving.Error, moving.Topics.Count));
        Assert.Equal([KafkaError.ElectionNotNeeded, KafkaError.UnknownTopicOrPartition], elections);
        Assert.Equal([(KafkaError.None, 0), (KafkaError.None, -1)], listed.Topics[0].Partitions.Select(p => (p.Error, (int)p.Offset)));
    });

    [Fact]
    public Task The_log_directory_has_the_size_of_each_partition_that_is_asked_for_and_exists() => KafkaScenario.RunAsync(async s =>
    {
        const int ValueBytes = 10_000, Overhead = 500;
        await s.CreateTopicAsync("t", partitions: 2);
        await s.Client.ProduceAsync("t", new string('v', ValueBytes));

        var all = await SizesAsync(null);

        Assert.Equal([0, 1], all.Select(p => p.Index));
        Assert.InRange(all[0].SizeBytes, ValueBytes, ValueBytes + Overhead);
        Assert.Equal(0, all[1].SizeBytes);
        Assert.Equal([all[0]], await SizesAsync([new("t", [0, 2]), new("other", [0])]));

        async Task<IReadOnlyList<LogDirPartition>> SizesAsync(TopicPartitions[]? asked) =>
            (await s.Client.CallAsync<DescribeLogDirsResponse>(new DescribeLogDirsRequest(asked)))
            .Results.Single().Topics.Single().Partitions;
    });
}
