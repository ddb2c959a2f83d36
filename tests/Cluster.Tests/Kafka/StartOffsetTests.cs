using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>
/// Every API gives the same start, and OffsetFetch moves a group that has missed nothing there and over gaps. Sarama resets without a fetch
/// if its committed offset is outside the start and the end.
/// </summary>
public sealed class StartOffsetTests
{
    private const string Topic = "t";
    private const string Group = "g";
    private const string Note = "note";
    private const long Earliest = -2;
    private const long Latest = -1;

    private static readonly ClusterPlan TwoNodes = new() { Nodes = 2, Gateways = 1 };

    [Fact, Tier(Tier.Nightly)]
    public Task A_partition_that_was_empty_at_two_promotions_starts_at_0() => RunAsync(async (cluster, _) =>
    {
        await cluster.Pair.AttachAndVerifyAsync();
        await cluster.Pair.SupersedeAsync();
        await cluster.Pair.ReattachAsync();
        await cluster.Pair.SupersedeAsync();
        using var atA = await cluster.ConnectAsync(cluster.A);
        await cluster.EventuallyAsync("a gives an end", async () => (await atA.ListOffsetAsync(Topic)).Error == KafkaError.None);
        Assert.Equal(0, (await atA.ListOffsetAsync(Topic)).Offset);
        await AssertStartAsync(atA, 0, readThrough: 0);

        var written = await WriteAsync(cluster, atA);

        await AssertStartAsync(atA, 0, readThrough: 0, firstMessage: written.BaseOffset);
    });

    [Fact, Tier(Tier.Nightly)]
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

    [Fact, Tier(Tier.Nightly)]
    public Task Deleting_up_to_the_first_message_after_a_gap_keeps_a_group_that_had_read_all() => RunAsync(async (cluster, atA) =>
    {
        await WriteAsync(cluster, atA);
        await cluster.Pair.AttachAndVerifyAsync();
        await cluster.Pair.SupersedeAsync();
        using var atB = await cluster.ConnectAsync(cluster.B);
        var first = (await WriteAsync(cluster, atB)).BaseOffset;

        Assert.Equal(first, await DeleteAsync(atB, before: first));

        await AssertStartAsync(atB, first, readThrough: 1, firstMessage: first);
        Assert.Equal(first, (await WriteAsync(cluster, atB)).LogStartOffset);

        await cluster.Pair.ReattachAsync();
        await cluster.Pair.SwitchOverAsync();
        await WriteAsync(cluster, atA);
        await AssertStartAsync(atA, first, readThrough: 1, firstMessage: first);

        Assert.Equal(first + 1, await DeleteAsync(atA, before: first + 1));
        await AssertStartAsync(atA, first + 1, readThrough: first + 1, firstMessage: first + 1);
    });

    [Theory]
    [InlineData(false, 2)]
    [InlineData(true, 4)]
    public Task An_expired_partition_starts_at_its_end(bool hasAbortedTail, long end) => RunAsync(async (cluster, atA) =>
    {
        await TransactAsync(cluster, hasAbortedTail);
        await cluster.Operator.InsistAsync($"topics alter {Topic} --config retention.ms=20000 -c a");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        Assert.Equal((end, end), (await ListAsync(atA, Latest, isolation: 0), await ListAsync(atA, Latest, isolation: 1)));
        await AssertStartAsync(atA, end, readThrough: 1);

        Assert.Equal(end, (await WriteAsync(cluster, atA)).BaseOffset);
        await AssertStartAsync(atA, end, readThrough: 1, firstMessage: end);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_partial_history_has_every_group_continue_at_its_start() => RunAsync(async (cluster, _) =>
    {
        await TransactAsync(cluster, hasAbortedTail: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await cluster.Pair.AttachAndVerifyAsync("--since 15s");
        await cluster.Pair.SwitchOverAsync();
        using var atB = await cluster.ConnectAsync(cluster.B);

        var written = await WriteAsync(cluster, atB);

        await AssertStartAsync(atB, written.BaseOffset, readThrough: 1, firstMessage: written.BaseOffset, isPartial: true);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restored_topic_keeps_its_start() => RunAsync(async (cluster, atA) =>
    {
        await TransactAsync(cluster, hasAbortedTail: true);
        var first = (await WriteAsync(cluster, atA)).BaseOffset;
        await DeleteAsync(atA, before: first);
        var at = await PauseAsync(cluster);
        await DeleteAsync(atA, before: first + 1);

        await cluster.Operator.InsistAsync($"topics restore {Topic} --at {at} --replace -c a --yes");

        await WriteAsync(cluster, atA);
        await AssertStartAsync(atA, first, readThrough: 1, firstMessage: first);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_group_passes_a_gap_once_a_message_follows_and_none_lies_before(bool hasAbortedTail) => RunAsync(async (cluster, _) =>
    {
        await TransactAsync(cluster, hasAbortedTail);
        await cluster.Pair.AttachAndVerifyAsync();
        await cluster.Pair.SupersedeAsync();
        using var atB = await cluster.ConnectAsync(cluster.B);
        var producer = await InitAsync(cluster, cluster.B);
        var readThrough = hasAbortedTail ? 3 : 1;
        Assert.Equal(readThrough, await ResumeAsync(atB, readThrough));

        await producer.AddPartitionsAsync(new TopicPartitions(Topic, [0]));
        await producer.SendAsync(Topic, 0, new Message(-1, "k", "new"));
        Assert.Equal(readThrough, await ResumeAsync(atB, readThrough));

        await producer.EndAsync(true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        var first = await ListAsync(atB, Latest, isolation: 1) - 1;
        Assert.InRange(first, 1_000_000, long.MaxValue);
        Assert.Equal(first, await ResumeAsync(atB, readThrough));

        // A group that had read lost messages is inside the gap.
        Assert.Equal(first, await ResumeAsync(atB, 100));
        Assert.Equal(readThrough - 1, await ResumeAsync(atB, readThrough - 1));
        Assert.Equal(first + 1, await ResumeAsync(atB, first + 1));
        Assert.Equal(0, await ResumeAsync(atB, CommittedOffset.LogStart));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(0)]
    [InlineData(1)]
    public Task A_group_passes_the_gap_of_a_restore(int kept) => RunAsync(async (cluster, atA) =>
    {
        await Task.WhenAll(Enumerable.Range(0, kept).Select(_ => WriteAsync(cluster, atA)));
        var at = await PauseAsync(cluster);
        await WriteAsync(cluster, atA);
        await cluster.Operator.InsistAsync($"topics restore {Topic} --at {at} --replace -c a --yes");
        Assert.InRange(await ResumeAsync(atA, kept), kept, await ListAsync(atA, Latest, isolation: 1));
        Assert.InRange(await ResumeAsync(atA, CommittedOffset.LogStart), 0, await ListAsync(atA, Latest, isolation: 1));

        var first = (await WriteAsync(cluster, atA)).BaseOffset;

        Assert.NotEqual(kept, first);
        Assert.Equal(first, await ResumeAsync(atA, kept));
        Assert.Equal(kept == 0 ? first : 0, await ResumeAsync(atA, CommittedOffset.LogStart));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_former_secondary_and_a_read_only_copy_move_groups_too(bool isDetached) => RunAsync(async (cluster, atA) =>
    {
        await TransactAsync(cluster, hasAbortedTail: false);
        await DeleteAsync(atA, before: (await WriteAsync(cluster, atA)).BaseOffset);
        await CommitAsync(atA, new CommittedOffset(1, Note, -1), "caught-up");
        await CommitAsync(atA, CommittedOffset.LogStart, "new");
        await cluster.Pair.AttachAndVerifyAsync();
        await (isDetached ? cluster.Operator.InsistAsync("detach b --read-only -c a --yes") : cluster.Pair.SwitchOverAsync());
        using var atB = await cluster.ConnectAsync(cluster.B);
        atB.ClientId = CopyReaders.ClientId;
        await cluster.EventuallyAsync("b serves offsets", async () => await atB.ErrorsAsync(FetchOf("new", 0)) is []);

        Assert.Equal(new FetchedOffset(0, 2, -1, Note, KafkaError.None), await FetchOffsetAsync(atB, "caught-up"));
        Assert.Equal(new FetchedOffset(0, 2, -1, "", KafkaError.None), await FetchOffsetAsync(atB, "new"));
    });

    [Fact]
    public Task A_partition_without_a_log_resumes_at_0() => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync(Topic);
        s.Cluster.A.ControlPlane.KillForNow();
        await CommitAsync(s.Client, new CommittedOffset(0, "", -1));
        var grown = await s.Client.ErrorsAsync(new CreatePartitionsRequest([new(Topic, 2, null)], 1_000, false));
        Assert.Equal([KafkaError.RequestTimedOut], grown);

        await s.Http.RunAsync(OffsetState.Committed(CommittedOffset.LogStart).StoreIn(Group, Topic, 1));

        Assert.Equal(new FetchedOffset(1, 0, -1, "", KafkaError.None), await FetchOffsetAsync(s.Client, partition: 1));
    });

    [Fact]
    public Task Neither_a_silent_leader_nor_a_slow_table_holds_up_a_group() => KafkaScenario.RunAsync(TwoNodes, async s =>
    {
        await s.CreateTopicAsync(Topic);
        var leader = await MoveFromCoordinatorAsync(s, "t-0");
        await TransactAsync(s.Cluster, hasAbortedTail: false);
        await DeleteAsync(s.Client, before: (await WriteAsync(s.Cluster, s.Client)).BaseOffset);
        await CommitAsync(s.Client, new CommittedOffset(1, Note, -1));
        await CommitAsync(s.Client, CommittedOffset.LogStart, "new");

        SlowDownManifests(TimeSpan.FromSeconds(20));
        Assert.Equal((2, 2), (await WithinAsync(0.4, Group), await WithinAsync(0.4, "new")));

        Tap.Intercept(leader, "POST /groups/resume", ResponseFaults.LoseRequestAsync);
        Assert.Equal(1, await WithinAsync(2, Group));
        Assert.Contains(KafkaError.CoordinatorLoadInProgress, await s.Client.ErrorsAsync(FetchOf("new", 0)));

        SlowDownManifests(TimeSpan.Zero);
        Assert.Equal((2, 2), (await WithinAsync(1, Group), await WithinAsync(1, "new")));

        void SlowDownManifests(TimeSpan delay) => s.Cluster.A.Storage.Delay = request =>
            request.RequestUri!.AbsolutePath.Contains("WalManifests", StringComparison.Ordinal) ? delay : TimeSpan.Zero;

        async Task<long> WithinAsync(double seconds, string group)
        {
            var began = s.Cluster.Now;
            var fetched = await FetchOffsetAsync(s.Client, group);
            Assert.InRange((s.Cluster.Now - began).TotalSeconds, 0, seconds);
            return fetched.Offset;
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Many_offsets_cost_one_call_to_each_leader_and_none_to_a_table() => KafkaScenario.RunAsync(TwoNodes, async s =>
    {
        await s.CreateTopicAsync(Topic, 100);
        var offsets = Enumerable.Range(0, 100).Select(p => new OffsetCommitPartition(p, 0));
        Assert.Empty(await s.Client.ErrorsAsync(new OffsetCommitRequest(Group, -1, "", null, -1, [new(Topic, [.. offsets])])));
        await MoveFromCoordinatorAsync(s, "t-0");
        await MoveFromCoordinatorAsync(s, "t-1");
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        var calls = s.Cluster.A.Nodes.Select(node => Tap.Watch(node, "POST /groups/resume")).ToList();
        var reads = 0;
        s.Cluster.A.Storage.OnServed = (request, _) =>
            reads += request.RequestUri!.AbsolutePath.Contains("WalManifests", StringComparison.Ordinal) ? 1 : 0;

        Assert.Empty(await s.Client.ErrorsAsync(new OffsetFetchRequest("", null, [new(Group, null)], false)));

        Assert.Equal((1, 0), (calls.Sum(tap => tap.Count), reads));
    });

    private static Task RunAsync(Func<TestCluster, KafkaConnection, Task> test) => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
        using var atA = await cluster.ConnectAsync(cluster.A);
        await test(cluster, atA);
    });

    private static async Task<Server> MoveFromCoordinatorAsync(KafkaScenario s, string channel)
    {
        var coordinator = await s.Http.LeaderAsync(MetadataChannel.Name);
        var other = s.Cluster.A.Nodes.Single(node => node != coordinator);
        await s.Http.UntilReplicatedAsync(channel);
        await s.Http.MoveAsync(channel, other);
        return other;
    }

    private static Task<TransactionalProducer> InitAsync(TestCluster cluster, Region region) =>
        TransactionalProducer.InitAsync(new KafkaClient(cluster, $"payer-{region.Id}", new() { PinnedTo = region }), $"payer-{region.Id}");

    /// <summary>A time to restore, with no write near it.</summary>
    private static async Task<string> PauseAsync(TestCluster cluster)
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        var at = VirtualClock.Start + cluster.Now;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        return $"{at:yyyy-MM-ddTHH:mm:ss}Z";
    }

    /// <summary>Commits the message at offset 0.</summary>
    private static async Task TransactAsync(TestCluster cluster, bool hasAbortedTail)
    {
        var producer = await InitAsync(cluster, cluster.A);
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

    /// <param name="broker">The connection.</param>
    /// <param name="start">The expected start.</param>
    /// <param name="readThrough">The position after the last deleted message.</param>
    /// <param name="firstMessage">The offset of the first message, if there is one.</param>
    /// <param name="isPartial">The start is that of <c>attach --since</c>.</param>
    private static async Task AssertStartAsync(
        KafkaConnection broker, long start, long readThrough, long? firstMessage = null, bool isPartial = false)
    {
        foreach (var isolation in (sbyte[])[0, 1])
        {
            Assert.Equal(start, await ListAsync(broker, Earliest, isolation));

            var fetched = await FetchAsync(broker, readThrough, isolation);
            Assert.Equal((KafkaError.None, start), (fetched.Error, fetched.LogStartOffset));
            var batches = RecordCalls.BatchesOf(fetched).Where(batch => !batch.IsControl);
            Assert.Equal(firstMessage, batches.Select(batch => (long?)batch.BaseOffset).FirstOrDefault());
            if (readThrough > 0)
            {
                Assert.Equal(KafkaError.OffsetOutOfRange, (await FetchAsync(broker, readThrough - 1, isolation)).Error);
                Assert.Equal(isPartial ? firstMessage : readThrough - 1, await ResumeAsync(broker, readThrough - 1));
            }
        }

        Assert.Equal(firstMessage ?? start, await ResumeAsync(broker, readThrough));
        Assert.Equal(firstMessage ?? start, await ResumeAsync(broker, CommittedOffset.LogStart));
    }

    private static async Task<long> ListAsync(KafkaConnection broker, long timestamp, sbyte isolation)
    {
        var request = new ListOffsetsRequest(-1, isolation, [new(Topic, [new(0, -1, timestamp)])]);
        var listed = await broker.CallAsync<ListOffsetsResponse>(request);
        Assert.Equal(KafkaError.None, listed.Topics[0].Partitions[0].Error);
        return listed.Topics[0].Partitions[0].Offset;
    }

    private static Task<long> ResumeAsync(KafkaConnection broker, long offset) =>
        ResumeAsync(broker, new CommittedOffset(offset, Note, -1));

    /// <summary>What OffsetFetch gives a group that has committed this.</summary>
    private static async Task<long> ResumeAsync(KafkaConnection broker, CommittedOffset committed)
    {
        await CommitAsync(broker, committed);
        var fetched = await FetchOffsetAsync(broker);
        Assert.Equal(committed == CommittedOffset.LogStart ? "" : Note, fetched.Metadata);
        return fetched.Offset;
    }

    private static async Task CommitAsync(KafkaConnection broker, CommittedOffset committed, string group = Group)
    {
        var offset = new OffsetCommitPartition(0, committed.Offset, committed.LeaderEpoch, committed.Metadata);
        Assert.Empty(await broker.ErrorsAsync(new OffsetCommitRequest(group, -1, "", null, -1, [new(Topic, [offset])])));
    }

    private static OffsetFetchRequest FetchOf(string group, int partition) => new("", null, [new(group, [new(Topic, [partition])])], true);

    private static async Task<FetchedOffset> FetchOffsetAsync(KafkaConnection broker, string group = Group, int partition = 0)
    {
        var fetched = (await broker.CallAsync<OffsetFetchResponse>(FetchOf(group, partition))).Groups[0];
        Assert.Equal(KafkaError.None, fetched.Error);
        return fetched.Topics[0].Partitions[0];
    }

    private static async Task<FetchedPartition> FetchAsync(KafkaConnection broker, long offset, sbyte isolation) =>
        (await broker.ReadAsync(RecordCalls.FetchOf(Topic, 0, RecordCalls.At(0, offset)) with { IsolationLevel = isolation }))[0];
}
