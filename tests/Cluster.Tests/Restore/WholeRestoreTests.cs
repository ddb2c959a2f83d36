using System.Globalization;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Kafka.Messages;
using Baton.Node.Cluster;
using Baton.Node.Metadata;
using Baton.Node.Restore.Copying;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Restore;

/// <summary>Restores keep transactions whole. The application reads <c>orders</c>, and writes <c>pay</c> and <c>state</c>.</summary>
public sealed class WholeRestoreTests
{
    private const string All = "orders pay state";

    [Fact, Tier(Tier.Nightly)]
    public Task A_commit_behind_an_open_transaction_returns_whole_and_the_open_one_not_at_all() => RunAsync(async (cluster, orders, at) =>
    {
        var preview = await cluster.ExpectAsync($"topics restore {All} --at {at} --replace --dry-run", 0, "that were open then: slow");
        Assert.Contains("Up to 3 messages would leave", preview, StringComparison.Ordinal);

        await cluster.ExpectAsync($"topics restore {All} --at {at} --replace --yes", 0, "Restored topic state");

        await AssertRestoredAsync(orders);
        Assert.Equal(3, (await cluster.ExpectAsync("timeline")).Split("Undo: baton topics restore").Length - 1);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task One_topic_returns_whole_too_and_the_option_that_asks_for_that_changes_nothing() => RunAsync(async (cluster, orders, at) =>
    {
        await cluster.ExpectAsync($"topics restore pay --at {at} --replace --yes");

        Assert.Equal("1:quick", await orders.ReadAsync("pay"));
        await cluster.ExpectAsync($"topics restore pay --at {at} --replace --yes", 0, "Nothing was changed");
    });

    [Fact]
    public Task An_HTTP_request_cannot_ask_for_torn_transactions() => RunAsync(async (cluster, orders, at) =>
    {
        var request = new TopicRestoreRequest("pay", DateTimeOffset.Parse(at, CultureInfo.InvariantCulture), "copy");

        var past = await cluster.Operator.GetAsync(cluster.A, RestoreRoutes.ReadPastPartition.At("pay-0").WithEscaped(InQuery.At, at));
        var begun = await cluster.Operator.GetAsync(cluster.A, RestoreRoutes.RestoreTopic.Sending(request).As<OperationAccepted>());
        await cluster.ExpectAsync($"topics restore --follow {begun!.OperationId}");

        Assert.NotNull(past!.Transactions!.Decisions);
        Assert.Equal("1:quick", await orders.ReadAsync("copy"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Copies_under_other_names_agree_with_each_other() => RunAsync(async (cluster, orders, at) =>
    {
        await cluster.ExpectAsync($"topics restore {All} --at {at} --as before", 1, "'before-*'");
        await cluster.ExpectAsync($"topics restore {All}", 2, "need --at");

        await cluster.ExpectAsync($"topics restore {All} --at {at} --as *-before --with-groups");

        await AssertRestoredAsync(orders, "-before");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_group_that_reads_another_topic_too_is_named_with_the_option_that_returns_it() => RunAsync(async (cluster, orders, _) =>
    {
        await new GroupMember(orders.NewClient(), "billing", "pay").CommitAsync(0, 0);
        var at = await orders.MarkAsync();

        await cluster.ExpectAsync($"topics restore pay state --at {at} --replace --dry-run", 0, "add --group billing");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_named_group_returns_in_its_input_once_it_has_stopped_and_only_once() => RunAsync(async (cluster, orders, at) =>
    {
        var command = $"topics restore pay state --group billing --at {at} --replace --yes";
        var input = await orders.PartitionAsync("orders");
        var member = new GroupMember(orders.NewClient(), "billing", "orders");
        await cluster.ExpectAsync($"topics restore pay --group unknown --at {at} --replace --yes", 1, "had no committed offsets");
        await member.JoinAsync();

        var restore = cluster.ExpectAsync(command, 0, "Stop its consumers");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.EndsWith(":later", await orders.ReadAsync("pay"), StringComparison.Ordinal);
        await member.LeaveAsync();
        await restore;

        await AssertRestoredAsync(orders);
        var restarted = new GroupMember(orders.NewClient(), "billing", "orders");
        await restarted.CommitAsync(0, 2);
        await cluster.ExpectAsync(command, 0, "Nothing was changed");
        Assert.Equal(2, (await restarted.FetchOffsetsAsync([input]))[0]);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_request_that_overlaps_an_earlier_one_is_restored_whole_and_says_so() => RunAsync(async (cluster, orders, at) =>
    {
        await cluster.ExpectAsync($"topics restore pay --at {at} --replace --yes");
        await orders.WriteAsync("pay", "new");

        await cluster.ExpectAsync($"topics restore {All} --at {at} --replace --yes", 0, "This overlaps restore-");
        await cluster.ExpectAsync($"topics restore state pay orders --at {at} --replace", 0, "Nothing was changed");

        await AssertRestoredAsync(orders);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task No_topic_is_replaced_if_the_last_cannot_be_copied() => RunAsync(async (cluster, orders, at) =>
    {
        var (before, copies) = (await orders.ReadAsync("pay"), 0);
        var damage = Tap.Rewrite<CopyProgress>(
            cluster.A.Nodes[0], "POST /restore/copy", (_, copied) => ++copies < 3 ? copied : copied with { NextOffset = 0 });

        await cluster.ExpectAsync($"topics restore {All} --at {at} --replace --yes", 1, "was planned to end");

        Assert.Equal((All, before), (string.Join(' ', await orders.TopicsAsync()), await orders.ReadAsync("pay")));
        damage.Remove();
        await cluster.ExpectAsync($"topics restore {All} --at {at} --replace --yes");
        await AssertRestoredAsync(orders);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_keeps_the_partitions_that_it_got_during_the_copy() => RunAsync(async (cluster, orders, at) =>
    {
        var (restore, copying) = await RestoreCommandTests.HoldAsync(cluster, $"topics restore pay --at {at} --replace --yes", "copy");
        await orders.Primary.RunAsync(new GrowTopic("pay", 3));

        copying.Remove();

        Assert.True((await restore).Succeeded);
        Assert.Equal(3, cluster.A.Nodes[0].Service<MetadataCopy>().State.Topics["pay"].PartitionCount);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_transaction_that_is_open_at_the_swap_is_aborted() => RunAsync(async (cluster, orders, at) =>
    {
        var open = await BeginAsync(orders, "late", "pay");

        await cluster.ExpectAsync($"topics restore {All} --at {at} --replace --yes");

        await Assert.ThrowsAsync<KafkaException>(() => open.AddPartitionsAsync(new TopicPartitions("state", [0])));
        await AssertRestoredAsync(orders);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("pay")]
    [InlineData(All)]
    public Task A_transaction_cannot_commit_between_the_swap_and_the_opening(string topics) => RunAsync(async (cluster, orders, at) =>
    {
        await orders.Primary.RunAsync(new CreateTopic("receipts", 1));
        var open = await BeginAsync(orders, "late", "pay", "receipts");
        var unrelated = await BeginAsync(orders, "unrelated", "receipts");
        var command = $"topics restore {topics} --at {at} --replace --yes";
        var (restore, copying) = await RestoreCommandTests.HoldAsync(cluster, command, "copy");
        var placing = Tap.Reject(cluster.A.ControlPlane, $"POST /{TopologyRoutes.CreateTopicChannelsPath}", 503);
        var metadata = cluster.A.Nodes[0].Service<MetadataCopy>();
        copying.Remove();
        await cluster.UntilAsync("it has swapped", () => metadata.State.Restores is [{ State: RestoreState.Swapped }]);

        await Assert.ThrowsAsync<KafkaException>(() => open.EndAsync(commits: true));
        await unrelated.EndAsync(commits: true);

        placing.Remove();
        Assert.True((await restore).Succeeded);
        await cluster.EventuallyAsync("both have ended", async () => await orders.ReadAsync("receipts") == "1:unrelated");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_transaction_fails_if_a_deleted_topic_replaces_one_of_its_topics() => RunAsync(async (cluster, orders, _) =>
    {
        await orders.Primary.RunAsync(new DeleteTopic("pay"), new CreateTopic("pay", 1));
        var open = await BeginAsync(orders, "late", "pay", "state");

        await cluster.ExpectAsync("topics restore pay --replace --yes");

        await Assert.ThrowsAsync<KafkaException>(() => open.EndAsync(commits: true));
        Assert.DoesNotContain(":late ", $"{await orders.ReadAsync("state")} ", StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(-4)]
    [InlineData(4)]
    public Task A_partition_whose_leaders_clock_is_wrong_has_the_same_transactions(int seconds) => RunAsync(async (cluster, _, text) =>
    {
        var (node, at) = (cluster.A.Nodes[0], DateTimeOffset.Parse(text, CultureInfo.InvariantCulture));
        var (logs, then) = (node.Service<PastLogs>(), await node.Service<MetadataHistory>().AtAsync(at, default));
        var (copied, end) = (new List<long>(), 0L);

        var plan = await logs.PlanAsync(new("pay-0", at.AddSeconds(seconds)), then, default);
        await logs.CopyAsync(
            plan,
            (batches, offset, _) =>
            {
                copied.AddRange(batches.Select(batch => batch.FirstOffset));
                return Task.FromResult(end = offset);
            },
            default);

        Assert.Equal([1], copied);
        Assert.Null(plan.CheckCopy(end));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_plan_of_the_previous_release_that_ends_before_an_open_transaction_is_copied() => RunAsync(async (cluster, orders, _) =>
    {
        Tap.Rewrite<PastPartition>(
            cluster.A.Nodes[0],
            "POST /restore/plan",
            (_, plan) => plan with { EndOffset = 4, Transactions = new PastTransactions(plan.EndOffset, MinEndOffset: 2, ["later"]) });

        await cluster.ExpectAsync($"topics restore pay --at {await orders.MarkAsync()} --as copy");

        Assert.Equal("0:slow 1:quick", await orders.ReadAsync("copy"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(null)]
    [InlineData("copy")]
    [InlineData("skip")]
    public Task A_promoted_secondary_completes_it_from_its_own_logs(string? step) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        var (orders, at) = await PrepareAsync(cluster);
        var command = $"topics restore {All} --at {at} --replace";
        var held = step is null ? default : await RestoreCommandTests.HoldAsync(cluster, $"{command} --yes -c a", step);
        await pair.UntilEqualAsync();
        await pair.SupersedeAsync();
        if (step is not null)
        {
            held.Tap.Remove();
            Assert.False((await held.Restore).Succeeded);
            await cluster.ExpectEventuallyAsync("topics restore --list -c b", 0, step == "skip" ? "done" : "failed");
        }

        await cluster.ExpectAsync($"{command} --yes -c b");

        await AssertRestoredAsync(orders);
    });

    private static Task RunAsync(Func<TestCluster, Orders, string, Task> test) => TestCluster.RunAsync(
        KafkaScenario.Smallest,
        async cluster =>
        {
            var (orders, at) = await PrepareAsync(cluster);
            await test(cluster, orders, at);
        });

    /// <summary>At the time that it returns, <c>slow</c> is open at offset 0, and <c>quick</c> has committed at offset 1.</summary>
    private static async Task<(Orders, string At)> PrepareAsync(TestCluster cluster)
    {
        var orders = await Orders.CreateAsync(cluster);
        await orders.Primary.RunAsync(new CreateTopic("pay", 1), new CreateTopic("state", 1));
        var slow = await BeginAsync(orders, "slow", "pay", "state");
        await CommitAsync(await BeginAsync(orders, "quick", "pay", "state"), 1);
        var at = await orders.MarkAsync();
        await CommitAsync(slow, 2);
        await CommitAsync(await BeginAsync(orders, "later", "pay", "state"), 3);
        return (orders, at);

        static async Task CommitAsync(TransactionalProducer producer, long offset)
        {
            await producer.SendOffsetsAsync(new GroupMetadata("billing"), "orders", new TxnOffsetCommitPartition(0, offset));
            await producer.EndAsync(commits: true);
        }
    }

    private static async Task<TransactionalProducer> BeginAsync(Orders orders, string name, params string[] topics)
    {
        var producer = await TransactionalProducer.InitAsync(orders.NewClient(), name);
        await producer.AddPartitionsAsync([.. topics.Select(topic => new TopicPartitions(topic, [0]))]);
        await Task.WhenAll(topics.Select(topic => producer.SendAsync(topic, 0, new Message(-1, name, name))));
        return producer;
    }

    private static async Task AssertRestoredAsync(Orders orders, string suffix = "")
    {
        var input = await orders.PartitionAsync($"orders{suffix}");
        Assert.Equal(["0:a 1:b 2:c", "1:quick", "1:quick"], await Task.WhenAll(All.Split(' ').Select(t => orders.ReadAsync(t + suffix))));
        Assert.Equal(1, (await new GroupMember(orders.NewClient(), "billing", input.Topic).FetchOffsetsAsync([input]))[0]);
        Assert.DoesNotContain(await orders.TopicsAsync(), RestoreRun.IsStagingName);
    }
}
