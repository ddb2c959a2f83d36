using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Commands;

/// <summary>What <c>repair</c> shows and asks before it changes a log.</summary>
[Tier(Tier.Quick)]
public sealed class RepairCommandTests
{
    private const string Channel = "t-0";

    private static readonly ClusterPlan Plan = new() { Nodes = 1, Gateways = 1, Settings = LogDamage.Settings };

    [Fact]
    public Task A_repair_that_loses_records_shows_their_offsets_and_needs_confirmation() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var a = await DamagedAsync(cluster);

        Assert.Contains("Type a to go on", await cluster.ExpectAsync("repair", 1, "loses offsets 1 to 2."), StringComparison.Ordinal);
        await cluster.ExpectAsync("repair --yes", 0, "loses offsets 1 to 2.");

        Assert.Equal("first fourth", await a.TextsAsync(Channel));
    });

    [Fact]
    public Task A_repair_from_a_replica_needs_no_confirmation_and_a_dry_run_changes_nothing() =>
        TestCluster.RunAsync(Plan with { Nodes = 2 }, async cluster =>
        {
            var a = await DamagedAsync(cluster);
            var restores = $"restores offsets 1 to 2 from node {(await a.ChannelAsync(Channel)).Replicas[0].NodeId}.";

            await cluster.ExpectAsync($"repair {Channel} --dry-run --yes", 1, restores);
            await cluster.ExpectAsync($"repair {Channel}", 0, restores);

            Assert.Equal("first second third fourth", await a.TextsAsync(Channel));
        });

    [Fact]
    public Task A_scan_that_finds_a_log_whole_clears_the_damage_from_the_status() => TestCluster.RunAsync(Plan, async cluster =>
    {
        await DamagedAsync(cluster);
        await cluster.ExpectAsync("repair --dry-run", 1);
        cluster.DamageMessage(Channel, "recond");

        await cluster.ExpectAsync("repair", 0, "No channel needs a repair.");

        await cluster.ExpectAsync("status");
    });

    /// <summary>Writes three blocks to a partition with a replica on each node, and flips a bit in the second.</summary>
    private static async Task<RegionClient> DamagedAsync(TestCluster cluster)
    {
        var a = cluster.A.Client;
        await a.RunAsync(new CreateTopic("t", 1, cluster.Plan.Nodes));
        await cluster.Operator.InsistAsync("status");
        await a.AppendAsync(Channel, "first");
        await a.AppendAsync(Channel, "second", "third");
        await a.AppendAsync(Channel, "fourth");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await cluster.FlushJournalsAsync();
        cluster.DamageMessage(Channel, "second");
        return a;
    }
}
