using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Imports;
using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Mirror.KeptCutTests;
using static Baton.Cluster.Tests.Mirror.SyncTopicsTests;

namespace Baton.Cluster.Tests.Mirror;

/// <summary>Transactions and groups of a pair while the records of <c>extra</c> do not arrive.</summary>
public sealed class AddedTopicTests
{
    private const string Exclude = "attach b --exclude extra* --yes -c a", Include = "attach b --include * --yes -c a";

    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(15);

    [Theory]
    [InlineData("topics delete extra --yes -c a", "topics restore extra -c a")]
    [InlineData(Exclude, Include)]
    public Task A_promotion_keeps_the_commits_that_do_not_write_to_it(string remove, string add) => RunAsync(async (cluster, a, b) =>
    {
        await AddAsync(cluster, remove, add);
        var (archiver, shop) = (await ProducerAsync(cluster, "archiver"), await ProducerAsync(cluster, "shop"));

        await CommitAsync(archiver, "lost", ["extra"], reads: 1);
        await CommitAsync(shop, "first", ["pay"], reads: 2);
        await CommitAsync(shop, "second", ["pay"], reads: 3);
        await a.RunAsync(new CommitOffset("plain", "logs", 0, 7), new CommitOffset("plain", "extra", 0, 2));

        await PromoteAsync(cluster);
        Assert.Equal(("first second", ""), (await ReadAsync(b, "pay"), await ReadAsync(b, "extra")));
        Assert.Equal(["", "in 4", "extra 2, logs 7"], await OffsetsAsync(b, "archiver", "shop", "plain"));
    });

    [Fact]
    public Task A_commit_to_it_and_another_topic_is_rolled_back_with_all_that_follows_from_it() => RunAsync(async (cluster, a, b) =>
    {
        await AddAsync(cluster);
        var (both, shop, other) =
            (await ProducerAsync(cluster, "both"), await ProducerAsync(cluster, "shop"), await ProducerAsync(cluster, "other"));
        await CommitAsync(both, "before", ["pay"], reads: 1);
        await a.RunAsync(new CommitOffset("plain", "logs", 0, 1));

        await CommitAsync(both, "lost", ["extra", "pay"], reads: 2);
        await CommitAsync(other, "behind", ["pay", "logs"], reads: 2);
        await CommitAsync(shop, "kept", ["orders"], reads: 2);
        await a.AppendAsync("pay-0", "output");
        await a.RunAsync(new CommitOffset("plain", "logs", 0, 2));

        await PromoteAsync(cluster);
        Assert.Equal(("before", "", "kept"), (await ReadAsync(b, "pay"), await ReadAsync(b, "logs"), await ReadAsync(b, "orders")));
        Assert.Equal(["in 2", "", "in 3", "logs 1"], await OffsetsAsync(b, "both", "other", "shop", "plain"));
    });

    [Fact]
    public Task Held_commits_are_kept_once_their_own_topic_has_caught_up() => RunAsync(async (cluster, a, b) =>
    {
        await a.RunAsync(new CreateTopic("extra2", 1));
        await a.AppendAsync("extra2-0", "old");
        var resume = await AddAsync(cluster, beforeAdding: () => StallTopicAsync(cluster.A, "extra2"));
        await CommitAsync(await ProducerAsync(cluster, "both"), "kept", ["extra", "pay"], reads: 1);
        await CommitAsync(await ProducerAsync(cluster, "other"), "lost", ["extra2", "logs"], reads: 1);
        await cluster.ExpectEventuallyAsync("status -c b", 1, "Incomplete topics: extra, extra2.");

        resume();

        await cluster.ExpectEventuallyAsync("status -c b", 1, "Incomplete topics: extra2.");
        await PromoteAsync(cluster);
        Assert.Equal(("old kept", "kept", ""), (await ReadAsync(b, "extra"), await ReadAsync(b, "pay"), await ReadAsync(b, "logs")));
        Assert.Equal(["in 2", ""], await OffsetsAsync(b, "both", "other"));
    });

    [Fact]
    public Task The_clusters_are_equal_after_the_copy_and_no_switchover_comes_before() => RunAsync(async (cluster, a, b) =>
    {
        var resume = await AddAsync(cluster);
        await CommitAsync(await ProducerAsync(cluster, "both"), "kept", ["extra", "pay"], reads: 1);
        await cluster.AdvanceAsync(AWhile);
        Assert.False((await cluster.Operator.RunAsync("switchover b --yes -c a")).Succeeded);

        resume();

        await cluster.Pair.UntilEqualAsync();
        await cluster.ExpectEventuallyAsync("status -c b", 0);
        await cluster.Pair.SwitchOverAsync();
        Assert.Equal(("old kept", "kept"), (await ReadAsync(b, "extra"), await ReadAsync(b, "pay")));
    });

    [Theory]
    [InlineData("b", true, "before after")]
    [InlineData("a", false, "before after")]
    [InlineData("a", true, "before")]
    public Task A_new_metadata_leader_tears_no_commit(string region, bool writesToIt, string kept) => RunAsync(async (cluster, _, b) =>
    {
        await AddAsync(cluster);
        var (both, shop) = (await ProducerAsync(cluster, "both"), await ProducerAsync(cluster, "shop"));
        await (writesToIt ? CommitAsync(both, "lost", ["extra", "pay"], reads: 1) : Task.CompletedTask);
        await CommitAsync(shop, "before", ["orders"], reads: 1);
        await cluster.AdvanceAsync(AWhile);

        var restart = (region == "a" ? cluster.A : cluster.B).Nodes[0].RestartAsync();
        await (writesToIt ? CommitAsync(both, "lost", ["logs"], reads: 2) : Task.CompletedTask);
        await restart;
        await CommitAsync(shop, "after", ["orders"], reads: 2);

        await PromoteAsync(cluster);
        Assert.Equal((kept, "", ""), (await ReadAsync(b, "orders"), await ReadAsync(b, "pay"), await ReadAsync(b, "logs")));
    });

    [Theory]
    [InlineData("rpo 0 --yes -c a")]
    [InlineData("rpo 0 --topic pay --topic orders --yes -c a")]
    public Task Under_RPO_0_only_the_commit_that_writes_to_it_waits(string rpo) => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(rpo);
        TransactionalProducer? open = null;

        // The transaction must outlast `attach`, which may wait 30 s for the stalled topic.
        var resume = await AddAsync(cluster, beforeAdding: async () => open = await BeginTransferAsync(cluster.A, "extra", 120_000));

        var commit = open!.EndAsync(commits: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        await CommitAsync(await ProducerAsync(cluster, "shop"), "kept", ["orders"], reads: 1);
        await a.RunAsync(new CommitOffset("plain", "logs", 0, 7));

        await cluster.EventuallyAsync("b shows the commit", async () => await ReadAsync(b, "orders") == "kept");
        await AssertWaitsAsync(cluster, commit, resume);
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();
        Assert.Equal(("paid", "old logged"), (await ReadAsync(b, "pay"), await ReadAsync(b, "extra")));
    });

    [Fact]
    public Task A_chosen_topic_is_safe_again_before_the_copy_is_done() => RunAsync(async (cluster, _, _) =>
    {
        await cluster.ExpectAsync(Choose);
        await AddAsync(cluster, beforeAdding: async () => await CommitAsync(await ProducerAsync(cluster, "old"), "old", ["extra"], 1));
        await CommitAsync(await ProducerAsync(cluster, "archiver"), "lost", ["extra"], reads: 1);

        await cluster.ExpectEventuallyAsync("promote --force --dry-run -c b", 0, Safe);
        await cluster.ExpectAsync("rpo 0 --topic orders --yes -c a");
    });

    [Fact]
    public Task A_lag_limit_stops_no_commit_on_other_topics() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync("rpo 3000 --yes -c a");
        await AddAsync(cluster);
        var shop = await ProducerAsync(cluster, "shop");
        await CommitAsync(shop, "first", ["pay"], reads: 1);
        await cluster.AdvanceAsync(AWhile);

        await CommitAsync(shop, "second", ["pay"], reads: 2);
        await a.RunAsync(new CommitOffset("plain", "logs", 0, 7));

        await PromoteAsync(cluster);
        Assert.Equal("first second", await ReadAsync(b, "pay"));
    });

    [Fact]
    public Task The_secondary_serves_readers_except_where_a_commit_is_held() => RunAsync(async (cluster, _, b) =>
    {
        await AddAsync(cluster);

        await CommitAsync(await ProducerAsync(cluster, "both"), "held", ["extra", "pay"], reads: 1);
        await CommitAsync(await ProducerAsync(cluster, "shop"), "shown", ["orders"], reads: 1);
        await cluster.AdvanceAsync(AWhile);

        Assert.Equal(("shown", ""), (await ReadAsync(b, "orders"), await ReadAsync(b, "pay")));
        var lag = (await b.CallAsync<MirrorHealth>(cluster.B.Nodes[0].Host, "mirror/health")).Value.Lag!;
        Assert.Equal((false, "extra-0 pay-0"), (lag.IsCutStalled, string.Join(' ', lag.Channels.Order(StringComparer.Ordinal))));
    });

    [Fact]
    public Task Records_that_a_held_commit_has_read_are_not_deleted_on_the_secondary() => RunAsync(async (cluster, a, b) =>
    {
        await a.AppendAsync("in-0", "input");
        await AddAsync(cluster);
        await CommitAsync(await ProducerAsync(cluster, "both"), "lost", ["extra", "pay"], reads: 1);

        var admin = new AdminClient(new KafkaClient(cluster, "admin", new() { PinnedTo = cluster.A }));
        await admin.DeleteRecordsAsync(new(Guid.Empty, "in", 0), before: 1);

        await PromoteAsync(cluster);
        Assert.Equal("input", await ReadAsync(b, "in"));
    });

    [Fact]
    public Task The_dry_run_names_the_topics_that_new_patterns_drop_or_retire() => RunAsync(async (cluster, _, b) =>
    {
        await cluster.ExpectAsync(Exclude);
        await cluster.Pair.UntilEqualAsync();
        await b.RunAsync(new CreateTopic("extra-local", 1));

        var preview = await cluster.ExpectAsync("attach b --exclude pay --dry-run -c a", 0, "no longer mirrored: pay.");

        Assert.Contains("retires them: extra-local.", preview, StringComparison.Ordinal);
    });

    [Fact]
    public Task An_import_holds_no_commit_back() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var imported = await ImportedTopic.CreateAsync(pair.Primary);
        await pair.Primary.RunAsync(new CreateTopic("pay", 1), new CreateTopic("in", 1));
        await pair.UntilEqualAsync();
        await StallTopicAsync(pair.Cluster.A, "t");
        await imported.WriteAsync(0, 1, ImportedTopic.Batch([0]));

        await CommitAsync(await ProducerAsync(pair.Cluster, "shop"), "kept", ["pay"], reads: 1);

        await PromoteAsync(pair.Cluster);
        Assert.Equal("kept", await ReadAsync(pair.Primary, "pay"));
    });

    private static Task RunAsync(Func<TestCluster, RegionClient, RegionClient, Task> test) => SyncTopicsTests.RunAsync(
        async (cluster, a, b) =>
        {
            await a.RunAsync(
                new CreateTopic("extra", 1), new CreateTopic("orders", 1), new CreateTopic("in", 1), new CreateConsumerGroup("plain"));
            await test(cluster, a, b);
        });

    /// <summary>Has the pair begin a copy of <c>extra</c> that makes no progress. Returns what ends that.</summary>
    private static async Task<Action> AddAsync(
        TestCluster cluster, string remove = Exclude, string add = Include, Func<Task>? beforeAdding = null)
    {
        await (remove == Exclude ? Task.CompletedTask : cluster.A.Client.AppendAsync("extra-0", "old"));
        await cluster.ExpectAsync(remove);
        await cluster.Pair.UntilEqualAsync();
        await (remove == Exclude ? cluster.A.Client.AppendAsync("extra-0", "old") : Task.CompletedTask);
        var resume = await StallTopicAsync(cluster.A, "extra");
        await (beforeAdding?.Invoke() ?? Task.CompletedTask);
        await cluster.ExpectAsync(add);
        return resume;
    }

    private static async Task<(string Name, TransactionalProducer Client)> ProducerAsync(TestCluster cluster, string name) =>
        (name, await TransactionalProducer.InitAsync(new KafkaClient(cluster, name, new() { PinnedTo = cluster.A }), name));

    /// <summary>Writes the text to each topic, and commits offset <paramref name="reads"/> of <c>in</c> for the producer's group.</summary>
    private static async Task CommitAsync((string Name, TransactionalProducer Client) producer, string text, string[] topics, long reads)
    {
        await producer.Client.AddPartitionsAsync([.. topics.Select(topic => new TopicPartitions(topic, [0]))]);
        foreach (var topic in topics)
        {
            await producer.Client.SendAsync(topic, 0, new Message(-1, "key", text));
        }

        await producer.Client.SendOffsetsAsync(new GroupMetadata(producer.Name), "in", new TxnOffsetCommitPartition(0, reads));
        await producer.Client.EndAsync(commits: true);
    }

    private static async Task PromoteAsync(TestCluster cluster)
    {
        await cluster.AdvanceAsync(AWhile);
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();
        await cluster.EventuallyAsync(
            "the transactions are recovered", async () => (await cluster.B.Client.MirrorAsync()).Transactions is { IsDone: true });
    }

    private static async Task<string> ReadAsync(RegionClient region, string topic) =>
        string.Join(' ', (await region.ReadAsync(await region.ChannelOfAsync(topic))).Select(entry => entry.Text));

    /// <summary>Each group's offsets as the next LSNs, which are one above Kafka's offsets.</summary>
    private static Task<string[]> OffsetsAsync(RegionClient region, params string[] groups) => Task.WhenAll(groups.Select(async id =>
    {
        var offsets = (await region.SendAsync<MetadataAnswer>($"metadata/groups/{id}")).Value.Group!.Offsets!;
        return string.Join(", ", offsets.Where(o => o.Offset > 0).Select(o => $"{o.Topic} {o.Offset}"));
    }));
}
