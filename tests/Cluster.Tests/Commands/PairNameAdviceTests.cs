using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>promote</c> and <c>detach</c> say about the pair's name.</summary>
public sealed class PairNameAdviceTests
{
    private const string Promote = "promote --force --yes -c b";
    private const string Disable = "--endpoint-status Disabled";
    private const string Name = $"{TrafficManager.Name}:9093";

    private static readonly ClusterPlan Named = Pair.Plan with { HasPairName = true };

    [Fact, Tier(Tier.Nightly)]
    public Task Promote_prints_how_to_take_the_name_before_its_result_also_under_RPO_0() => Pair.RunAsync(Named, async pair =>
    {
        await pair.Cluster.ExpectAsync("rpo 0 --yes -c a");
        pair.Cluster.A.KillForNow();

        var output = await pair.Cluster.ExpectAsync(Promote);

        Assert.Matches($@"(?s)If a is running but cut off, it may keep the pair's name, {Name}\..*{Disable}.*Restart the applications"
            + @"[^\n]*\s+b accepts writes\..*Point other writers at b\.\s*$", output);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Promote_prints_the_step_if_no_gateway_can_tell_whether_there_is_a_name() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        pair.Cluster.A.KillForNow();
        pair.Cluster.B.Gateways[0].KillForNow();

        var output = await pair.Cluster.ExpectAsync(Promote);

        Assert.Matches($"(?s)the pair's name, if there is one.*{Disable}", output);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_pair_without_a_name_hears_of_none() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        Assert.DoesNotContain("pair's name", await pair.Cluster.ExpectAsync(Promote), StringComparison.Ordinal);
        await pair.Cluster.ExpectEventuallyAsync("status -c a", 1, "was promoted in place of this one");
        Assert.DoesNotContain("pair's name", await pair.Cluster.ExpectAsync("detach --yes -c a"), StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task After_an_automatic_promotion_a_primary_that_is_cut_off_gives_the_name_up_by_itself() => Pair.RunAsync(Named, async pair =>
    {
        var cluster = pair.Cluster;
        await pair.SetWitnessAsync(TimeSpan.FromSeconds(10));

        cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b" or "w") or ("b", "a"), TimeSpan.FromHours(1));

        await cluster.EventuallyAsync("b passes the probe", async () => await ProbeAsync(cluster.B) == 200);
        await cluster.EventuallyAsync("a fails it", async () => await ProbeAsync(cluster.A) == 503);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Clients_of_a_read_only_copy_need_a_restart_only_when_it_becomes_writable() => Pair.RunAsync(Named, async pair =>
    {
        var frozen = await pair.Cluster.ExpectAsync("detach b --yes -c a", 0, "`baton detach --cluster b` then allows writes");
        await pair.Cluster.ExpectEventuallyAsync("status -c b", 1, "is read-only");
        var writable = await pair.Cluster.ExpectAsync("detach --yes -c b", 0, $"a keeps the pair's name, {Name}");

        Assert.DoesNotContain("restart", frozen, StringComparison.Ordinal);
        Assert.Contains("restart the clients", writable, StringComparison.Ordinal);
    });

    [Fact]
    public Task Detach_on_a_former_primary_says_that_its_successor_keeps_the_name() => Pair.RunAsync(Named, async pair =>
    {
        await pair.Cluster.ExpectAsync(Promote);
        await pair.Cluster.ExpectEventuallyAsync("status -c a", 1, "was promoted in place of this one");

        var output = await pair.Cluster.ExpectAsync("detach --yes -c a");

        Assert.Matches("(?s)b keeps the pair's name.*restart the clients", output);
    });

    private static async Task<int> ProbeAsync(Region region) => (await region.Gateways[0].GetAsync<object>("health/primary")).Status;
}
