using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Procedures;
using Baton.Core.Metadata;
using Baton.Core.Restore;

namespace Baton.Cluster.Tests.Restore;

/// <summary><c>baton topics restore</c> without <c>--at</c>: it reuses no offset, and can be repeated and undone.</summary>
public sealed class DeletedTopicRestoreTests
{
    private const string Replace = "topics restore orders --replace --yes";
    private const string Skip = "POST /restore/skip";
    private const int Used = 10;

    [Fact, Tier(Tier.Nightly)]
    public Task The_undo_of_a_replacement_reuses_no_offset_and_can_be_pasted_twice() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        await orders.WriteAsync("orders", "d");
        await cluster.ExpectAsync(orders.Restore("--replace"));
        Assert.Equal(4, await orders.WriteAsync("orders", "between", "between"));
        var undo = $"{await UndoLineAsync(cluster)} --yes";

        await cluster.ExpectAsync(undo, 0, "Restored topic orders");
        Assert.Equal(6, await orders.WriteAsync("orders", "after"));
        await cluster.ExpectAsync(undo, 0, "already");

        Assert.Equal("0:a 1:b 2:c 3:d 6:after", await orders.ReadAsync("orders"));
    });

    [Fact]
    public Task The_undo_of_each_deletion_can_be_pasted_twice() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        for (var offset = 3; offset < 5; offset++)
        {
            var id = (await orders.Primary.TopicsAsync()).Single().TopicId;
            await cluster.ExpectAsync("topics delete orders --yes");
            var undo = await UndoLineAsync(cluster, $" orders --id {id}");

            await cluster.ExpectAsync(undo, 0, "Restored topic orders");
            Assert.Equal(offset, await orders.WriteAsync("orders", "new"));
            await cluster.ExpectAsync(undo, 0, "already");
            await cluster.ExpectAsync($"topics restore orders --id {id + 1}", 1, "no deleted topic");
        }

        Assert.Equal("0:a 1:b 2:c 3:new 4:new", await orders.ReadAsync("orders"));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("--replace --yes", "orders")]
    [InlineData("--as Old", "Old")]
    [InlineData("--as Old --replace --yes", "Old")]
    public Task A_repeated_restore_without_an_id_changes_nothing(string options, string target) => RunAsync(async cluster =>
    {
        var orders = await RecreateAsync(cluster);
        await cluster.ExpectAsync($"topics restore orders {options}");
        var offset = await orders.WriteAsync(target, "new");

        await cluster.ExpectAsync($"topics restore orders {options}", 0, "already");

        Assert.Equal($"0:a 1:b 2:c {offset}:new", await orders.ReadAsync(target));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_was_deleted_after_a_restore_is_no_repeat_of_it() => RunAsync(async cluster =>
    {
        var orders = await RecreateAsync(cluster);
        await cluster.ExpectAsync("topics restore orders --as old");
        await orders.MarkAsync();
        await cluster.ExpectAsync("topics delete orders --yes");

        await cluster.ExpectAsync("topics restore orders --as old --replace --yes", 0, "Restored topic");

        Assert.StartsWith("0:x ", await orders.ReadAsync("old"), StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_dry_run_counts_the_messages_that_would_leave_and_changes_nothing() => RunAsync(async cluster =>
    {
        var orders = await RecreateAsync(cluster);

        await cluster.ExpectAsync("topics restore orders --replace --dry-run", 0, $"about {Used} messages");

        Assert.StartsWith("0:x ", await orders.ReadAsync("orders"), StringComparison.Ordinal);
        await cluster.ExpectAsync(Replace);
        await orders.WriteAsync("orders", "behind the gap");
        var replaced = (await orders.Primary.SendAsync<MetadataAnswer>("metadata/deleted-topics")).Value.DeletedTopics![0].TopicId;
        await cluster.ExpectAsync($"topics restore orders --id {replaced} --replace --dry-run", 0, "about 4 messages");
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(null)]
    [InlineData("kept")]
    public Task The_http_route_skips_the_offsets_of_a_topic_that_has_lost_the_name_before(string? newName) => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        var first = (await orders.Primary.TopicsAsync()).Single().TopicId;
        await RecreateAsync(orders);
        await cluster.ExpectAsync("topics delete orders --yes");
        await (newName is null ? Task.CompletedTask : cluster.ExpectAsync($"topics restore orders --as {newName}"));

        var written = await orders.Primary.RunAsync(new RestoreTopic("orders", first));

        Assert.Equal(written.LastLsn, (await orders.Primary.TopicsAsync()).Single(t => t.Name == "orders").TopicId);
        Assert.Equal(Used, await orders.AssertRestoredAsync("orders", Used));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Producers_wait_for_the_skip_while_other_topics_are_created() => RunAsync(async cluster =>
    {
        var orders = await RecreateAsync(cluster);
        var (producer, _) = await Producer.InitAsync(orders.NewClient());
        var (restore, skips) = await RestoreCommandTests.HoldAsync(cluster, Replace, "skip");

        var sent = producer.SendAsync("orders", 0, new Message(-1, "k", "during"));
        Assert.False((await orders.Primary.AppendOnceAsync("orders-0", host: cluster.A.Nodes[0].Host)).IsSuccess);
        await cluster.ExpectAsync("topics create other");
        Assert.False(sent.IsCompleted);
        skips.Remove();

        Assert.True((await restore).Succeeded);
        Assert.Equal(Used, (await sent).Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task No_offset_is_acknowledged_twice_under_a_running_producer() =>
        TestCluster.RunAsync(new() { Nodes = 3, Gateways = 1 }, async cluster =>
        {
            var orders = await RecreateAsync(cluster);
            var (producer, _) = await Producer.InitAsync(orders.NewClient());
            List<long> offsets = [Used - 1];

            var restore = cluster.ExpectAsync(Replace);
            for (var isLast = false; !isLast;)
            {
                isLast = restore.IsCompleted;
                offsets.Add((await producer.SendAsync("orders", 0, new Message(-1, "k", "v"))).Offset);
            }

            await restore;
            Assert.Equal(offsets.Distinct().Order(), offsets);
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true, "3:paid ")]
    [InlineData(false, "")]
    public Task A_transaction_that_is_open_across_the_skip_ends_as_its_producer_decides(bool commits, string paid) =>
        RunAsync(async cluster =>
        {
            var orders = await Orders.CreateAsync(cluster);
            var payments = await TransactionalProducer.InitAsync(orders.NewClient(), "payments");
            await payments.AddPartitionsAsync([new("orders", [0])]);
            await payments.SendAsync("orders", 0, new Message(-1, "k", "paid"));
            await RecreateAsync(orders);
            await cluster.ExpectAsync(Replace);

            await payments.EndAsync(commits);

            var expected = $"0:a 1:b 2:c {paid}{await orders.WriteAsync("orders", "new")}:new";
            await cluster.EventuallyAsync("it has ended", async () => await orders.ReadAsync("orders") == expected);
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_skip_survives_a_kill_before_and_after_each_step(bool killsMetadataLeader) =>
        StepPoint.SweepAsync(step => StepPoint.RunAsync(new() { Nodes = 2, Gateways = 1 }, step, async cluster =>
        {
            var orders = await RecreateAsync(cluster);
            var victim = await orders.Primary.LeaderAsync(Core.Cluster.MetadataChannel.Name);
            var point = new StepPoint(cluster, step, () => victim.Kill(StepPoint.Outage));
            foreach (var (node, route) in cluster.A.Nodes.SelectMany(_ => (string[])["POST /close", Skip], (node, route) => (node, route)))
            {
                Tap.Intercept(node, route, async (http, next) =>
                {
                    victim = killsMetadataLeader ? victim : node;
                    point.Passed($"before {route}");
                    var response = await ResponseFaults.CaptureAsync(http, next);
                    point.Passed(route);
                    await http.Response.Body.WriteAsync(response);
                });
            }

            var restore = cluster.Operator.RunAsync(Replace);
            var wasInterrupted = await point.InterruptsAsync(restore);
            await restore;
            await cluster.Operator.InsistAsync(Replace);

            Assert.Equal(Used, await orders.AssertRestoredAsync("orders", Used));
            return wasInterrupted;
        }));

    [Theory, Tier(Tier.Nightly)]
    [InlineData(null, false)]
    [InlineData(null, true)]
    [InlineData("rpo 0", true)]
    public Task A_new_primary_reuses_no_offset(string? rpo, bool isForced) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var orders = await RecreateAsync(pair.Cluster);
        await (rpo is null ? Task.CompletedTask : pair.Cluster.ExpectAsync($"{rpo} --yes -c a"));

        await pair.Cluster.ExpectAsync($"{Replace} -c a");
        await pair.UntilEqualAsync();
        await pair.Cluster.Operator.InsistAsync("verify a b");
        await (isForced ? pair.SupersedeAsync() : pair.SwitchOverAsync());

        await pair.Cluster.ExpectAsync($"{Replace} -c b", 0, "already");
        await orders.AssertRestoredAsync("orders", Used);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(null)]
    [InlineData("rpo 0")]
    public Task Before_the_skip_the_pair_is_not_equal_and_a_promotion_leaves_a_large_gap(string? rpo) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, orders) = (pair.Cluster, await RecreateAsync(pair.Cluster));
            await (rpo is null ? Task.CompletedTask : cluster.ExpectAsync($"{rpo} --yes -c a"));
            await pair.UntilEqualAsync();
            var (restore, _) = await RestoreCommandTests.HoldAsync(cluster, $"{Replace} -c a", "skip");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

            Assert.False((await pair.Primary.MirrorAsync()).Links.Single().IsEqual);
            await pair.SupersedeAsync();
            await restore;

            Assert.StartsWith("0:a 1:b 2:c", await orders.ReadAsync("orders"), StringComparison.Ordinal);
            Assert.InRange(await orders.WriteAsync("orders", "new"), 1L << 31, long.MaxValue);
        });

    /// <summary>Deletes the topic, and creates another of its name with <see cref="Used"/> messages.</summary>
    private static async Task<Orders> RecreateAsync(Orders orders)
    {
        await orders.Primary.RunAsync(new DeleteTopic("orders"));
        await orders.Primary.RunAsync(new CreateTopic("orders", 1));
        await orders.WriteAsync("orders", [.. Enumerable.Repeat("x", Used)]);
        return orders;
    }

    private static async Task<Orders> RecreateAsync(TestCluster cluster) => await RecreateAsync(await Orders.CreateAsync(cluster));

    private static async Task<string> UndoLineAsync(TestCluster cluster, string part = "--id")
    {
        const string Prefix = "Undo: baton ";
        string? line = null;
        await cluster.EventuallyAsync("the timeline has the undo", async () =>
        {
            line = (await cluster.Operator.RunAsync("timeline")).Rows.SingleOrDefault(
                row => row.StartsWith(Prefix, StringComparison.Ordinal) && row.Contains(part, StringComparison.Ordinal));
            return line is not null;
        });
        return line![Prefix.Length..];
    }

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, test);
}
