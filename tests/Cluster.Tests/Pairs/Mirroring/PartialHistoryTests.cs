using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Log.Channels;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary><c>attach --since</c>, its preview, and <c>verify</c> of a part.</summary>
public sealed class PartialHistoryTests
{
    private const string Since = "--since 15s";
    private const string Warning = "b lacks the older records of 2 partitions";

    private static readonly TimeSpan Age = TimeSpan.FromSeconds(20);

    [Fact, Tier(Tier.Nightly)]
    public Task Older_records_are_left_out_except_of_a_compacted_topic_and_readers_go_to_the_primary() => RunAsync(async (cluster, _, b) =>
    {
        await cluster.Pair.AttachAndVerifyAsync(Since);

        Assert.Equal(["new", "", "old older new"], await TextsAsync(b));
        await cluster.ExpectAsync("verify a b", 0, "has left out: events-0, idle-0.");
        await cluster.ExpectEventuallyAsync("status -c a", 0, Warning);
        await cluster.ExpectEventuallyAsync("status -c b", 0, Warning);
        await cluster.ExpectAsync("switchover b --dry-run -c a", 0, Warning);
        await cluster.ExpectAsync("promote --force --dry-run -c b", 0, Warning);

        // A gateway without clients polls its nodes every 10 s.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(12));
        using var reader = await cluster.ConnectAsync(cluster.B);
        using var primary = await cluster.ConnectAsync(cluster.A);
        foreach (var (topic, replica, error) in new[] { ("events", -1, KafkaError.NotLeaderOrFollower), ("table", 2, KafkaError.None) })
        {
            Assert.Equal(replica, (await primary.FetchAsync(topic, rack: "b"))[0].PreferredReadReplica);
            Assert.Equal(error, (await reader.FetchAsync(topic, rack: "b"))[0].Error);
        }
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [ExtraData(true)]
    public Task The_first_primary_keeps_its_history_while_the_other_leads_and_deletions_still_reach_both(bool isForced) =>
        RunAsync(async (cluster, a, b) =>
        {
            await cluster.Pair.AttachAndVerifyAsync(Since);
            await cluster.B.Nodes[0].RestartAsync();
            await cluster.Pair.UntilEqualAsync();

            await (isForced ? cluster.Pair.SupersedeAsync() : cluster.Pair.SwitchOverAsync());
            await b.AppendAsync("idle-0", "later");
            await cluster.Pair.AttachAndVerifyAsync();
            await cluster.AdvanceAsync(Age);
            await cluster.Pair.SwitchOverAsync();

            Assert.Equal(["old older new", "old older later", "old older new"], await TextsAsync(a));
            Assert.Equal(["new", "later", "old older new"], await TextsAsync(b));
            await a.CallAsync<DeletedMessages>(cluster.A.Nodes[0].Host, "channels/events-0/messages/delete", new DeleteMessagesRequest(4));
            await a.CallAsync<DeletedMessages>(cluster.A.Nodes[0].Host, "channels/idle-0/messages/delete", new DeleteMessagesRequest(3));
            await cluster.EventuallyAsync("b lacks nothing", async () => (await a.MirrorAsync()).Links[0].PartialPartitions == 0);
            Assert.Equal("", await b.TextsAsync("events-0"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_leader_that_dies_between_the_gap_and_the_start_leaves_that_to_the_next() => RunAsync(async (cluster, _, b) =>
    {
        var node = cluster.B.Nodes[0];
        var hasDied = false;
        cluster.B.Storage.Faults = (caller, call) =>
        {
            if (hasDied || caller != node.Process || call.Method == HttpMethod.Get
                || node.Service<ChannelTable>().FindPartition("idle-0")?.Log is not { LastDurableLsn: 2, StartLsn: 1 })
            {
                return StorageFault.None;
            }

            hasDied = true;
            node.Kill(TimeSpan.FromSeconds(1));
            return StorageFault.Throttled;
        };

        await cluster.Pair.AttachAndVerifyAsync(Since);

        Assert.True(hasDied);
        await cluster.ExpectAsync("verify a b", 0, "has left out: events-0, idle-0.");
        Assert.Equal("new", await b.TextsAsync("events-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Open_transactions_arrive_whole_and_an_idle_producer_continues() => RunAsync(async (cluster, a, b) =>
    {
        await a.RunAsync(new CreateTopic("paid", 1));
        var client = new KafkaClient(cluster, "client", new() { PointedAt = () => cluster.Pair.Primary.Region });
        var (idle, _) = await Producer.InitAsync(client);
        await idle.SendAsync("paid", 0, new Message(-1, "k", "omitted"));
        var payer = await TransactionalProducer.InitAsync(client, "payer", 600_000);
        await payer.AddPartitionsAsync(new TopicPartitions("paid", [0]));
        await payer.SendAsync("paid", 0, new Message(-1, "k", "open"));
        var txnId = await a.BeginAsync("events-0", "open");
        await cluster.AdvanceAsync(Age);

        await cluster.Pair.AttachAndVerifyAsync(Since);
        await cluster.Pair.SwitchOverAsync();
        await payer.EndAsync(commits: true);
        await idle.SendAsync("paid", 0, new Message(-1, "k", "next"));

        Assert.Equal(200, await b.CommitAsync("events-0", txnId));
        Assert.Equal(("open", "open next"), (await b.TextsAsync("events-0"), await b.TextsAsync("paid-0")));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public Task A_group_that_has_missed_no_message_goes_on_at_the_start(bool hasAbortedTail, bool isForced) =>
        RunAsync(async (cluster, a, b) =>
        {
            await a.RunAsync(new CreateTopic("paid", 1));
            var payer = await TransactionalProducer.InitAsync(new KafkaClient(cluster, "payer", new() { PinnedTo = cluster.A }), "payer");
            bool[] outcomes = hasAbortedTail ? [true, false] : [true];
            foreach (var commits in outcomes)
            {
                await payer.AddPartitionsAsync(new TopicPartitions("paid", [0]));
                await payer.SendAsync("paid", 0, new Message(-1, "k", "old"));
                await payer.EndAsync(commits);
            }

            await a.RunAsync(new CreateConsumerGroup("slow"), new CommitOffset("slow", "paid", 0, 1));
            await a.RunAsync(new CreateConsumerGroup("current"), new CommitOffset("current", "paid", 0, 2));
            await cluster.AdvanceAsync(Age);
            await cluster.ExpectAsync($"attach b -c a --dry-run {Since}", 0, "records that are left out: slow.");

            await cluster.Pair.AttachAndVerifyAsync(Since);
            await (isForced ? cluster.Pair.SupersedeAsync() : cluster.Pair.SwitchOverAsync());
            await b.AppendAsync("paid-0", "new");
            await cluster.AdvanceAsync(Age);

            using var reader = await cluster.ConnectAsync(cluster.B);
            foreach (var (offset, error) in new[] { (0, KafkaError.OffsetOutOfRange), (1, KafkaError.None) })
            {
                var fetch = RecordCalls.FetchOf("paid", 0, RecordCalls.At(0, offset)) with { IsolationLevel = 1 };
                Assert.Equal(error, (await reader.ReadAsync(fetch))[0].Error);
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_preview_after_a_take_back_counts_a_diverged_topic_in_full() => RunAsync(async (cluster, a, b) =>
    {
        await a.AppendAsync("events-0", new string('x', 50_000));
        await a.AppendAsync("idle-0", new string('x', 200_000));
        await cluster.Pair.AttachAndVerifyAsync();
        var resume = await SyncTopicsTests.StallAsync(cluster.A, SyncTopicsTests.Records);
        await a.AppendAsync("events-0", "only on a");
        cluster.A.KillForNow();
        resume();
        await cluster.Pair.PromoteAsync();
        await b.AppendAsync("events-0", "only on b");
        cluster.B.KillForNow();
        await cluster.A.StartAsync();
        await cluster.ExpectAsync("promote --take-back --yes -c a");
        await cluster.B.StartAsync();

        await cluster.ExpectEventuallyAsync("attach b -c a --dry-run", 0, "are copied again: events.");

        Assert.InRange((long)JsonNode.Parse(await cluster.ExpectAsync("attach b -c a --dry-run --json"))!["bytes"]!, 50_000, 52_000);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Applications_stay_exact_through_a_promotion_and_a_failback() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        // Clients know both addresses, and must not write to b while it stands alone.
        var startGateway = cluster.B.Gateways[0].KillUntilReleased();
        var load = await KafkaLoad.StartAsync(cluster);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(6));
        await cluster.Pair.AttachAsync("--since 3s");
        startGateway();
        await cluster.B.Gateways[0].UntilStartedAsync();
        await cluster.Pair.AttachAndVerifyAsync();
        Assert.NotEqual(0, (await cluster.A.Client.MirrorAsync()).Links[0].PartialPartitions);
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        await load.MoreAsync();

        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();
        await load.MoreAsync();
        await cluster.Pair.ReattachAsync();
        await cluster.Pair.SwitchOverAsync();

        await load.AssertExactAsync(only: cluster.A);
        await cluster.ExpectAsync("verify a b --wait 60");
    });

    [Fact]
    public Task The_preview_counts_bytes_and_days_and_names_the_groups_that_are_behind() => RunAsync(async (cluster, a, b) =>
    {
        await a.RunAsync(new CreateConsumerGroup("slow"), new CommitOffset("slow", "events", 0, 2));
        await a.RunAsync(new CreateConsumerGroup("current"), new CommitOffset("current", "events", 0, 3));
        await a.AppendAsync("events-0", new string('x', 50_000));
        Tap.Rewrite<OffsetsAnswer>(cluster.A.Gateways[0], "POST /channels/offsets", (_, found) =>
            new([.. found.Channels.Select(log => log is { Channel: "idle-0", Lsn: 1 } ? log with { SizeBytes = 50L << 40 } : log)]));

        await cluster.ExpectAsync("attach b -c a --dry-run", 0, "about 50 TiB, which takes about 23 d");
        await cluster.ExpectAsync($"attach b -c a --dry-run {Since}", 0, "records that are left out: slow.");
        var preview = JsonNode.Parse((await cluster.Operator.RunAsync($"attach b -c a --dry-run --json {Since}")).Printed)!;

        Assert.InRange((long)preview["bytes"]!, 50_000, 52_000);
        Assert.Empty(await b.TopicsAsync());
        await cluster.ExpectAsync($"attach b -c a --yes {Since}", 0, "Left out: about 50 TiB");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Verify_takes_a_time_and_topics_and_a_later_since_takes_nothing_from_a_secondary() => RunAsync(async (cluster, _, _) =>
    {
        await cluster.Pair.AttachAndVerifyAsync();

        await cluster.ExpectAsync($"verify a b {Since}", 0, "3 topics, 3 partitions, 0 groups, 2 records.");
        await cluster.ExpectAsync("verify a b --topic ev* --topic idle", 0, "2 topics, 2 partitions, 0 groups, 5 records.");
        await cluster.ExpectAsync("verify a b --topic evnts", 2, "no mirrored topic matches");
        await cluster.ExpectAsync("verify a b --since 2999-01-01", 2, "a past time");
        await cluster.Pair.AttachAsync(Since);
        await cluster.ExpectAsync("verify a b --since 2001-01-01", 0, "8 records.");
    });

    private static async Task<List<string>> TextsAsync(RegionClient region) =>
        [await region.TextsAsync("events-0"), await region.TextsAsync("idle-0"), await region.TextsAsync("table-0")];

    private static Task RunAsync(Func<TestCluster, RegionClient, RegionClient, Task> test) =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            var a = cluster.A.Client;
            foreach (var topic in (string[])["events", "idle", "table"])
            {
                await a.RunAsync(new CreateTopic(topic, 1));
                await a.AppendAsync($"{topic}-0", "old", "older");
            }

            await cluster.AdvanceAsync(Age);
            await a.AppendAsync("events-0", "new");
            await a.AppendAsync("table-0", "new");
            await cluster.ExpectAsync("topics alter table --config cleanup.policy=compact,delete --yes -c a");
            await test(cluster, a, cluster.B.Client);
        });
}
