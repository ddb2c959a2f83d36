using Baton.Core.Http.Messages;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <content>Kafka transactions. The scenarios with Confluent.Kafka follow those of librdkafka's tests 0098, 0103 and 0129.</content>
public sealed partial class KafkaClusterTests
{
    [Fact, Tier(Tier.Gate)]
    public async Task A_commit_is_visible_in_all_its_partitions_and_an_abort_only_to_read_uncommitted()
    {
        await CreateAsync(partitions: 2);
        using var producer = Transactional(c => c.CompressionType = CompressionType.Lz4);

        await OpenAsync(producer, (0, "a"), (1, "b"));
        producer.CommitTransaction(Patience);
        await OpenAsync(producer, (0, "aborted"), (1, "aborted"));
        producer.AbortTransaction(Patience);
        await OpenAsync(producer, (0, "c"));
        producer.CommitTransaction(Patience);

        Assert.Equal([(0, "a"), (4, "c")], _clients.ReadAll(_topic).Select(r => (r.Offset.Value, Text(r))));
        Assert.Equal(["b"], Read(partition: 1));
        Assert.Equal(["a", "aborted", "c"], Read(isolation: IsolationLevel.ReadUncommitted));
        Assert.Equal(["b", "aborted"], Read(partition: 1, IsolationLevel.ReadUncommitted));
        var overHttp = (await AskAsync<ReadResponse>(HttpMethod.Get, "messages")).Value.Messages;
        Assert.Equal([1, 5], overHttp.Where(m => m.Payload.Length > 0).Select(m => m.Lsn));
        Assert.Empty(_clients.Errors);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Read_committed_stops_at_the_earliest_open_transaction_and_so_does_its_watermark()
    {
        await WriteAsync(0, "plain");
        using var first = Transactional();
        using var second = Transactional(c => c.TransactionalId += "-second");
        await OpenAsync(first, (0, "first"));
        await OpenAsync(second, (0, "second"));
        await WriteAsync(0, "behind");
        second.CommitTransaction(Patience);

        Assert.Equal(["plain"], Read());
        Assert.Equal((1, 4), (EndOffset(IsolationLevel.ReadCommitted), EndOffset(IsolationLevel.ReadUncommitted)));

        first.CommitTransaction(Patience);

        Assert.Equal(["plain", "first", "second", "behind"], Read());
        Assert.Equal((4, 4), (EndOffset(IsolationLevel.ReadCommitted), EndOffset(IsolationLevel.ReadUncommitted)));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_consumer_reaches_the_end_behind_an_aborted_tail_that_is_larger_than_its_fetches()
    {
        await CreateAsync(partitions: 1, new() { ["max.message.bytes"] = "10000", ["segment.bytes"] = "20000" });
        using var producer = Transactional(c => c.MessageMaxBytes = 10_000);
        await OpenAsync(producer, [.. Enumerable.Repeat((0, new string('x', 1_000)), 200)]);
        producer.AbortTransaction(Patience);

        using var consumer = _clients.Consumer(c => (c.GroupId, c.MaxPartitionFetchBytes) = (_topic, 10_000));
        consumer.Subscribe(_topic);
        var end = consumer.Consume(Patience);

        Assert.True(end.IsPartitionEOF);
        Assert.Equal(201, end.Offset.Value);
        Assert.Equal((201, 201), (EndOffset(IsolationLevel.ReadCommitted), EndOffset(IsolationLevel.ReadUncommitted)));
        Assert.Equal(200, Read(isolation: IsolationLevel.ReadUncommitted).Length);
        Assert.Empty(_clients.Errors);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_producer_fences_the_old_one_and_aborts_its_transaction(bool writesAgain)
    {
        await CreateAsync(partitions: 1);
        using var zombie = Transactional();
        await OpenAsync(zombie, (0, "zombie"));

        using var successor = Transactional();
        if (writesAgain)
        {
            await Assert.ThrowsAnyAsync<KafkaException>(() => zombie.ProduceAsync(_topic, Clients.Message("late")));
        }

        var fenced = Assert.ThrowsAny<KafkaException>(() => zombie.CommitTransaction(Patience)).Error;
        await OpenAsync(successor, (0, "successor"));
        successor.CommitTransaction(Patience);

        Assert.Equal((ErrorCode.Local_Fenced, true), (fenced.Code, fenced.IsFatal));
        Assert.Equal(["successor"], Read());
        Assert.Equal(["zombie", "successor"], Read(isolation: IsolationLevel.ReadUncommitted));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_transaction_that_times_out_is_aborted_and_cannot_be_committed()
    {
        await CreateAsync(partitions: 1);
        using var producer = Transactional(c => (c.TransactionTimeoutMs, c.SocketTimeoutMs) = (3_000, 2_900));
        await OpenAsync(producer, (0, "too slow"));
        await WriteAsync(0, "behind");

        using var consumer = _clients.Consumer(c => c.EnablePartitionEof = false);
        consumer.Assign(new TopicPartitionOffset(_topic, 0, Offset.Beginning));

        Assert.Equal("behind", Text(consumer.Consume(Patience)));
        Assert.Equal(ErrorCode.Local_Fenced, Assert.ThrowsAny<KafkaException>(() => producer.CommitTransaction(Patience)).Error.Code);
    }

    [Fact, Tier(Tier.Gate)]
    public void A_transaction_timeout_above_the_maximum_is_a_fatal_error()
    {
        using var producer = _clients.Producer(c => (c.TransactionalId, c.TransactionTimeoutMs) = (_topic, int.MaxValue));

        var error = Assert.ThrowsAny<KafkaException>(() => producer.InitTransactions(Patience)).Error;

        Assert.Equal((ErrorCode.InvalidTransactionTimeout, true), (error.Code, error.IsFatal));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Offsets_count_when_their_transaction_commits_and_are_unstable_until_it_ends()
    {
        await WriteAsync(0, "0", "1");
        using var consumer = _clients.Consumer(c => c.GroupId = _topic);
        consumer.Subscribe(_topic);
        var partition = consumer.Consume(Patience).TopicPartition;
        using var producer = Transactional();

        Send(1);
        var unstable = await Assert.ThrowsAsync<ListConsumerGroupOffsetsException>(() => CommittedAsync(requireStable: true));
        Assert.Equal(ErrorCode.UnstableOffsetCommit, unstable.Results.Single().Partitions.Single().Error.Code);
        Assert.Equal(Offset.Unset, await CommittedAsync(requireStable: false));
        producer.CommitTransaction(Patience);
        Assert.Equal(1, await CommittedAsync(requireStable: true));

        Send(2);
        producer.AbortTransaction(Patience);
        producer.BeginTransaction();
        producer.CommitTransaction(Patience);
        Assert.Equal(1, await CommittedAsync(requireStable: true));

        void Send(long offset)
        {
            producer.BeginTransaction();
            producer.SendOffsetsToTransaction([new(partition, offset)], consumer.ConsumerGroupMetadata, Patience);
        }

        async Task<Offset> CommittedAsync(bool requireStable) =>
            (await _admin.ListConsumerGroupOffsetsAsync([new(_topic, [partition])], new() { RequireStableOffsets = requireStable }))
                .Single().Partitions.Single().Offset;
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_member_that_has_left_its_group_cannot_commit_offsets_and_its_producer_goes_on_after_an_abort()
    {
        await WriteAsync(0, "input");
        using var consumer = _clients.Consumer(c => c.GroupId = _topic);
        consumer.Subscribe(_topic);
        var (read, member) = (consumer.Consume(Patience), consumer.ConsumerGroupMetadata);
        consumer.Close();
        using var producer = Transactional();
        await OpenAsync(producer, (0, "aborted"));

        Assert.Throws<KafkaTxnRequiresAbortException>(
            () => producer.SendOffsetsToTransaction([new(read.TopicPartition, 1)], member, Patience));
        producer.AbortTransaction(Patience);
        await OpenAsync(producer, (0, "next"));
        producer.CommitTransaction(Patience);

        Assert.Equal(["input", "next"], Read());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_producer_goes_on_after_a_rejected_batch_after_an_abort_in_flight_and_after_its_records_were_deleted()
    {
        await CreateAsync(partitions: 1, new() { ["max.message.bytes"] = "10000" });
        using var producer = Transactional(c => c.BatchSize = 5_000);
        await OpenAsync(producer, (0, "deleted"));
        producer.CommitTransaction(Patience);
        await DeleteBeforeAsync(1);

        await Assert.ThrowsAnyAsync<KafkaException>(() => OpenAsync(producer, (0, "aborted"), (0, new string('x', 20_000))));
        producer.AbortTransaction(Patience);

        // As with Kafka, librdkafka learns of the gap in its sequence only from the next batch. Its abort then bumps the epoch.
        await Assert.ThrowsAnyAsync<KafkaException>(() => OpenAsync(producer, (0, "behind the gap")));
        producer.AbortTransaction(Patience);
        await OpenAsync(producer, (0, "aborted"));
        for (var i = 0; i < 5_000; i++)
        {
            producer.Produce(_topic, Clients.Message("in flight"));
        }

        producer.AbortTransaction(Patience);
        await OpenAsync(producer, (0, "kept"));
        producer.CommitTransaction(Patience);

        Assert.Equal(["kept"], Read());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Kafkajs_commits_aborts_sends_offsets_is_fenced_and_reads_at_both_isolation_levels()
    {
        await CreateAsync(partitions: 1);

        var printed = await Scripts.RunKafkajsAsync("kafkajs-transactions.cjs", Servers, _topic);

        Assert.Equal(
            ["offset 1", "fenced INVALID_PRODUCER_EPOCH", "committed first,last", "uncommitted first,aborted,zombie,last,tail"],
            printed.Split('\n'));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.KafkaPython)]
    public async Task Kafka_python_sees_no_marker_and_reaches_the_end()
    {
        await CreateAsync(partitions: 1);
        using var producer = Transactional();
        await OpenAsync(producer, (0, "committed"));
        producer.CommitTransaction(Patience);
        await OpenAsync(producer, (0, "aborted"));
        producer.AbortTransaction(Patience);

        var printed = await ClientProgram.RunAsync(Tools.Python, "", Scripts.PathOf("python-read.py"), Servers, _topic);

        Assert.Equal("0 b'committed'\n2 b'aborted'\n", printed);
    }

    private Task CreateAsync(int partitions, Dictionary<string, string>? configs = null) =>
        _admin.CreateTopicsAsync([new TopicSpecification { Name = _topic, NumPartitions = partitions, Configs = configs }]);

    private IProducer<byte[]?, byte[]?> Transactional(Action<ProducerConfig>? configure = null)
    {
        var producer = _clients.Producer(c =>
        {
            (c.TransactionalId, c.TransactionTimeoutMs) = (_topic, 600_000);
            configure?.Invoke(c);
        });
        producer.InitTransactions(Patience);
        return producer;
    }

    private async Task OpenAsync(IProducer<byte[]?, byte[]?> producer, params (int Partition, string Text)[] messages)
    {
        producer.BeginTransaction();
        await Task.WhenAll(messages.Select(m => producer.ProduceAsync(new TopicPartition(_topic, m.Partition), Clients.Message(m.Text))));
    }

    private long EndOffset(IsolationLevel isolation)
    {
        using var consumer = _clients.Consumer(c => c.IsolationLevel = isolation);
        return consumer.QueryWatermarkOffsets(new TopicPartition(_topic, 0), Patience).High;
    }
}
