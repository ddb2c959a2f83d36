using System.Diagnostics;
using Baton.DevHost.Clusters;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Consumer = Confluent.Kafka.IConsumer<byte[]?, byte[]?>;

namespace Baton.DevHost.Tests.Kafka;

/// <content>Groups and their offsets.</content>
public sealed partial class KafkaClusterTests
{
    [Fact, Tier(Tier.Nightly)]
    public async Task Members_that_join_get_a_partition_each_and_one_that_dies_loses_its_own_after_its_session()
    {
        const int Partitions = 3;
        var (session, heartbeat) = (TimeSpan.FromSeconds(20), TimeSpan.FromMilliseconds(500));
        await _admin.CreateTopicsAsync([new TopicSpecification { Name = _topic, NumPartitions = Partitions }]);
        await using var load = new KafkaLoad(_topic);
        load.Add(new ConfluentWriter(load, Servers, isIdempotent: true));
        var reader = load.NewReader("members");
        var members = new List<ConfluentMember>();
        while (members.Count < Partitions)
        {
            members.Add(load.Add(new ConfluentMember(load, reader, Servers, c => (c.SessionTimeoutMs, c.HeartbeatIntervalMs) = (
                (int)session.TotalMilliseconds, (int)heartbeat.TotalMilliseconds))));
            await load.UntilAsync(
                "the members share the partitions",
                () => reader.Owners.Count == Partitions && members.All(m => reader.Owners.Values.Contains(m)));
        }

        var killed = Stopwatch.StartNew();
        await members[0].DisposeAsync();
        await load.UntilAsync("the others have its partition", () => reader.Owners.Count == Partitions);

        // It was last heard of a heartbeat before, or some on a busy machine.
        Assert.InRange(killed.Elapsed, session / 2, TimeSpan.MaxValue);
        await load.FinishAsync();
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Kafkajs_is_refused_by_a_group_of_confluents_client_which_reads_on()
    {
        await WriteAsync(0, "before");
        using var member = Member();
        Assert.Equal("before", Text(member.Consume(Patience)));

        var said = await Scripts.RunKafkajsAsync("kafkajs-join.cjs", Servers, _topic, _topic);

        Assert.Equal("INCONSISTENT_GROUP_PROTOCOL", said);
        await WriteAsync(0, "after");
        Assert.Equal("after", Text(member.Consume(Patience)));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_static_member_that_restarts_has_its_partition_again_and_the_other_goes_on_undisturbed()
    {
        await _admin.CreateTopicsAsync([new TopicSpecification { Name = _topic, NumPartitions = 2 }]);
        using Consumer stays = Member("stays"), restarts = Member("restarts");
        await OneEachAsync(stays, restarts);
        var (own, others) = (restarts.Assignment.Single(), stays.Assignment.Single().Partition);
        await WriteAsync(others, "before");
        Assert.Equal("before", Text(stays.Consume(Patience)));

        restarts.Close();
        using var again = Member("restarts");
        await OneEachAsync(stays, again);

        // It has committed nothing: after a new sharing it would read the first message again.
        await WriteAsync(others, "after");
        Assert.Equal((own, "after"), (again.Assignment.Single(), Text(stays.Consume(Patience))));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task An_offset_committed_without_joining_is_kept_and_reset_when_its_record_is_deleted()
    {
        await WriteAsync(0, "0", "1", "2", "3");
        using var consumer = _clients.Consumer(c => c.GroupId = _topic);
        consumer.Commit([new TopicPartitionOffset(_topic, 0, 1)]);
        Assert.Equal(1, consumer.Committed([new TopicPartition(_topic, 0)], Patience).Single().Offset.Value);
        Assert.Contains((await _admin.ListConsumerGroupsAsync()).Valid, g => g.GroupId == _topic);

        await DeleteBeforeAsync(3);

        using var member = Member();
        Assert.Equal("3", Text(member.Consume(Patience)));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_group_goes_on_at_its_offset_after_its_consumer_the_gateway_and_all_nodes_were_restarted()
    {
        await WriteAsync(0, "0", "1");
        using (var first = Member())
        {
            first.Commit(first.Consume(Patience));
            first.Close();
        }

        await Task.WhenAll(Cluster.KillNodeAsync(0), Cluster.KillGatewayAsync());
        await Task.WhenAll(Cluster.StartNodeAsync(0, CancellationToken.None), Cluster.StartGatewayAsync(CancellationToken.None));

        using var next = Member();
        Assert.Equal("1", Text(next.Consume(Patience)));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Kafkajs_reads_on_where_its_group_has_stopped() => Assert.Equal(
        """{"read":[["one","two"],["three"]],"end":"3","offset":"3","errors":[]}""",
        await Scripts.RunKafkajsAsync("kafkajs-group.cjs", Servers, _topic));

    [Fact, Tier(Tier.Gate)]
    public async Task Offsets_of_a_group_are_deleted_unless_it_reads_their_topic()
    {
        await WriteAsync(0, "0");
        List<TopicPartition> partitions = [new(_topic, 0)];
        var unknown = await Assert.ThrowsAsync<KafkaException>(DeleteAsync);
        using var member = Member();
        member.Commit(member.Consume(Patience));

        var inUse = await Assert.ThrowsAsync<DeleteConsumerGroupOffsetsException>(DeleteAsync);
        Assert.Equal(1, member.Committed(partitions, Patience).Single().Offset.Value);
        member.Close();
        await DeleteAsync();

        Assert.Equal(ErrorCode.GroupIdNotFound, unknown.Error.Code);
        Assert.Equal(ErrorCode.GroupSubscribedToTopic, inUse.Result.Partitions.Single().Error.Code);
        Assert.Empty((await _admin.ListConsumerGroupOffsetsAsync([new(_topic, null)])).Single().Partitions);
        using var next = Member();
        Assert.Equal("0", Text(next.Consume(Patience)));

        Task DeleteAsync() => _admin.DeleteConsumerGroupOffsetsAsync(_topic, partitions);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Who_asks_what_it_may_do_with_a_group_a_topic_or_the_cluster_is_told()
    {
        await WriteAsync(0, "0");

        var groups = await _admin.DescribeConsumerGroupsAsync([_topic], new() { IncludeAuthorizedOperations = true });
        var topics = await _admin.DescribeTopicsAsync(
            TopicCollection.OfTopicNames([_topic]), new() { IncludeAuthorizedOperations = true });
        var cluster = await _admin.DescribeClusterAsync(new() { IncludeAuthorizedOperations = true });

        Assert.Contains(AclOperation.Read, groups.ConsumerGroupDescriptions.Single().AuthorizedOperations);
        Assert.Contains(AclOperation.Write, topics.TopicDescriptions.Single().AuthorizedOperations);
        Assert.Contains(AclOperation.Create, cluster.AuthorizedOperations);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_stream_processor_counts_on_with_the_state_that_it_had_before_it_was_restarted()
    {
        for (var count = 1; count <= 2; count++)
        {
            await WriteAsync(0, $"word:{count}");
            await using var processor = await StreamCounter.StartAsync(Servers, _topic);
            await ClusterClient.UntilAsync(
                $"the word was counted {count} times",
                () => Task.FromResult(processor.CountOf("word") == count),
                Patience,
                CancellationToken.None);
        }
    }

    private static Task OneEachAsync(params Consumer[] members) => ClusterClient.UntilAsync(
        "each member has one partition",
        () =>
        {
            Every.Item(members, m => Assert.Null(m.Consume(TimeSpan.Zero)));
            return Task.FromResult(members.All(m => m.Assignment.Count == 1));
        },
        Patience,
        CancellationToken.None);

    private Consumer Member(string? instance = null)
    {
        var member = _clients.Consumer(c => (c.GroupId, c.GroupInstanceId, c.EnablePartitionEof) = (_topic, instance, false));
        member.Subscribe(_topic);
        return member;
    }
}
