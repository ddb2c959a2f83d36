using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Aged;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Storage.Wal.Store;

namespace Baton.Cluster.Tests.Restore;

/// <summary><c>baton topics erase</c> and the deadline reach deleted and replaced topics, and the unfinished copies of restores.</summary>
public sealed class RemnantErasureTests
{
    private const string Channel = "orders-0";

    private static readonly string[] Table = ["cleanup.policy=compact", "max.compaction.lag.ms=120000"];
    private static readonly string CopyChannel = $"{KafkaNames.TopicOf($"{RestoreRun.StagingPrefix}orders")}-0";

    [Theory, Tier(Tier.Nightly)]
    [InlineData("a")]
    [InlineData("b")]
    public Task One_command_erases_a_deleted_topic_on_both_clusters_and_can_be_repeated(string asked) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var cluster = pair.Cluster;
            await Orders.CreateAsync(cluster);
            await cluster.AdvanceAsync(TimeSpan.FromMinutes(6));
            await cluster.ExpectAsync("topics delete orders --yes -c a");
            await cluster.ExpectEventuallyAsync("topics --deleted -c b", 0, "orders");

            await cluster.ExpectAsync($"topics erase orders --dry-run -c {asked}", 0, "would be erased");
            await cluster.ExpectAsync($"topics erase orders -c {asked}", 1, "all records of orders (id ");
            await cluster.ExpectAsync($"topics erase ordres --yes -c {asked}", 1, "no topic");
            await AssertStoredAsync(cluster, Channel, true);
            await cluster.ExpectAsync($"topics erase orders --yes -c {asked}", 0, "): erased.");

            await AssertStoredAsync(cluster, Channel, false);
            await cluster.ExpectAsync($"topics erase orders --yes -c {asked}");
            await cluster.ExpectAsync("topics restore orders -c a", 1);
            await pair.Secondary.UntilTimelineSaysAsync("Erased topic orders (id ");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task It_erases_a_replaced_topic_and_leaves_its_replacement() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var orders = await Orders.CreateAndSpoilAsync(pair.Cluster);
        await pair.Cluster.ExpectAsync(orders.Restore("--replace"));
        await pair.UntilEqualAsync();

        await pair.Cluster.ExpectAsync("topics erase orders --yes -c a", 0, "): erased.");

        await AssertStoredAsync(pair.Cluster, Channel, false);
        await pair.Cluster.ExpectAsync(orders.Restore("--as again"), 1);
        await orders.AssertRestoredAsync("orders");
    });

    [Fact]
    public Task It_cancels_a_restore_and_erases_its_copy() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var orders = await Orders.CreateAndSpoilAsync(pair.Cluster);
        var (restore, tap) = await RestoreCommandTests.HoldAsync(pair.Cluster, orders.Restore("--replace"), "copied");
        await pair.UntilEqualAsync();

        await pair.Cluster.ExpectAsync("topics erase orders -c a", 1, "the unfinished copy of a restore");
        await pair.Cluster.ExpectEventuallyAsync("topics erase orders --yes -c a");

        tap.Remove();
        Assert.False((await restore).Succeeded);
        await AssertStoredAsync(pair.Cluster, CopyChannel, false);
        Assert.Equal(["orders"], await orders.TopicsAsync());
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_copy_of_a_failed_restore_is_erased_too(bool byDeadline) => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster, Table);
        Tap.Reject(cluster.A.Nodes[0], "POST /restores/copied", ApiError.Conflict("refused"));
        await cluster.ExpectAsync(orders.Restore("--as before"), 1);
        await AssertStoredAsync(cluster, "before-0", true);

        await (byDeadline ? cluster.AdvanceAsync(TimeSpan.FromSeconds(130)) : cluster.ExpectAsync("topics erase orders --yes"));

        await AssertStoredAsync(cluster, "before-0", false);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task It_leaves_a_replaced_topic_to_the_restore_that_must_skip_its_offsets() => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        var (restore, tap) = await RestoreCommandTests.HoldAsync(cluster, orders.Restore("--replace"), "skip");

        await cluster.ExpectAsync("topics erase orders --yes", 1, "a restore that has taken its name");

        tap.Remove();
        Assert.True((await restore).Succeeded);
        await orders.AssertRestoredAsync("orders");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task It_finds_the_logs_that_an_earlier_attempt_has_left_although_no_topic_names_them() => RunAsync(async cluster =>
    {
        await Orders.CreateAsync(cluster);
        await cluster.ExpectAsync("topics delete orders --yes");
        await cluster.ExpectAsync("topics restore orders --as renamed");
        await cluster.ExpectAsync("topics delete renamed --yes");
        await cluster.A.Nodes[0].Service<WalStore>().PinAsync(Channel, "copy", 1, TimeSpan.FromMinutes(1), default);

        await cluster.ExpectAsync("topics erase renamed --yes", 1, "1 log of deleted topics");
        await cluster.ExpectAsync("topics erase renamed --yes", 1, "1 log of deleted topics");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await cluster.ExpectAsync("topics erase renamed --yes");

        await AssertStoredAsync(cluster, Channel, false);
    });

    [Fact]
    public Task It_leaves_the_other_clusters_own_topic_of_a_name_that_is_not_mirrored() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Pair.AttachAsync("--exclude orders");
        await cluster.Pair.CreateAtSecondaryAsync("orders");
        await cluster.ExpectAsync("topics create orders -c a");
        foreach (var id in (string[])["a", "b"])
        {
            await cluster.ExpectAsync($"topics delete orders --yes -c {id}");
        }

        await cluster.ExpectAsync("topics erase orders --yes -c a", 1, "does not mirror");

        await cluster.ExpectAsync("topics restore orders -c b");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_deadline_erases_a_replaced_topic_on_both_clusters() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        var orders = await Orders.CreateAsync(cluster, Table);
        await cluster.ExpectAsync(orders.Restore("--replace"));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));
        Assert.InRange(await RestorableForAsync(cluster), TimeSpan.FromSeconds(119), TimeSpan.FromSeconds(121));

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45));

        await AssertStoredAsync(cluster, Channel, false);
        await pair.Primary.UntilTimelineSaysAsync("Erased topic orders (id ");
        await orders.AssertRestoredAsync("orders", usedOffsets: 3);
    });

    [Theory]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_deleted_table_stays_restorable_until_a_replaced_value_in_it_is_due(bool hasReplacedValue) => RunAsync(async cluster =>
    {
        var orders = await Orders.CreateAsync(cluster, Table);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(3));
        await (hasReplacedValue ? orders.WriteAsync("orders", "new") : Task.CompletedTask);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        await cluster.ExpectAsync("topics delete orders --yes", 0, "max.compaction.lag.ms=2m");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45));
        var expected = hasReplacedValue ? TimeSpan.FromSeconds(60) : TimeSpan.FromDays(7);
        Assert.InRange((await RestorableForAsync(cluster) - expected).TotalSeconds, -3, 3);

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(hasReplacedValue ? 25 : 600));

        await AssertStoredAsync(cluster, Channel, !hasReplacedValue);
        await cluster.ExpectAsync("topics restore orders", hasReplacedValue ? 1 : 0);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_deadline_erases_the_copy_that_a_change_of_the_primary_has_left() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var orders = await Orders.CreateAsync(pair.Cluster, Table);
        var (restore, tap) = await RestoreCommandTests.HoldAsync(pair.Cluster, orders.Restore("--replace"), "copied");
        await pair.UntilEqualAsync();
        await pair.SwitchOverAsync();
        tap.Remove();
        Assert.False((await restore).Succeeded);

        await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(150));

        Assert.Equal(["orders"], await orders.TopicsAsync());
        await AssertStoredAsync(pair.Cluster, CopyChannel, false);
    });

    [Fact]
    public Task A_command_that_gives_a_deleted_topics_name_a_deadline_asks() => RunAsync(async cluster =>
    {
        var configs = $"--config {string.Join(" --config ", Table)}";
        await Orders.CreateAsync(cluster);
        await cluster.ExpectAsync("topics delete orders --yes");
        cluster.Operator.Typed = "";
        await cluster.ExpectAsync($"topics create orders {configs}", 1, "`baton topics restore orders --id ");
        cluster.Operator.Typed = null;
        await cluster.ExpectAsync("topics create orders");

        await cluster.ExpectAsync($"topics alter orders {configs}", 1, "`baton topics restore orders --id ");
        await cluster.ExpectAsync($"topics alter orders {configs} --yes");

        await cluster.A.Client.UntilTimelineSaysAsync("erases the deleted topics of that name by ");
        var listed = JsonNode.Parse(await cluster.ExpectAsync("topics --deleted --json"))![0]!;
        Assert.InRange(((DateTimeOffset)listed["restorableUntil"]! - (DateTimeOffset)listed["deletedAt"]!).TotalSeconds, 120, 130);
    });

    private static async Task<TimeSpan> RestorableForAsync(TestCluster cluster)
    {
        var topic = Assert.Single((await cluster.A.Client.SendAsync<MetadataAnswer>("metadata/deleted-topics")).Value.DeletedTopics!);
        return topic.RestorableUntil - topic.DeletedAt;
    }

    private static async Task AssertStoredAsync(TestCluster cluster, string channel, bool isStored)
    {
        foreach (var region in cluster.Regions)
        {
            var logs = new StoredLogs(cluster, region);
            Assert.Equal(isStored, (await logs.ManifestAsync(channel)).Owner.Length > 0);
            Assert.True(isStored || await logs.BlobsAsync($"{channel}/") is []);
        }
    }

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, test);
}
