using System.Text;
using Baton.Core.Api;
using Baton.DevHost.Clusters;
using Baton.Gateway.Tests.Kafka;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Consumer = Confluent.Kafka.IConsumer<byte[]?, byte[]?>;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>What takes a real client, a real gateway and a real node together.</summary>
public sealed class KafkaClusterTests(KafkaCluster fixture) : IClassFixture<KafkaCluster>, IDisposable
{
    private static readonly TimeSpan Patience = OneCluster.Patience;
    private readonly string _topic = $"Topic_{Guid.NewGuid():N}";
    private readonly Clients _clients = new(fixture.Cluster.Kafka.ToString());
    private readonly IAdminClient _admin = new Clients(fixture.Cluster.Kafka.ToString()).Admin();

    private LocalCluster Cluster => fixture.Cluster;

    public void Dispose() => _admin.Dispose();

    [Fact]
    public async Task K5_K22_consumers_respect_transactions_of_http_clients_and_reach_the_end_behind_one_that_was_rolled_back()
    {
        await WriteAsync(0, "plain");
        await PostAsync<AppendResponse>($"{await BeginAsync("committed")}/commit");
        var open = await BeginAsync("open");
        await WriteAsync(0, "behind");

        Assert.Equal(["plain", "committed"], Read());
        Assert.Equal(["plain", "committed", "open", "behind"], Read(isolation: IsolationLevel.ReadUncommitted));
        await PostAsync<AppendResponse>($"{open}/rollback");
        await PostAsync<AppendResponse>($"{await BeginAsync("last")}/rollback");
        Assert.Equal(["plain", "committed", "behind"], Read());
    }

    [Fact]
    public async Task K12_kafkajs_is_refused_by_a_group_of_confluents_client_which_reads_on()
    {
        await WriteAsync(0, "before");
        using var member = Member();
        Assert.Equal("before", Text(member.Consume(Patience)));

        var said = await Kafkajs.RunAsync("kafkajs-join.cjs", Cluster.Kafka.ToString(), _topic, _topic);

        Assert.Equal("INCONSISTENT_GROUP_PROTOCOL", said);
        await WriteAsync(0, "after");
        Assert.Equal("after", Text(member.Consume(Patience)));
    }

    [Fact]
    public async Task K13_a_static_member_that_restarts_has_its_partition_again_and_the_other_goes_on_undisturbed()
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

    [Fact]
    public async Task K15_K21_an_offset_committed_without_joining_is_kept_and_reset_when_its_record_is_deleted()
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

    [Fact]
    public async Task Deleted_records_are_gone_for_clients_of_both_kinds_and_under_the_next_leader()
    {
        await WriteAsync(0, "0", "1", "2", "3");

        Assert.Equal((2, 2), (await DeleteBeforeAsync(2), await DeleteBeforeAsync(1)));
        var beyond = await Assert.ThrowsAsync<DeleteRecordsException>(() => DeleteBeforeAsync(5));
        Assert.Equal(ErrorCode.OffsetOutOfRange, beyond.Results.Single().Error.Code);
        await Cluster.KillNodeAsync(0);
        await Cluster.StartNodeAsync(0, CancellationToken.None);

        Assert.Equal(["2", "3"], Read());
        Assert.Equal(416, (int)(await AskAsync<ReadResponse>(HttpMethod.Get, "messages?from=2")).Status);
        Assert.Equal([3, 4], (await AskAsync<ReadResponse>(HttpMethod.Get, "messages?from=3")).Value.Messages.Select(m => m.Lsn));
        using var consumer = _clients.Consumer();
        var earliest = new TopicPartitionTimestamp(_topic, 0, new Timestamp(1, TimestampType.CreateTime));
        Assert.Equal(2, consumer.OffsetsForTimes([earliest], Patience).Single().Offset.Value);

        Assert.Equal(4, await DeleteBeforeAsync(Offset.End));
        Assert.Empty(Read());
        await WriteAsync(0, "4");
        Assert.Equal(["4"], Read());
    }

    [Fact]
    public async Task K24_a_topic_gets_more_partitions_and_never_fewer()
    {
        await WriteAsync(0, "old");

        await GrowAsync(5, validateOnly: true);
        await GrowAsync(3);

        await WriteAsync(2, "new");
        Assert.Equal([["old"], [], ["new"]], Enumerable.Range(0, 3).Select(p => Read(p)));
        foreach (var wrong in new[] { 2, 3, 1_001 })
        {
            var refusal = await Assert.ThrowsAsync<CreatePartitionsException>(() => GrowAsync(wrong));
            Assert.Equal(ErrorCode.InvalidPartitions, refusal.Results.Single().Error.Code);
        }

        Assert.Equal(3, _admin.GetMetadata(_topic, Patience).Topics.Single().Partitions.Count);

        Task GrowAsync(int to, bool validateOnly = false) =>
            _admin.CreatePartitionsAsync([new() { Topic = _topic, IncreaseTo = to }], new() { ValidateOnly = validateOnly });
    }

    private static string Text(ConsumeResult<byte[]?, byte[]?> read) => Encoding.UTF8.GetString(read.Message.Value!);

    private static Task OneEachAsync(params Consumer[] members) => ClusterClient.UntilAsync(
        "each member has one partition",
        () =>
        {
            Assert.All(members, m => Assert.Null(m.Consume(TimeSpan.Zero)));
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

    // In one batch.
    private async Task WriteAsync(int partition, params string[] texts)
    {
        using var producer = _clients.Producer(c => (c.BatchNumMessages, c.LingerMs) = (texts.Length, 60_000));
        await Task.WhenAll(texts.Select(t => producer.ProduceAsync(new TopicPartition(_topic, partition), Clients.Message(t))));
    }

    private string[] Read(int partition = 0, IsolationLevel isolation = IsolationLevel.ReadCommitted) =>
        [.. _clients.ReadAll(_topic, partition, c => c.IsolationLevel = isolation).Select(Text)];

    private async Task<long> DeleteBeforeAsync(Offset offset) =>
        (await _admin.DeleteRecordsAsync([new TopicPartitionOffset(_topic, 0, offset)])).Single().Offset;

    private async Task<string> BeginAsync(string text)
    {
        var begun = await PostAsync<BeginTransactionResponse>("transactions", new BeginTransactionRequest(600_000));
        var path = $"transactions/{begun.TxnId}";
        await PostAsync<AppendResponse>($"{path}/messages", new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes(text))]));
        return path;
    }

    private async Task<T> PostAsync<T>(string path, object? body = null)
        where T : class => (await AskAsync<T>(HttpMethod.Post, path, ClusterClient.Json(body ?? new { }))).Value;

    private Task<ApiAnswer<T>> AskAsync<T>(HttpMethod method, string path, HttpContent? content = null)
        where T : class =>
        Cluster.Client.NodeAsync<T>(Cluster.Gateway, method, $"channels/{_topic}-0/{path}", content, false, CancellationToken.None);
}
