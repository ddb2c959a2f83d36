using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Aged;
using Baton.Kafka.Messages;
using Baton.Node.Log.Channels;

namespace Baton.Cluster.Tests.Restore;

/// <summary>Which records <c>baton topics restore --at</c> brings back, and for how long.</summary>
public sealed class RestoredRecordsTests
{
    private static readonly TimeSpan CleanupTime = TimeSpan.FromSeconds(60);

    [Fact, Tier(Tier.Nightly)]
    public Task Aborted_and_open_transactions_stay_hidden_and_later_messages_return() => RunAsync([], async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        var (aborted, committed) = (await BeginAsync(orders, "aborted"), await BeginAsync(orders, "committed"));
        await committed.EndAsync(commits: true);
        await aborted.EndAsync(commits: false);
        var open = await BeginAsync(orders, "open");
        var last = await orders.WriteAsync("orders", "waiting");
        var during = await orders.MarkAsync();
        await open.EndAsync(commits: true);
        var (after, whole) = (await orders.MarkAsync(), await orders.ReadAsync("orders"));
        await DeleteAsync(cluster, orders, last + 1);

        var preview = await cluster.ExpectAsync($"topics restore orders --at {during} --as during --dry-run", 0, "of 9 offsets return");
        Assert.Contains("lacks the transactions that were open then: open", preview, StringComparison.Ordinal);
        await cluster.ExpectAsync($"topics restore orders --at {during} --as during");
        await cluster.ExpectAsync($"topics restore orders --at {after} --as after");

        Assert.Equal("0:a 1:b 2:c 4:committed 8:waiting", await orders.ReadAsync("during"));
        Assert.Equal(whole, await orders.ReadAsync("after"));
        Assert.EndsWith(":waiting", whole, StringComparison.Ordinal);
    });

    // Behind an open transaction, the scan for outcomes has passed all later markers before it is asked about them.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_producers_abort_and_its_later_commit_keep_their_own_outcomes(bool isBehindOpen) => RunAsync([], async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        var outer = isBehindOpen ? await BeginAsync(orders, "outer") : null;
        var producer = await TransactionalProducer.InitAsync(orders.NewClient(), "producer");
        foreach (var value in (string[])["aborted", "kept", "aborted", "last"])
        {
            await SendAsync(producer, value);
            await producer.EndAsync(commits: value != "aborted");
        }

        await (outer?.EndAsync(commits: true) ?? Task.CompletedTask);

        await cluster.ExpectAsync($"topics restore orders --at {await orders.MarkAsync()} --as copy");

        Assert.Equal(isBehindOpen ? "0:a 1:b 2:c 3:outer 6:kept 10:last" : "0:a 1:b 2:c 5:kept 9:last", await orders.ReadAsync("copy"));
    });

    [Fact]
    public Task A_partition_that_takes_several_steps_returns_whole_with_the_transactions_that_span_them() => RunAsync([], async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        var (aborted, committed) = (await BeginAsync(orders, "aborted"), await BeginAsync(orders, "committed"));
        var (bulk, megabyte) = (new Producer(orders.NewClient(), null), new string('\0', 1_000_000));
        for (var number = 0; number < 140; number++)
        {
            await bulk.SendAsync("orders", 0, new Message(-1, $"{number}", megabyte));
        }

        await SendAsync(aborted, "aborted");
        await SendAsync(committed, "committed");
        await aborted.EndAsync(commits: false);
        await committed.EndAsync(commits: true);

        await cluster.ExpectAsync($"topics restore orders --at {await orders.MarkAsync()} --as copy");

        var copied = await ReadAsync("copy");
        Assert.Equal(3 + 140 + 2, copied.Count);
        Assert.Equal(await ReadAsync("orders"), copied);

        async Task<List<(long, string, int)>> ReadAsync(string topic) =>
            (await Consumer.ReadAllAsync(orders.NewClient(), await orders.PartitionAsync(topic))).Messages
                .ConvertAll(message => (message.Offset, message.Key, message.Value.Length));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_copy_that_is_seconds_old_opens_from_its_state_after_the_swap() => RunAsync([], async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        await new AdminClient(orders.NewClient()).CreateTopicAsync("bulk", 1);
        for (var megabytes = 0; megabytes < 55; megabytes++)
        {
            await orders.WriteAsync("bulk", new string('\0', 1_000_000));
        }

        var calls = await StorageCall.DuringAsync(cluster, () => cluster.ExpectAsync(orders.Restore("--replace")));

        // One scan of the journal finds the end of the replaced log. Without its state, the copy would need four more.
        Assert.InRange(calls.Where(call => call.Method == "GET" && call.Has("/wal/__journals")).Sum(call => call.Bytes), 1, 110_000_000);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task What_was_deleted_by_then_is_not_copied_even_from_the_same_batch() => RunAsync([], async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        await DeleteAsync(cluster, orders, 2);
        var at = await orders.MarkAsync();
        await DeleteAsync(cluster, orders, 3);

        await cluster.ExpectAsync($"topics restore orders --at {at} --as before");

        Assert.Equal("2:c", await orders.ReadAsync("before"));
        await cluster.ExpectAsync("topics erase before --yes");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Both_survivors_of_a_promotion_restore_the_same_records_without_the_lost_ones() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, orders) = (pair.Cluster, await Orders.CreateAsync(pair.Cluster));
        await pair.UntilEqualAsync();
        var release = cluster.B.LoseUntilReleased();
        await orders.WriteAsync("orders", "lost");
        cluster.A.KillForNow();
        release();
        await pair.PromoteAsync();
        var offset = await orders.WriteAsync("orders", "new");
        await pair.ReattachAsync();
        var at = await orders.MarkAsync();
        await DeleteAsync(cluster, orders, offset + 1);

        await cluster.ExpectAsync($"topics restore orders --at {at} --as at-b -c b");
        await pair.SwitchOverAsync();
        await cluster.ExpectAsync("topics delete orders --yes -c a");
        await cluster.ExpectAsync($"topics restore orders --at {at} --as at-a -c a");

        Assert.Equal($"0:a 1:b 2:c {offset}:new", await orders.ReadAsync("at-b"));
        Assert.Equal($"0:a 1:b 2:c {offset}:new", await orders.ReadAsync("at-a"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_that_never_got_the_records_of_a_time_refuses_that_time() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (cluster, orders) = (pair.Cluster, await Orders.CreateAsync(pair.Cluster));
        await cluster.ExpectAsync("detach b --read-only --yes -c a");
        await orders.WriteAsync("orders", "unmirrored");
        var at = await orders.MarkAsync();
        await DeleteAsync(cluster, orders, 4);
        await orders.WriteAsync("orders", "mirrored");
        await pair.AttachAsync();
        await pair.SwitchOverAsync();

        await cluster.ExpectAsync($"topics restore orders --at {at} --as before -c b", 1, "earliest");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("Wal:RetainRemovedMs=10000")]
    [InlineData("Wal:RetainDeletedMs=10000")]
    [InlineData("Node:MaxCleanupDelayMs=0")]
    public Task A_shorter_setting_ends_the_window(string setting) => RunAsync([setting], async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);

        await cluster.AdvanceAsync(CleanupTime);

        await cluster.ExpectAsync(orders.Restore("--as before"), 1, "earliest");
        var log = cluster.A.Nodes[0].Service<ChannelTable>().Led("orders-0").Log;
        Assert.Equal((6, false), (log.FirstLsn, log.Removals.Kept.HasValue));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_overrides_the_window_and_a_running_restore_extends_it() => RunAsync(["Wal:RetainRemovedMs=0"], async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster, "file.delete.delay.ms=90000");
        await DeleteAsync(cluster, orders, 3);
        var (restore, tap) = await RestoreCommandTests.HoldAsync(cluster, orders.Restore("--as before"), "copy");

        await cluster.AdvanceAsync(CleanupTime);
        tap.Remove();

        Assert.True((await restore).Succeeded);
        await orders.AssertRestoredAsync("before", usedOffsets: 3);
        await cluster.ExpectEventuallyAsync(orders.Restore("--as late --dry-run"), 1, "earliest");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_paged_log_with_more_expired_segments_than_one_row_takes_returns_whole() =>
        RunAsync(["Node:MaxCleanupDelayMs=0", "Wal:RetainRemovedMs=3600000", "Node:CleanupIntervalMs=500"], async cluster =>
        {
            var topic = await AgedTopic.CreateAsync(cluster, LogHistory.OfTinySegments(2_500, LogHistory.Week));
            var reader = new Orders(cluster);
            var (at, before) = (await reader.MarkAsync(), await reader.ReadAsync(AgedTopic.Name));
            await topic.AlterAsync("retention.ms=1000");
            await cluster.AdvanceAsync(CleanupTime);
            Assert.True(topic.Leader.Service<ChannelTable>().Led(AgedTopic.Channel).Log.Removals.IsFull);

            await cluster.ExpectAsync($"topics restore {AgedTopic.Name} --at {at} --as before");

            Assert.Equal(before, await reader.ReadAsync("before"));
            await topic.AlterAsync("file.delete.delay.ms=0");
            await topic.UntilManifestAsync("the rest is erased", manifest => manifest.SegmentCount == 1);
        });

    private static async Task<TransactionalProducer> BeginAsync(Orders orders, string value)
    {
        var producer = await TransactionalProducer.InitAsync(orders.NewClient(), value);
        await SendAsync(producer, value);
        return producer;
    }

    private static async Task SendAsync(TransactionalProducer producer, string value)
    {
        await producer.AddPartitionsAsync(new TopicPartitions("orders", [0]));
        await producer.SendAsync("orders", 0, new Message(-1, value, value));
    }

    /// <summary>Returns when the records have left the manifest.</summary>
    private static async Task DeleteAsync(TestCluster cluster, Orders orders, long before)
    {
        await new AdminClient(orders.NewClient()).DeleteRecordsAsync(await orders.PartitionAsync("orders"), before);
        await cluster.AdvanceAsync(CleanupTime);
    }

    private static Task RunAsync(string[] settings, Func<TestCluster, Task> test) =>
        TestCluster.RunAsync(KafkaScenario.Smallest with { Settings = [.. KafkaScenario.Smallest.Settings, .. settings] }, test);
}
