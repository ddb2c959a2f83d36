using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Kafka;
using Baton.Kafka.Messages;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Restore;

/// <summary><c>baton topics restore --at</c> in one cluster.</summary>
[Tier(Tier.Quick)]
public sealed class RestoreCommandTests
{
    [Fact]
    public Task Deleted_records_and_a_deleted_group_return_under_another_name() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        await orders.Primary.RunAsync(new DeleteConsumerGroup("billing"));

        var preview = await cluster.Operator.RunAsync(orders.Restore("--as Before --with-groups --dry-run"));
        Assert.EndsWith("0..2 3..4", preview.Row("0 0..2"), StringComparison.Ordinal);
        Assert.Contains("billing", preview.Output, StringComparison.Ordinal);
        Assert.Equal(["orders"], await orders.TopicsAsync());
        await cluster.ExpectAsync(orders.Restore("--as Before --with-groups --reason oops"), 0, "Restored topic orders as Before");

        Assert.Equal(5, await orders.AssertRestoredAsync("Before", withGroups: true));
        Assert.Equal("", await orders.ReadAsync("orders"));
        await cluster.ExpectAsync("timeline", 0, "oops");
        await cluster.ExpectAsync(orders.Restore("--as Before"), 0, "already");
        Assert.DoesNotContain("baton.", await cluster.ExpectAsync("topics Before"), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_wrong_retention_is_undone_with_the_configs_of_that_time() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster, "cleanup.policy=compact");
        await cluster.ExpectAsync("topics alter orders --config cleanup.policy=delete --config retention.ms=1000 --yes");
        await cluster.EventuallyAsync("the records expire", async () => await orders.ReadAsync("orders") == "", TimeSpan.FromSeconds(5));

        await cluster.ExpectAsync(orders.Restore("--replace"), 0, "cleanup.policy returns to compact");

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await orders.AssertRestoredAsync("orders", usedOffsets: 3);
        using var broker = await cluster.ConnectAsync(cluster.A);
        Assert.Empty(await broker.ErrorsAsync(new AlterConfigsRequest([new(2, "orders", [])], ValidateOnly: false)));
        Assert.Equal("orders:1", (await orders.Primary.TopicsAsync()).Single().Config["baton.restored.from"]);
    });

    [Fact]
    public Task An_overwritten_table_returns_after_its_compaction() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster, "cleanup.policy=compact", "segment.ms=1000", "min.cleanable.dirty.ratio=0");
        await cluster.EventuallyAsync(
            "the table is compacted",
            async () => await orders.WriteAsync("orders", "x", "y", "z") > 0 && !(await orders.ReadAsync("orders")).Contains('a'),
            TimeSpan.FromSeconds(5));

        await cluster.ExpectAsync(orders.Restore("--replace"));

        await orders.AssertRestoredAsync("orders", usedOffsets: 6);
    });

    [Fact]
    public Task A_replacement_can_be_repeated_with_a_better_time_and_be_undone() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        await cluster.ExpectAsync($"topics restore orders --at {await orders.MarkAsync()} --replace --yes");
        Assert.Equal(5, await orders.WriteAsync("orders", "f"));
        await orders.Primary.RunAsync(new GrowTopic("orders", 40));

        var output = await cluster.ExpectAsync(orders.Restore("--replace"));

        Assert.Equal(6, await orders.AssertRestoredAsync("orders"));
        Assert.Equal(40, (await orders.Primary.TopicsAsync()).Single().Partitions.Count);
        var undo = output.Split('`')[^2];
        await cluster.ExpectAsync("timeline", 0, $"Undo: {undo}");
        await cluster.ExpectAsync($"{undo["baton ".Length..]} --yes");
        Assert.Equal("5:f", await orders.ReadAsync("orders"));
        var error = await cluster.ExpectAsync("topics restore orders --at 2001-01-01 --as x", 1, "earliest possible time is ");
        Assert.True(string.CompareOrdinal(EarliestIn(error), orders.At) < 0, error);
    });

    [Fact]
    public Task A_deleted_topic_returns_under_its_name() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        await orders.Primary.RunAsync(new DeleteTopic("orders"));

        await cluster.ExpectAsync($"topics restore orders --at {await orders.MarkAsync()}", 1, "It was deleted at");
        await cluster.ExpectAsync($"topics restore orders --at {orders.At}");

        await orders.AssertRestoredAsync("orders");
    });

    [Fact]
    public Task An_impossible_request_changes_nothing_and_the_earliest_time_in_its_error_works() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);

        await cluster.ExpectAsync($"topics restore orders --at {orders.At}", 1, "--replace");
        await cluster.ExpectAsync($"topics restore unknown --at {orders.At}", 1, "no topic unknown");
        await cluster.ExpectAsync(orders.Restore("--as a/b"), 1, "not a valid topic name");
        await cluster.ExpectAsync("topics restore orders --at 2999-01-01 --as x", 1, "future");
        var error = await cluster.ExpectAsync("topics restore orders --at 2001-01-01 --as x", 1, "earliest possible time is ");

        Assert.Equal(["orders"], await orders.TopicsAsync());
        await cluster.ExpectAsync($"topics restore orders --at {EarliestIn(error)} --as x");
        await orders.MarkAsync();
        error = await cluster.ExpectAsync($"topics restore x --at {orders.At} --as y", 1, "had not finished");
        await cluster.ExpectAsync($"topics restore x --at {EarliestIn(error)} --as y");
    });

    [Fact]
    public Task A_time_in_a_clusters_first_second_can_be_restored() => RunAsync(async cluster =>
    {
        await cluster.A.Client.RunAsync(new CreateTopic("orders", 1));
        await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(20));
        var at = InWords.ExactTime(cluster.Test.GetUtcNow());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

        await cluster.ExpectAsync($"topics restore orders --at {at} --as x");
    });

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public Task Clients_wait_during_a_replacement_and_then_continue(bool isModern) => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        var member = new GroupMember(new KafkaClient(cluster, "member", new() { UsesConsumerProtocol = isModern }), "billing", "orders");
        var (producer, _) = await Producer.InitAsync(orders.NewClient());
        var transactional = await TransactionalProducer.InitAsync(orders.NewClient(), "payments");
        await member.JoinAsync();
        await TransactAsync();
        await producer.SendAsync("orders", 0, new Message(-1, "k", "before"));
        var (restore, skips) = await HoldAsync(cluster, orders.Restore("--replace"), "skip");

        using var broker = await cluster.ConnectAsync(cluster.A);
        var fetched = await broker.ReadAsync(RecordCalls.FetchOf("orders", 100, RecordCalls.At(0, 8)));
        Assert.DoesNotContain(fetched, partition => partition.Error == KafkaError.OffsetOutOfRange);
        var sent = producer.SendAsync("orders", 0, new Message(-1, "k", "during"));
        Assert.Equal(KafkaError.UnknownMemberId, await member.CommitAsync(0, 8));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        Assert.False(sent.IsCompleted);
        skips.Remove();

        Assert.True((await restore).Succeeded);
        Assert.Equal(8, (await sent).Offset);
        await TransactAsync();
        await cluster.EventuallyAsync("all is read", async () => await orders.ReadAsync("orders") == "0:a 1:b 2:c 8:during 9:paid");

        async Task TransactAsync()
        {
            await transactional.AddPartitionsAsync([new("orders", [0])]);
            await transactional.SendAsync("orders", 0, new Message(-1, "k", "paid"));
            await transactional.EndAsync(commits: true);
        }
    });

    [Fact]
    public Task An_unfinished_copy_is_hidden_is_no_import_and_its_deletion_cancels_the_restore() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        var (restore, _) = await HoldAsync(cluster, orders.Restore("--replace"), "copy");
        var copy = (await orders.Primary.TopicsAsync()).Single(topic => topic.Name != "orders");

        Assert.Equal(["orders"], (await orders.NewClient().MetadataAsync()).Topics.Select(topic => topic.Name));
        Assert.DoesNotContain("import", await cluster.ExpectAsync("topics", 0, "being restored"), StringComparison.Ordinal);
        Assert.False((await orders.Primary.TryAsync(TopicImport.Finish(copy.Name, copy.TopicId))).IsSuccess);
        await cluster.ExpectAsync($"topics restore orders --at {await orders.MarkAsync()} --replace --yes", 1, "being restored");
        await cluster.ExpectAsync($"topics delete {KafkaNames.Of(copy)} --yes");

        Assert.Contains("was cancelled", (await restore).Output, StringComparison.Ordinal);
        Assert.Equal(5, await orders.WriteAsync("orders", "f"));
    });

    [Fact]
    public Task A_failed_restore_removes_its_copy_and_can_be_repeated() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        var damage = Tap.Reject(cluster.A.Nodes[0], "POST /restore/copy", ApiError.Conflict("a blob is damaged"));

        await cluster.ExpectAsync(orders.Restore("--as before"), 1, "a blob is damaged");

        Assert.Equal(["orders"], await orders.TopicsAsync());
        damage.Remove();
        await cluster.ExpectAsync(orders.Restore("--as before"));
        await orders.AssertRestoredAsync("before");
    });

    [Fact]
    public Task A_repeated_command_joins_the_running_restore() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        var (_, skips) = await HoldAsync(cluster, orders.Restore("--replace"), "skip");

        var id = (await cluster.Operator.RunAsync(orders.Restore("--replace --wait false"))).Rows[^1];
        skips.Remove();

        await cluster.ExpectAsync($"operation {id} --wait");
        Assert.Equal(2, (await cluster.Operator.RunAsync("topics restore --list")).Rows.Length);
    });

    [Fact]
    public Task A_finished_replacement_is_not_repeated_even_by_a_request_that_has_missed_its_end() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        await cluster.ExpectAsync(orders.Restore("--replace"));
        await orders.WriteAsync("orders", "new");

        await cluster.ExpectAsync(orders.Restore("--replace --dry-run"), 0, "already");
        await cluster.ExpectAsync(orders.Restore("--replace"), 0, "Nothing was changed");
        Tap.Rewrite<RestorePreview>(
            cluster.A.Nodes[0], "POST /restores/preview", (_, plan) => plan with { IsDone = false, Id = "restore-late" });
        await cluster.ExpectAsync(orders.Restore("--replace"), 0, "was restored already");

        Assert.Equal("0:a 1:b 2:c 5:new", await orders.ReadAsync("orders"));
    });

    [Fact]
    public Task The_dry_run_and_the_question_say_how_many_messages_leave_the_present_topic() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        await orders.WriteAsync("orders", "d", "e");
        await cluster.ExpectAsync(orders.Restore("--replace --dry-run"), 0, "Up to 2 messages would leave");
        await cluster.ExpectAsync($"topics restore orders --at {orders.At} --replace", 1, "Up to 2 messages would leave");

        await orders.Primary.RunAsync(new DeleteTopic("orders"), new CreateTopic("orders", 1));
        await orders.WriteAsync("orders", "other");

        await cluster.ExpectAsync(orders.Restore("--replace --dry-run"), 0, "Up to 1 message would leave");
    });

    [Fact]
    public Task A_copy_that_is_shorter_than_its_plan_replaces_nothing() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster);
        await orders.WriteAsync("orders", "d");
        Tap.Rewrite<CopyProgress>(cluster.A.Nodes[0], "POST /restore/copy", (_, copied) => copied with { NextOffset = 2 });

        await cluster.ExpectAsync(orders.Restore("--replace"), 1, "was planned to end at 3");

        Assert.Equal("0:a 1:b 2:c 3:d", await orders.ReadAsync("orders"));
    });

    /// <summary>Starts a restore, which cannot pass <paramref name="step"/> until the tap is removed.</summary>
    /// <remarks>The last step before the swap is <c>copied</c>, and the first after it is <c>skip</c>.</remarks>
    internal static async Task<(Task<CommandResult> Restore, Tap Tap)> HoldAsync(TestCluster cluster, string command, string step)
    {
        var tap = Tap.Reject(cluster.A.Nodes[0], $"POST /{step}", 503);
        var restore = cluster.Operator.RunAsync(command);
        await cluster.UntilAsync($"the restore reaches {step}", () => tap.Count > 0);
        return (restore, tap);
    }

    private static string EarliestIn(string error) => error.Split("possible time is ")[1][..20].Replace(' ', 'T');

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, test);
}
