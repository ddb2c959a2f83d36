using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Pairs.Mirroring;

/// <summary>A primary with two secondaries.</summary>
public sealed class ThreeClustersTests
{
    [Fact]
    public Task Three_clusters_are_equal_after_a_switchover_the_promotion_of_the_one_that_was_behind_and_a_failback() =>
        TestCluster.RunAsync(Pair.Plan with { Regions = 3 }, async cluster =>
        {
            var (a, b, c) = (cluster.A.Client, cluster.B.Client, cluster.Regions[2].Client);
            await a.RunAsync(new CreateTopic("t", 1));
            await a.AppendAsync("t-0", "one");
            await AttachAsync(a, b, c);

            await SwitchOverAsync(a, b);
            await b.AppendAsync("t-0", "two");
            await AssertEqualAsync(b, a, c);

            a.Region.Nodes[0].KillForNow();
            var lost = await b.AppendAsync("t-0", "lost");
            await cluster.EventuallyAsync("c is ahead of a", async () => await c.TextsAsync("t-0") == "one two lost");
            b.Region.KillForNow();
            await a.StartNodeAsync(a.Region.Nodes[0]);
            await cluster.Operator.InsistAsync("promote --force --yes -c a");
            await cluster.Operator.InsistAsync("promote --force --yes -c c");
            Assert.InRange((await a.AppendAsync("t-0", "three")).FirstLsn, lost.LastLsn + 1, long.MaxValue);
            await AttachAsync(a, c);
            await b.Region.StartAsync();
            await AttachAsync(a, b);

            await SwitchOverAsync(a, c);
            await c.AppendAsync("t-0", "four");
            await AssertEqualAsync(c, a, b);
            foreach (var region in (RegionClient[])[b, c])
            {
                Assert.Equal("one two three four", await region.TextsAsync(await region.ChannelOfAsync("t")));
                Assert.Equal("lost", await region.SalvageAsync("t"));
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_two_promoted_secondaries_have_written_is_retired_and_copied_again() =>
        TestCluster.RunAsync(Pair.Plan with { Regions = 3 }, async cluster =>
        {
            var (a, b, c) = (cluster.A.Client, cluster.B.Client, cluster.Regions[2].Client);
            await a.RunAsync(new CreateTopic("t", 1));
            await a.AppendAsync("t-0", "all");
            await AttachAsync(a, b, c);
            a.Region.KillForNow();
            foreach (var region in (RegionClient[])[b, c])
            {
                await cluster.Operator.InsistAsync($"promote --force --yes -c {region}");
                await region.AppendAsync("t-0", $"of-{region}");
            }

            // The gap of c is the larger one, so that of b cannot void its tail.
            await cluster.ExpectAsync("attach c --discard --yes -c b");

            await AssertEqualAsync(b, c);
            Assert.NotEqual("t-0", await c.ChannelOfAsync("t"), StringComparer.Ordinal);
            Assert.Equal("all of-b", await c.TextsAsync(await c.ChannelOfAsync("t")));
            Assert.Contains("of-c", await c.SalvageAsync("t"), StringComparison.Ordinal);
        });

    private static async Task AttachAsync(RegionClient primary, params RegionClient[] secondaries)
    {
        foreach (var secondary in secondaries)
        {
            await primary.Cluster.ExpectAsync($"attach {secondary} --yes -c {primary}");
        }

        await AssertEqualAsync(primary, secondaries);
    }

    private static async Task SwitchOverAsync(RegionClient primary, RegionClient successor)
    {
        await primary.Cluster.ExpectAsync($"switchover {successor} --yes -c {primary}");
        await primary.Cluster.EventuallyAsync($"{successor} takes writes", async () => (await successor.MirrorAsync()).TakesWrites);
    }

    private static async Task AssertEqualAsync(RegionClient primary, params RegionClient[] secondaries)
    {
        foreach (var secondary in secondaries)
        {
            await primary.Cluster.ExpectEventuallyAsync($"verify {primary} {secondary}", 0, "are equal");
            Assert.Equal(await primary.DescribeAsync(), await secondary.DescribeAsync());
        }
    }
}
