using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Kafka;
using Baton.Cluster.Tests.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Gateways;

/// <summary>
/// Every API gives the lowest offset that Fetch accepts as the start. Sarama compares its committed offset with that start, and resets
/// without a fetch if it is lower.
/// </summary>
public sealed class StartOffsetTests
{
    private const string Topic = "t";
    private const long Earliest = -2;

    [Fact]
    public Task A_partition_that_was_empty_at_two_promotions_starts_at_0() => RunAsync(async (cluster, _) =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        await cluster.Pair.SupersedeAsync();
        await cluster.Pair.ReattachAsync();
        await cluster.Pair.SupersedeAsync();
        using var atA = await cluster.ConnectAsync(cluster.A);
        await cluster.EventuallyAsync("a gives an end", async () => (await atA.ListOffsetAsync(Topic)).Error == KafkaError.None);
        Assert.Equal(0, (await atA.ListOffsetAsync(Topic)).Offset);
        await AssertStartAsync(atA, 0);

        var written = await WriteAsync(cluster, atA);

        await AssertStartAsync(atA, 0, firstMessage: written.BaseOffset);
    });

    [Fact]
    public Task A_topic_that_is_created_before_the_failback_starts_at_0() => RunAsync(async (cluster, _) =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        await cluster.Pair.SupersedeAsync();
        await cluster.Operator.InsistAsync("topics create new -c b");
        using var atB = await cluster.ConnectAsync(cluster.B);

        await cluster.EventuallyAsync("b acknowledges", async () => await atB.ProduceAsync("new") == KafkaError.None);

        Assert.Equal(0, (await atB.ListOffsetAsync("new", Earliest)).Offset);
        Assert.False((await atB.FetchAsync("new"))[0].Records.IsEmpty);
    });

    [Fact]
    public Task Deleting_up_to_the_first_message_after_a_gap_leaves_the_start_before_the_gap() => RunAsync(async (cluster, atA) =>
    {
        await WriteAsync(cluster, atA);
        await cluster.Pair.AttachAndVerifyAsync();
        await cluster.Pair.SupersedeAsync();
        using var atB = await cluster.ConnectAsync(cluster.B);
        var first = (await WriteAsync(cluster, atB)).BaseOffset;

        Assert.Equal(first, await DeleteAsync(atB, before: first));

        await AssertStartAsync(atB, 1, firstMessage: first);
        Assert.Equal(1, (await WriteAsync(cluster, atB)).LogStartOffset);

        await cluster.Pair.ReattachAsync();
        await cluster.Pair.SwitchOverAsync();
        await WriteAsync(cluster, atA);
        await AssertStartAsync(atA, 1, firstMessage: first);

        Assert.Equal(first + 1, await DeleteAsync(atA, before: first + 1));
        await AssertStartAsync(atA, first + 1, firstMessage: first + 1);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Expired_markers_and_aborted_records_do_not_move_the_start(bool hasAbortedTail) => RunAsync(async (cluster, atA) =>
    {
        await TransactAsync(cluster, hasAbortedTail);
        await cluster.Operator.InsistAsync($"topics alter {Topic} --config retention.ms=20000 -c a");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        var written = await WriteAsync(cluster, atA);

        await AssertStartAsync(atA, 1, firstMessage: written.BaseOffset);
    });

    [Fact]
    public Task A_partial_history_starts_after_the_last_message_that_it_lacks() => RunAsync(async (cluster, _) =>
    {
        await TransactAsync(cluster, hasAbortedTail: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await cluster.Pair.AttachAndVerifyAsync("--since 15s");
        await cluster.Pair.SwitchOverAsync();
        using var atB = await cluster.ConnectAsync(cluster.B);

        var written = await WriteAsync(cluster, atB);

        await AssertStartAsync(atB, 1, firstMessage: written.BaseOffset);
    });

    [Fact]
    public Task A_restored_topic_keeps_its_start() => RunAsync(async (cluster, atA) =>
    {
        await TransactAsync(cluster, hasAbortedTail: true);
        var first = (await WriteAsync(cluster, atA)).BaseOffset;
        await DeleteAsync(atA, before: first);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        var at = VirtualClock.Start + cluster.Now;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        await DeleteAsync(atA, before: first + 1);

        await cluster.Operator.InsistAsync($"topics restore {Topic} --at {at:yyyy-MM-ddTHH:mm:ss}Z --replace -c a --yes");

        await WriteAsync(cluster, atA);
        await AssertStartAsync(atA, 1, firstMessage: first);
    });

    private static Task RunAsync(Func<TestCluster, KafkaConnection, Task> test) => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
        using var atA = await cluster.ConnectAsync(cluster.A);
        await test(cluster, atA);
    });

    /// <summary>Commits the message at offset 0.</summary>
    private static async Task TransactAsync(TestCluster cluster, bool hasAbortedTail)
    {
        var producer = await TransactionalProducer.InitAsync(new KafkaClient(cluster, "payer", new() { PinnedTo = cluster.A }), "payer");
        bool[] outcomes = hasAbortedTail ? [true, false] : [true];
        foreach (var commits in outcomes)
        {
            await producer.AddPartitionsAsync(new TopicPartitions(Topic, [0]));
            await producer.SendAsync(Topic, 0, new Message(-1, "k", "old"));
            await producer.EndAsync(commits);
        }

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
    }

    private static async Task<ProducedPartition> WriteAsync(TestCluster cluster, KafkaConnection broker)
    {
        ProducedPartition? written = null;
        await cluster.EventuallyAsync("the write is acknowledged", async () =>
        {
            written = await broker.WriteAsync(RecordCalls.Plain());
            return written.Error == KafkaError.None;
        });
        return written!;
    }

    private static async Task<long> DeleteAsync(KafkaConnection broker, long before)
    {
        var response = await broker.CallAsync<DeleteRecordsResponse>(new DeleteRecordsRequest([new(Topic, [new(0, before)])], 10_000));
        Assert.Equal(KafkaError.None, response.Topics[0].Partitions[0].Error);
        return response.Topics[0].Partitions[0].LowWatermark;
    }

    private static async Task AssertStartAsync(KafkaConnection broker, long start, long? firstMessage = null)
    {
        foreach (var isolation in (sbyte[])[0, 1])
        {
            var request = new ListOffsetsRequest(-1, isolation, [new(Topic, [new(0, -1, Earliest)])]);
            var listed = await broker.CallAsync<ListOffsetsResponse>(request);
            Assert.Equal(start, listed.Topics[0].Partitions[0].Offset);

            var fetched = await FetchAsync(broker, start, isolation);
            Assert.Equal((KafkaError.None, start), (fetched.Error, fetched.LogStartOffset));
            Assert.Equal(firstMessage, RecordCalls.BatchesOf(fetched).Select(batch => (long?)batch.BaseOffset).FirstOrDefault());
            if (start > 0)
            {
                Assert.Equal(KafkaError.OffsetOutOfRange, (await FetchAsync(broker, start - 1, isolation)).Error);
            }
        }
    }

    private static async Task<FetchedPartition> FetchAsync(KafkaConnection broker, long offset, sbyte isolation) =>
        (await broker.ReadAsync(RecordCalls.FetchOf(Topic, 0, RecordCalls.At(0, offset)) with { IsolationLevel = isolation }))[0];
}
