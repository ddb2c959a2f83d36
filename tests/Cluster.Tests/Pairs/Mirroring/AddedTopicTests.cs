using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Import;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Pairs.Mirroring.KeptCutTests;
using static Baton.Cluster.Tests.Pairs.Mirroring.SyncTopicsTests;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>Transactions and groups of a pair while the records of the added topic <c>extra</c> do not arrive.</summary>
public sealed class AddedTopicTests
{
    private const string Exclude = "attach b --exclude extra* --yes -c a", Include = "attach b --include * --yes -c a";
    private const string RpoZero = "rpo 0 --yes -c a";

    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(15);

    private static readonly ClusterPlan TwoNodes = Pair.Plan with { Nodes = 2 };

    [Fact, Tier(Tier.Nightly)]
    public Task A_promotion_keeps_all_commits_in_the_other_topics() => RunAsync(async (cluster, a, b) =>
    {
        await AddAsync(cluster);
        var both = await ProducerAsync(cluster, "both");
        var other = await ProducerAsync(cluster, "other");

        await CommitAsync(both, "first", ["extra", "pay"], reads: 1);
        await CommitAsync(other, "second", ["pay", "logs"], reads: 2);
        await a.RunAsync(new CommitOffset("plain", "logs", 0, 7), new CommitOffset("plain", "extra", 0, 2));

        await PromoteAsync(cluster);
        Assert.Equal(["first second", "second", ""], await ReadAsync(b, "pay", "logs", "extra"));
        Assert.Equal(["in 2", "in 3", "extra 2, logs 7"], await OffsetsAsync(b, "both", "other", "plain"));
        Assert.Equal(["extra"], (await b.MirrorAsync()).Cut!.IncompleteTopics);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_commit_is_rolled_back_whole_if_another_of_its_topics_lacks_it() => RunAsync(async (cluster, _, b) =>
    {
        await AddAsync(cluster);
        var both = await ProducerAsync(cluster, "both");
        await CommitAsync(both, "kept", ["extra", "pay", "logs"], reads: 1);
        await cluster.AdvanceAsync(AWhile);
        await StallTopicAsync(cluster.A, "logs");

        await CommitAsync(both, "lost", ["extra", "pay", "logs"], reads: 2);

        await PromoteAsync(cluster);
        Assert.Equal(["kept", "kept"], await ReadAsync(b, "pay", "logs"));
        Assert.Equal(["in 2"], await OffsetsAsync(b, "both"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true, "paid")]
    [InlineData(false, "")]
    public Task Its_records_without_a_marker_are_aborted_by_a_promotion(bool commits, string paid) => RunAsync(async (cluster, a, b) =>
    {
        await a.RunAsync(new CreateTopic("extra2", 2));
        await cluster.ExpectAsync(Exclude);
        var transaction = await BeginTransferAsync(cluster.A, "extra2", 120_000);

        // Only its first partition arrives, so the topic never catches up.
        Tap.Intercept(cluster.A.Nodes[0], Records, MirrorTap.Change(r => r with { Topics = [.. r.Topics.Select(HideSecondPartition)] }));
        await a.AppendAsync("extra2-1", "never arrives");
        await cluster.ExpectAsync(Include);
        await cluster.EventuallyAsync(
            "its record has arrived",
            async () => (await b.GetAsync<MirrorStatus>("api/mirror?partitions=true")).Partitions!
                .Any(p => p is { Topic: "extra2", NextOffset: > 0 }));
        await StallTopicAsync(cluster.A, "extra2");
        await transaction.EndAsync(commits);

        await PromoteAsync(cluster);
        await b.AppendAsync("extra2-0", "next");
        await cluster.EventuallyAsync("no transaction is open", async () => await ReadAsync(b, "extra2") is ["next"]);
        Assert.Equal([paid], await ReadAsync(b, "pay"));
        Assert.Equal(0, (await b.MirrorAsync()).Transactions!.Aborted);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Each_topic_is_protected_when_it_has_caught_up() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(RpoZero);
        await a.RunAsync(new CreateTopic("extra2", 1));
        var resume = await AddAsync(cluster, beforeAdding: async () =>
        {
            await a.AppendAsync("extra2-0", "old");
            await StallTopicAsync(cluster.A, "extra2");
        });
        await CommitAsync(await ProducerAsync(cluster, "both"), "kept", ["extra", "pay"], reads: 1);
        await cluster.ExpectEventuallyAsync("status -c b", 1, "Incomplete topics: extra, extra2.");

        resume();

        await cluster.ExpectEventuallyAsync("status -c b", 1, "Incomplete topics: extra2.");
        await a.AppendAsync("extra-0", "last");
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();
        Assert.Equal(["old kept last", "kept"], await ReadAsync(b, "extra", "pay"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(RpoZero)]
    [InlineData("rpo 0 --topic extra* --yes -c a")]
    public Task A_topic_that_has_caught_up_waits_for_the_secondary_from_then_on(string rpo) => RunAsync(async (cluster, a, _) =>
    {
        await cluster.ExpectAsync(rpo);
        var resume = await AddAsync(cluster);
        await a.AppendAsync("extra-0", "does not wait");
        resume();
        await cluster.ExpectEventuallyAsync("status -c a", 0);

        await StallTopicAsync(cluster.A, "extra");
        await cluster.A.Nodes[0].RestartAsync();
        await cluster.AdvanceAsync(AWhile);

        Assert.Equal(503, (await a.AppendOnceAsync("extra-0", "waits", cluster.A.Nodes[0].Host)).Status);
        Assert.Null((await a.MirrorAsync()).Links[0].AddedTopics);
    });

    [Fact]
    public Task It_is_not_protected_until_the_secondary_has_heard_that_it_has_caught_up() => RunAsync(async (cluster, _, _) =>
    {
        var resumeMetadata = await CatchUpUnheardAsync(cluster);

        await AssertJoinsOnlyAfterAsync(cluster, resumeMetadata);
    });

    [Fact]
    public Task It_is_not_protected_while_the_secondary_lacks_one_of_its_records() => RunAsync(async (cluster, a, _) =>
    {
        await cluster.ExpectAsync(RpoZero);
        var resumeMetadata = await CatchUpUnheardAsync(cluster);
        var resumeRecords = await StallTopicAsync(cluster.A, "extra");
        await a.AppendOnceAsync("extra-0", "only at the primary", cluster.A.Nodes[0].Host);

        // The attempt that began before this record times out.
        await cluster.AdvanceAsync(3 * AWhile);
        resumeMetadata();

        await AssertJoinsOnlyAfterAsync(cluster, resumeRecords);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task It_is_not_protected_until_every_node_knows_that_its_writes_wait() => Pair.RunAsync(TwoNodes, async pair =>
    {
        var cluster = pair.Cluster;
        await cluster.ExpectAsync(Exclude);
        await pair.Primary.RunAsync(new CreateTopic("extra", 1));
        var leader = await pair.Primary.LeaderAsync(MetadataChannel.Name);
        var behind = Tap.Intercept(cluster.A.Nodes.Single(node => node != leader), "POST /mirror/barrier", async (http, next) =>
        {
            var request = await http.Request.ReadFromJsonAsync<BarrierRequest>(BatonJson.Options, http.RequestAborted);
            http.Request.Body.Position = 0;
            await (request!.MetadataLsn > 0 ? ResponseFaults.RejectAsync(http, ApiErrorCode.Unavailable) : next(http));
        });

        await cluster.ExpectAsync(Include);

        await AssertJoinsOnlyAfterAsync(cluster, behind.Remove);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task It_has_not_caught_up_by_an_acknowledgement_from_before_it_was_left_out() => RunAsync(async (cluster, a, _) =>
    {
        await a.AppendAsync("extra-0", "old");
        await cluster.Pair.UntilEqualAsync();
        await StallTopicAsync(cluster.A, "extra");
        await cluster.ExpectAsync(Exclude);

        await cluster.ExpectAsync(Include);

        await cluster.AdvanceAsync(AWhile / 3);
        Assert.Equal(new AddedTopics(["extra"], []), AddedAt(cluster.A));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task No_switchover_comes_before_the_end_of_the_copy() => RunAsync(async (cluster, _, b) =>
    {
        var resume = await AddAsync(cluster);
        await CommitAsync(await ProducerAsync(cluster, "both"), "kept", ["extra", "pay"], reads: 1);
        var open = await TransactionalProducer.InitAsync(new KafkaClient(cluster, "open", new()), "open", 300_000);
        await open.AddPartitionsAsync(new TopicPartitions("extra", [0]));
        await open.SendAsync("extra", 0, new Message(-1, "key", "open"));
        Assert.False((await cluster.Operator.RunAsync("switchover b --yes -c a")).Succeeded);

        resume();

        await cluster.Pair.SwitchOverAsync();
        await open.EndAsync(commits: true);
        await cluster.AdvanceAsync(AWhile);
        Assert.Equal(["old kept open", "kept"], await ReadAsync(b, "extra", "pay"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("a")]
    [ExtraData("b")]
    public Task The_cut_goes_on_under_a_new_metadata_leader(string region) => RunAsync(async (cluster, _, b) =>
    {
        await AddAsync(cluster);
        var both = await ProducerAsync(cluster, "both");
        await CommitAsync(both, "before", ["extra", "pay"], reads: 1);

        await (region == "a" ? cluster.A : cluster.B).Nodes[0].RestartAsync();
        await CommitAsync(both, "after", ["extra", "pay"], reads: 2);

        await PromoteAsync(cluster);
        Assert.Equal(["before after", ""], await ReadAsync(b, "pay", "extra"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(RpoZero)]
    [InlineData("rpo 0 --topic pay --topic extra --yes -c a")]
    [InlineData("rpo 3000 --yes -c a")]
    public Task No_RPO_makes_a_client_wait_for_it(string rpo) => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(rpo);
        await AddAsync(cluster);
        var both = await ProducerAsync(cluster, "both");
        await CommitAsync(both, "first", ["extra", "pay"], reads: 1);
        await cluster.AdvanceAsync(AWhile);

        await CommitAsync(both, "second", ["extra", "pay"], reads: 2);
        await a.AppendAsync("extra-0", "plain");
        await a.RunAsync(new CommitOffset("plain", "logs", 0, 7));

        Assert.Equal(["old first second plain"], await ReadAsync(a, "extra"));
        var status = await a.MirrorAsync();
        Assert.Contains(status.Problems, problem => problem.StartsWith("Not protected yet: extra.", StringComparison.Ordinal));
        Assert.DoesNotContain(status.Problems, problem => problem.Contains(" wait", StringComparison.Ordinal));
        Assert.InRange(status.Links[0].LagMs!.Value, 0, 1_000);
        Assert.InRange((await b.MirrorAsync()).Cut!.AgeMs!.Value, 0, 2_000);
        await PromoteAsync(cluster);
        Assert.Equal(["first second"], await ReadAsync(b, "pay"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promotion_under_RPO_0_is_lossless_except_for_it() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(RpoZero);
        await a.AppendAsync("logs-0", "first");
        await AddAsync(cluster);
        await BeginTransferAsync(cluster.A, "extra", 300_000);

        await cluster.ExpectAsync("promote --force --dry-run -c b", 0, "under RPO 0, except in extra");
        await PromoteAsync(cluster);

        Assert.Equal(PromotionMode.Lossless, (await b.MirrorAsync()).Cut!.Mode);
        await b.AppendAsync("pay-0", "next");
        await b.AppendAsync("extra-0", "next");
        await cluster.EventuallyAsync("the transaction is aborted", async () => await ReadAsync(b, "pay") is ["next"]);
        Assert.InRange((await b.ReadAsync("pay-0")).Single().Lsn, 1, LogGap.LsnsPerEpoch / 2);
        Assert.InRange((await b.ReadAsync("extra-0")).Single().Lsn, LogGap.LsnsPerEpoch, long.MaxValue);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_producer_whose_open_transaction_includes_it_can_abort_after_a_lossless_promotion() => RunAsync(async (cluster, _, _) =>
    {
        await cluster.ExpectAsync(RpoZero);
        await AddAsync(cluster);
        var open = await TransactionalProducer.InitAsync(new KafkaClient(cluster, "open", new()), "open", 300_000);
        await open.AddPartitionsAsync(new TopicPartitions("extra", [0]), new TopicPartitions("pay", [0]));
        await open.SendAsync("pay", 0, new Message(-1, "key", "open"));

        await PromoteAsync(cluster);

        var refusal = await Assert.ThrowsAsync<KafkaException>(() => open.EndAsync(commits: true));
        Assert.Equal(KafkaError.UnknownProducerId, refusal.Error);
        await open.EndAsync(commits: false);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_with_a_witness_promotes_itself_during_the_copy() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(RpoZero);
        await cluster.Pair.SetWitnessAsync(TimeSpan.FromSeconds(10));
        await AddAsync(cluster);
        await CommitAsync(await ProducerAsync(cluster, "both"), "kept", ["extra", "pay"], reads: 1);
        await cluster.AdvanceAsync(4 * AWhile);
        Assert.True((await a.MirrorAsync()).Witness!.IsProtected);
        await cluster.ExpectAsync("promote --force --dry-run -c b", 0, "Incomplete topics: extra.");

        cluster.A.KillForNow();

        await cluster.EventuallyAsync("b is promoted", async () => (await b.MirrorAsync()).Transactions is { IsDone: true });
        Assert.Equal(["kept"], await ReadAsync(b, "pay"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_automatic_failback_waits_for_the_commands_that_the_status_names() => RunAsync(async (cluster, a, b) =>
    {
        await cluster.ExpectAsync(RpoZero);
        await cluster.Pair.SetWitnessAsync(TimeSpan.FromSeconds(10));
        await AddAsync(cluster);
        await CommitAsync(await ProducerAsync(cluster, "both"), "kept", ["extra", "pay"], reads: 1);
        await cluster.AdvanceAsync(4 * AWhile);
        cluster.A.KillForNow();
        await cluster.EventuallyAsync("b is promoted", async () => (await b.MirrorAsync()).Transactions is { IsDone: true });

        await cluster.A.StartAsync();

        await cluster.AdvanceAsync(4 * AWhile);
        const string Salvage = "salvage --cluster a --records", Attach = "attach a --cluster b";
        await cluster.ExpectAsync("status -c b", 1, "The automatic failback waits");
        await cluster.ExpectAsync("status -c b", 1, $"`baton {Salvage}`. Then run `baton {Attach}`");
        await cluster.ExpectAsync("status -c a", 1);
        Assert.Equal(409, (await a.AppendOnceAsync("extra-0")).Status);
        Assert.Contains(Convert.ToBase64String("old"u8), (await cluster.Operator.RunAsync(Salvage)).Output, StringComparison.Ordinal);
        await cluster.ExpectAsync($"{Attach} --yes");
        await cluster.EventuallyAsync("the pair is protected", async () => (await b.MirrorAsync()).Witness is { IsProtected: true });
        await b.AppendAsync("extra-0", "next");
        await cluster.Operator.InsistAsync("verify b a");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_it_is_not_safe_among_the_chosen_topics() => RunAsync(async (cluster, a, _) =>
    {
        await cluster.ExpectAsync("rpo 0 --topic pay --topic extra --yes -c a");
        var resume = await AddAsync(cluster);
        await CommitAsync(await ProducerAsync(cluster, "both"), "kept", ["extra", "pay"], reads: 1);

        await cluster.ExpectEventuallyAsync("promote --force --dry-run -c b", 0, Safe);
        await cluster.ExpectAsync("promote --force --dry-run -c b", 0, "not safe yet: extra.");
        await cluster.ExpectAsync("rpo 0 --topic orders --yes -c a");

        resume();
        await cluster.ExpectEventuallyAsync("promote --force --dry-run -c b", 0, "safe in every promotion: extra, orders, pay.");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_secondary_serves_the_readers_of_all_other_topics() => RunAsync(async (cluster, _, b) =>
    {
        await AddAsync(cluster);

        await CommitAsync(await ProducerAsync(cluster, "both"), "shown", ["extra", "pay"], reads: 1);
        await cluster.AdvanceAsync(AWhile);

        Assert.Equal(["shown"], await ReadAsync(b, "pay"));
        var lag = (await b.CallAsync<MirrorHealth>(cluster.B.Nodes[0].Host, "mirror/health")).Value.Lag!;
        Assert.False(lag.IsCutStalled);
        Assert.Equal(["extra-0"], lag.Channels);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Exclude)]
    [ExtraData("topics delete extra --yes -c a")]
    public Task Its_removal_ends_the_copy(string remove) => RunAsync(async (cluster, _, _) =>
    {
        await AddAsync(cluster);

        await cluster.ExpectAsync(remove);

        await cluster.ExpectEventuallyAsync("status -c b", 0);
        await cluster.Pair.UntilEqualAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failback_that_leaves_it_out_keeps_it_whole_on_the_former_primary() => RunAsync(async (cluster, a, _) =>
    {
        await AddAsync(cluster);
        await CommitAsync(await ProducerAsync(cluster, "both"), "kept", ["extra", "pay"], reads: 1);
        await cluster.AdvanceAsync(AWhile);
        cluster.A.KillForNow();
        await cluster.ExpectAsync("promote --force --primary-timeout 1 --yes -c b", 0, "attach it with an --exclude");
        await cluster.A.StartAsync();
        await cluster.AdvanceAsync(AWhile);

        await cluster.ExpectEventuallyAsync("attach a --dry-run -c b", 0, "The copy of extra was incomplete at the promotion.");
        await cluster.Operator.InsistAsync("attach a --exclude extra --yes -c b");

        await cluster.ExpectEventuallyAsync("status -c a", 0);
        Assert.Equal(["old kept", "kept"], await ReadAsync(a, "extra", "pay"));
        Assert.Equal(409, (await a.AppendOnceAsync("extra-0")).Status);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_dry_run_names_the_topics_that_new_patterns_drop_or_retire() => SyncTopicsTests.RunAsync(async (cluster, _, _) =>
    {
        await cluster.ExpectAsync(Exclude);
        await cluster.Pair.CreateAtSecondaryAsync("extra-local");

        var preview = await cluster.ExpectAsync("attach b --exclude pay --dry-run -c a", 0, "no longer mirrored: pay.");

        Assert.Contains("retires them: extra-local.", preview, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_import_holds_no_commit_back() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var imported = await ImportedTopic.CreateAsync(pair.Primary);
        await pair.Primary.RunAsync(new CreateTopic("pay", 1), new CreateTopic("in", 1));
        await pair.UntilEqualAsync();
        await StallTopicAsync(pair.Cluster.A, "t");
        await imported.WriteAsync(0, 1, ImportedTopic.Batch([0]));

        await CommitAsync(await ProducerAsync(pair.Cluster, "shop"), "kept", ["pay"], reads: 1);

        await PromoteAsync(pair.Cluster);
        Assert.Equal(["kept"], await ReadAsync(pair.Primary, "pay"));
    });

    private static Task RunAsync(Func<TestCluster, RegionClient, RegionClient, Task> test) => SyncTopicsTests.RunAsync(
        async (cluster, a, b) =>
        {
            await a.RunAsync(
                new CreateTopic("extra", 1), new CreateTopic("orders", 1), new CreateTopic("in", 1), new CreateConsumerGroup("plain"));
            await test(cluster, a, b);
        });

    /// <summary>Has the pair begin a copy of <c>extra</c> that makes no progress. Returns what ends that.</summary>
    private static async Task<Action> AddAsync(TestCluster cluster, Func<Task>? beforeAdding = null)
    {
        await cluster.ExpectAsync(Exclude);
        await cluster.Pair.UntilEqualAsync();
        await cluster.A.Client.AppendAsync("extra-0", "old");
        var resume = await StallTopicAsync(cluster.A, "extra");
        await (beforeAdding?.Invoke() ?? Task.CompletedTask);
        await cluster.ExpectAsync(Include);
        return resume;
    }

    /// <summary>Lets <c>extra</c> catch up while the secondary gets no metadata. Returns what ends that.</summary>
    private static async Task<Action> CatchUpUnheardAsync(TestCluster cluster)
    {
        var resumeRecords = await AddAsync(cluster);
        await cluster.AdvanceAsync(AWhile);
        var resumeMetadata = await StallAsync(cluster.A, SyncTopicsTests.Metadata);
        resumeRecords();
        await cluster.UntilAsync("it has caught up", () => AddedAt(cluster.A) is not { Copying: [_, ..] });
        return resumeMetadata;
    }

    private static async Task AssertJoinsOnlyAfterAsync(TestCluster cluster, Action resume)
    {
        await cluster.AdvanceAsync(AWhile);
        Assert.Equal(new AddedTopics([], ["extra"]), AddedAt(cluster.A));
        resume();
        await cluster.UntilAsync("it is protected", () => AddedAt(cluster.A) is null);
    }

    private static AddedTopics? AddedAt(Region primary) => primary.Nodes[0].Service<MetadataCopy>().State.Mirror!.Added;

    private static TopicPositions HideSecondPartition(TopicPositions topic) =>
        topic with { Partitions = [.. topic.Partitions.Select(p => p.Partition == 1 ? p with { Partition = 99 } : p)] };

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

    private static Task<string[]> ReadAsync(RegionClient region, params string[] topics) => Task.WhenAll(topics.Select(
        async topic => string.Join(' ', (await region.ReadAsync(await region.ChannelOfAsync(topic))).Select(entry => entry.Text))));

    /// <summary>Each group's offsets as the next LSNs, which are one above Kafka's offsets.</summary>
    private static Task<string[]> OffsetsAsync(RegionClient region, params string[] groups) => Task.WhenAll(groups.Select(async id =>
    {
        var offsets = (await region.SendAsync<MetadataAnswer>($"metadata/groups/{id}")).Value.Group!.Offsets!;
        return string.Join(", ", offsets.Where(o => o.Offset > 0).Select(o => $"{o.Topic} {o.Offset}"));
    }));
}
