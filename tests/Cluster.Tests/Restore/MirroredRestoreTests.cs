using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Mirroring;
using Baton.Core.Metadata;
using Baton.Core.Restore;

namespace Baton.Cluster.Tests.Restore;

/// <summary><c>baton topics restore --at</c> in a pair.</summary>
public sealed class MirroredRestoreTests
{
    [Theory]
    [InlineData("", null)]
    [ExtraData("", "rpo 0")]
    [ExtraData("", "rpo 0 --topic orders")]
    [ExtraData("--include orders", null)]
    [ExtraData("--include orders", "rpo 0")]
    [ExtraData("--exclude _*", null)]
    public Task A_finished_replacement_survives_the_loss_of_the_primary(string filter, string? rpo) =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Pair.AttachAsync(filter);
            var orders = await Orders.CreateAndSpoilAsync(cluster);
            await (rpo is null ? Task.CompletedTask : cluster.ExpectAsync($"{rpo} --yes -c a"));
            await cluster.ExpectAsync($"topics restore orders --at {orders.At} --as x -c b", 1, "-c a");

            await cluster.ExpectAsync(orders.Restore("--replace"));
            cluster.A.KillForNow();
            await cluster.Pair.PromoteAsync();

            await orders.AssertRestoredAsync("orders");
        });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("copy", "before", true)]
    [InlineData("skip", "before", false)]
    [InlineData("copied", "orders", true)]
    [ExtraData("copy", "orders", false)]
    [ExtraData("skip", "orders", true)]
    [ExtraData("skip", "orders", false)]
    public Task A_change_of_the_primary_leaves_a_restore_done_or_not_begun(string step, string target, bool isForced) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, options) = (pair.Cluster, target == "orders" ? "--replace" : $"--as {target}");
            var orders = await Orders.CreateAndSpoilAsync(cluster);
            var (first, tap) = await RestoreCommandTests.HoldAsync(cluster, orders.Restore(options), step);
            await pair.UntilEqualAsync();
            await (isForced ? pair.SupersedeAsync() : pair.SwitchOverAsync());
            tap.Remove();
            Assert.False((await first).Succeeded);

            var hasSwapped = step == "skip";
            await cluster.ExpectEventuallyAsync("topics restore --list -c b", 0, hasSwapped ? "done" : "failed");
            await cluster.ExpectEventuallyAsync("timeline -c b", 0, hasSwapped ? "Completed restore" : "Abandoned restore");
            Assert.Equal(hasSwapped ? new SortedSet<string> { target, "orders" } : ["orders"], await orders.TopicsAsync());
            await cluster.ExpectAsync(orders.Restore(options), 0, hasSwapped ? "already" : "Restored topic orders");

            await orders.AssertRestoredAsync(target, usedOffsets: isForced ? 1L << 31 : 5);
            await (isForced ? pair.AttachAsync() : Task.CompletedTask);
            await cluster.Operator.InsistAsync("verify b a");
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("rpo 0", 6)]
    [InlineData("rpo 5s", 6)]
    [InlineData("rpo 0", KafkaNames.MaxLength)]
    public Task A_slow_copy_holds_back_no_commit_in_other_topics(string rpo, int nameLength) =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            var (a, topic) = (cluster.A.Client, "orders".PadRight(nameLength, 'x'));
            await cluster.Pair.AttachAsync($"--include {topic} --include pay --include logs");
            await a.RunAsync(new CreateTopic("pay", 1), new CreateTopic("logs", 1));
            var orders = new Orders(cluster);
            await cluster.ExpectAsync($"topics create {topic} -c a");
            await orders.WriteAsync(topic, "kept");
            var at = await orders.MarkAsync();
            await cluster.ExpectAsync($"{rpo} --yes -c a");
            var stored = KafkaNames.TopicOf(topic);
            var copy = KafkaNames.TopicOf(RestoreRun.StagingPrefix + stored);
            var resumeCopy = await KeptCutTests.StallTopicAsync(cluster.A, copy);
            var restore = cluster.Operator.RunAsync($"topics restore {topic} --at {at} --replace --yes -c a");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

            await (await SyncTopicsTests.BeginTransferAsync(cluster.A)).EndAsync(commits: true);

            Assert.False(restore.IsCompleted);
            Assert.Contains(await cluster.B.Client.TopicsAsync(), t => t.Name == copy);
            resumeCopy();
            Assert.True((await restore).Succeeded);
            await cluster.Operator.InsistAsync("verify a b");
        });

    [Fact]
    public Task A_promotion_during_the_swap_under_RPO_0_reports_no_loss() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Pair.AttachAsync("--include orders");
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        await cluster.ExpectAsync("rpo 0 --yes -c a");
        await KeptCutTests.StallTopicAsync(cluster.A, "orders");
        _ = cluster.Operator.RunAsync(orders.Restore("--replace"));
        await cluster.ExpectEventuallyAsync("promote --force --dry-run -c b", 0, "Mode: consistent cut");
        cluster.A.KillForNow();

        var report = await cluster.ExpectAsync("promote --force --primary-timeout 1 --yes -c b", 0, "Data loss: no write");

        Assert.DoesNotContain("loss is unknown for", report, StringComparison.Ordinal);
        Assert.DoesNotContain("Now stop applications", report, StringComparison.Ordinal);
        await cluster.ExpectEventuallyAsync("topics restore --list -c b", 0, "done");
        Assert.Equal("a b c", await cluster.B.Client.TextsAsync("orders-0"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restore_continues_without_a_secondary_that_is_down_and_says_so() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var orders = await Orders.CreateAndSpoilAsync(pair.Cluster);
        var release = pair.Cluster.B.LoseUntilReleased();

        await pair.Cluster.ExpectAsync(orders.Restore("--replace"), 0, "Cluster b is not mirroring");

        await orders.AssertRestoredAsync("orders");
        release();
        await pair.Cluster.Operator.InsistAsync("verify a b");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_copy_of_an_excluded_topic_stays_in_its_region() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Pair.AttachAsync("--exclude orders");
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        var (restore, tap) = await RestoreCommandTests.HoldAsync(cluster, orders.Restore("--replace"), "copied");

        await cluster.Pair.UntilEqualAsync();
        Assert.Empty(await cluster.B.Client.TopicsAsync());
        tap.Remove();

        Assert.True((await restore).Succeeded);
        await orders.AssertRestoredAsync("orders");
    });
}
