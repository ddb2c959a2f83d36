using Baton.Core.Mirror;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Kafka;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;
using Xunit.Abstractions;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>
/// A pair with RPO 0 changes its version as docs/operate/upgrade.md says, under a transactional consume-transform-produce application.
/// Its logs stay too small to be paged, which would rule the rollback out. The output has each step, and the application's errors.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Nightly)]
public sealed class PairRollbackTests(UpgradablePair pair, ITestOutputHelper output) : IClassFixture<UpgradablePair>
{
    private static readonly TimeSpan Patience = TwoClusters.Patience;

    [Fact]
    public async Task Each_input_is_processed_once_and_in_order_through_an_upgrade_a_rollback_another_upgrade_and_two_lost_regions()
    {
        await pair.SetMaxLagAsync(0);
        var connection = new ClientConfig { BootstrapServers = $"{pair.Primary.Kafka},{pair.Secondary.Kafka}" };
        await using var bank = await Bank.StartAsync("bank", connection, output, callTimeoutSeconds: 30, onlyConfluent: true);
        try
        {
            await ContinuesAsync(bank, pair.Primary);
            await UpgradeAsync(bank);
            await RollBackAsync(bank);
            await UpgradeAsync(bank);

            await KillLeaderAsync(bank);
            await LosePrimaryAsync(bank);
            await pair.ReattachAsync();
            await pair.SetMaxLagAsync(0);
            await bank.ProgressAsync($"the return of cluster {pair.Secondary.ClusterId}");
            await KillLeaderAsync(bank);
            await LosePrimaryAsync(bank);

            await bank.AuditAsync(isLossless: true);
            await bank.AssertCompleteAndOrderedAsync(ConfluentTeller.Name);

            // The bank restarts an application that has failed, which the output alone would not show.
            Assert.DoesNotContain(bank.Errors, e => e.Error == Bank.Restarted);
        }
        catch
        {
            output.WriteLine(string.Join('\n', pair.LogTails()));
            throw;
        }
    }

    private static async Task ReplaceControlPlaneAsync(LocalCluster cluster)
    {
        await cluster.KillControlPlaneAsync();
        await cluster.StartControlPlaneAsync(null, default);
    }

    private static async Task ReplaceNodesAsync(Bank bank, LocalCluster cluster)
    {
        for (var node = 0; node < cluster.NodeCount; node++)
        {
            Assert.Equal(0, await cluster.StopNodeAsync(node, default).WaitAsync(Patience));
            await StartNodeAsync(cluster, node);
            await bank.ProgressAsync($"the replacement of {cluster.NodeId(node)}");
        }
    }

    private static async Task ReplaceGatewayAsync(LocalCluster cluster)
    {
        await cluster.KillGatewayAsync();
        await cluster.StartGatewayAsync(default);
    }

    private static async Task StartNodeAsync(LocalCluster cluster, int node)
    {
        await cluster.StartNodeAsync(node, default);
        await cluster.Client.WaitForNodesAsync(cluster.NodeCount, Patience, default);
    }

    private async Task UpgradeAsync(Bank bank)
    {
        pair.StartsReleased = false;
        foreach (var cluster in new[] { pair.Secondary, pair.Primary })
        {
            await ReplaceControlPlaneAsync(cluster);
            await ReplaceNodesAsync(bank, cluster);
            await ReplaceGatewayAsync(cluster);
            await ContinuesAsync(bank, cluster);
        }
    }

    // The primary goes back in the reverse order of an upgrade, and the secondary in the order of `azd up`.
    private async Task RollBackAsync(Bank bank)
    {
        pair.StartsReleased = true;
        await ReplaceGatewayAsync(pair.Primary);
        await ReplaceNodesAsync(bank, pair.Primary);
        await ReplaceControlPlaneAsync(pair.Primary);
        await ContinuesAsync(bank, pair.Primary);

        await ReplaceControlPlaneAsync(pair.Secondary);
        await ReplaceGatewayAsync(pair.Secondary);
        await ReplaceNodesAsync(bank, pair.Secondary);
        await ContinuesAsync(bank, pair.Secondary);
    }

    private async Task KillLeaderAsync(Bank bank)
    {
        var channel = await pair.Primary.ChannelAsync(bank.Entries);
        var leader = (await pair.Primary.Client.TopologyAsync(default)).Channels.Single(c => c.Name == channel).Leader!;
        var node = pair.Primary.NodeIndex(leader);
        await pair.Primary.KillNodeAsync(node);
        await bank.ProgressAsync($"the kill of {leader}");
        await StartNodeAsync(pair.Primary, node);
    }

    private async Task LosePrimaryAsync(Bank bank)
    {
        await UntilLosslessAsync();
        await pair.Primary.KillEverythingAsync();
        await pair.PromoteAsync();
        await bank.ProgressAsync($"the promotion of cluster {pair.Primary.ClusterId}");
    }

    /// <summary>The cluster reports the expected version, RPO 0 still holds, and the application commits.</summary>
    private async Task ContinuesAsync(Bank bank, LocalCluster cluster)
    {
        await ClusterClient.UntilAsync($"cluster {cluster.ClusterId} runs {pair.Version}", OtherVersionAsync, Patience, default);
        await UntilLosslessAsync();
        await bank.ProgressAsync($"cluster {cluster.ClusterId} has reached {pair.Version}");

        async Task<string?> OtherVersionAsync()
        {
            var topology = await cluster.Client.TopologyAsync(default);
            return topology.Nodes.Select(n => n.ProgramVersion).Append(topology.ProgramVersion)
                .Select(version => version ?? "unknown")
                .FirstOrDefault(version => !version.StartsWith(pair.Version, StringComparison.Ordinal));
        }
    }

    private Task UntilLosslessAsync() => ClusterClient.UntilAsync(
        $"a promotion of cluster {pair.Secondary.ClusterId} would lose nothing",
        async () => await pair.Secondary.MirrorAsync() is var status && status.Cut?.Mode == PromotionMode.Lossless
            ? null
            : $"{status.Cut} {string.Join(' ', status.Problems)}",
        Patience,
        default);
}
