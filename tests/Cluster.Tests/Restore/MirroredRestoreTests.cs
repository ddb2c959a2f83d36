using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Scenarios;

namespace Baton.Cluster.Tests.Restore;

/// <summary><c>baton topics restore --at</c> in a pair.</summary>
public sealed class MirroredRestoreTests
{
    [Theory]
    [InlineData("", null)]
    [InlineData("", "rpo 0")]
    [InlineData("", "rpo 0 --topic orders")]
    [InlineData("--include orders", null)]
    [InlineData("--include ord*", null)]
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

    [Theory]
    [InlineData("copy", "before", true)]
    [InlineData("finish", "before", false)]
    [InlineData("swap", "orders", true)]
    [InlineData("copy", "orders", false)]
    [InlineData("skip", "orders", true)]
    [InlineData("skip", "orders", false)]
    public Task The_new_primary_completes_a_restore_when_the_command_is_repeated(string step, string target, bool isForced) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var (cluster, options) = (pair.Cluster, target == "orders" ? "--replace" : $"--as {target}");
            var orders = await Orders.CreateAndSpoilAsync(cluster);
            var (first, tap) = await RestoreCommandTests.HoldAsync(cluster, orders.Restore(options), step);
            await pair.UntilEqualAsync();
            await (isForced ? pair.SupersedeAsync() : pair.SwitchOverAsync());
            tap.Remove();
            Assert.False((await first).Succeeded);
            await cluster.ExpectEventuallyAsync("status -c b", 1, $"--at {orders.At} {options}");

            await cluster.ExpectAsync(orders.Restore(options));

            await orders.AssertRestoredAsync(target, usedOffsets: isForced ? 1L << 31 : 5);
            await (isForced ? pair.AttachAsync() : Task.CompletedTask);
            await cluster.Operator.InsistAsync("verify b a");
        });

    [Fact]
    public Task A_restore_continues_without_a_secondary_that_is_down_and_says_so() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var orders = await Orders.CreateAndSpoilAsync(pair.Cluster);
        var release = pair.Cluster.B.LoseUntilReleased();

        await pair.Cluster.ExpectAsync(orders.Restore("--replace"), 0, "Cluster b is not mirroring");

        await orders.AssertRestoredAsync("orders");
        release();
        await pair.Cluster.Operator.InsistAsync("verify a b");
    });

    [Fact]
    public Task The_copy_of_an_excluded_topic_stays_in_its_region() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await cluster.Pair.AttachAsync("--exclude orders");
        var orders = await Orders.CreateAndSpoilAsync(cluster);
        var (restore, tap) = await RestoreCommandTests.HoldAsync(cluster, orders.Restore("--replace"), "swap");

        await cluster.Pair.UntilEqualAsync();
        Assert.Empty(await cluster.B.Client.TopicsAsync());
        tap.Remove();

        Assert.True((await restore).Succeeded);
        await orders.AssertRestoredAsync("orders");
    });
}
