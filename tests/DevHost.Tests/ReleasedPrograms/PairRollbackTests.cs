using Baton.Core.Promotion;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Kafka;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>
/// A pair with RPO 0 changes its version as docs/operate/upgrade.md says, under a transactional consume-transform-produce application.
/// Each input must be processed once and in order. The output has each step, and the application's errors.
/// </summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Nightly)]
public sealed class PairRollbackTests(ITestOutputHelper output)
{
    private const string Release = "21ec0913";

    private static readonly TimeSpan Timeout = TwoClusters.Patience;

    private UpgradablePair _pair = null!;

    [Fact]
    public Task A_pair_with_pages_rolls_back_while_a_node_is_held_back_and_loses_a_region() =>
        RunAsync(new(Release, "0.11.0", hasManyBlobs: true), async bank =>
        {
            await UntilBlobsAsync("a page", names => names.Exists(IsPage));
            await UpgradeAsync(bank, nodes: 1);

            // The held node restarts, so the upgraded one leads the metadata too.
            _pair.StartsReleased = true;
            await ReplaceNodeAsync(bank, _pair.Secondary, node: 1);
            await ReplaceNodeAsync(bank, _pair.Primary, node: 1);
            List<string> earlier = [.. await UpgradablePair.BlobsAsync(_pair.Primary), .. await UpgradablePair.BlobsAsync(_pair.Secondary)];
            await UntilBlobsAsync("a page of today's version", names => names.Except(earlier, StringComparer.Ordinal).Any(IsPage));

            await RollBackAsync(bank, nodes: 1);
            await LosePrimaryAsync(bank);
        });

    [Fact]
    public Task A_pair_is_upgraded_wholly_and_then_loses_a_leader_and_a_region() =>
        RunAsync(new(Release, "0.11.0", hasManyBlobs: false), async bank =>
        {
            await UpgradeAsync(bank, nodes: 2);
            await KillLeaderAsync(bank);
            await LosePrimaryAsync(bank);
        });

    private static bool IsPage(string blob) => blob.EndsWith(".page", StringComparison.Ordinal);

    private static async Task ReplaceControlPlaneAsync(LocalCluster cluster)
    {
        await cluster.KillControlPlaneAsync();
        await cluster.StartControlPlaneAsync(null, default);
    }

    private static async Task ReplaceNodesAsync(Bank bank, LocalCluster cluster, int nodes)
    {
        for (var node = 0; node < nodes; node++)
        {
            await ReplaceNodeAsync(bank, cluster, node);
        }
    }

    private static async Task ReplaceNodeAsync(Bank bank, LocalCluster cluster, int node)
    {
        Assert.Equal(0, await cluster.StopNodeAsync(node, default).WaitAsync(Timeout));
        await StartNodeAsync(cluster, node);
        await bank.ProgressAsync($"the replacement of {cluster.NodeId(node)}");
    }

    private static async Task StartNodeAsync(LocalCluster cluster, int node)
    {
        await cluster.StartNodeAsync(node, default);
        await cluster.Client.WaitForNodesAsync(cluster.NodeCount, Timeout, default);
    }

    private async Task RunAsync(UpgradablePair pair, Func<Bank, Task> stepsAsync)
    {
        _pair = pair;
        try
        {
            await _pair.InitializeAsync();
            await _pair.SetMaxLagAsync(0);
            var connection = new ClientConfig { BootstrapServers = _pair.BootstrapServers };

            // A released secondary closes connections to send clients to the primary, and librdkafka retries no admin request.
            var admin = new ClientConfig { BootstrapServers = _pair.GatewaysOf(_pair.Primary).Address.Authority };
            await using var bank = await Bank.StartAsync("bank", connection, output, callTimeoutSeconds: 30, onlyConfluent: true, admin);
            await ContinuesAsync(bank, _pair.Primary, _pair.Primary.NodeCount);

            await stepsAsync(bank);

            await bank.AuditAsync(isLossless: true);
            await bank.AssertCompleteAndOrderedAsync(ConfluentTeller.Name);

            // The bank restarts an application that has failed, which the output alone would not show.
            Assert.DoesNotContain(bank.Errors, e => e.Error == Bank.Restarted);
        }
        catch
        {
            output.WriteLine(string.Join('\n', _pair.LogTails()));
            throw;
        }
        finally
        {
            await _pair.DisposeAsync();
        }
    }

    private async Task ReplaceGatewaysAsync(Bank bank, LocalCluster cluster)
    {
        await cluster.KillGatewayAsync();
        await cluster.StartGatewayAsync(default);
        await bank.ProgressAsync($"the replacement of one gateway of cluster {cluster.ClusterId}");
        await _pair.GatewaysOf(cluster).KillSecondAsync();
        await _pair.GatewaysOf(cluster).StartSecondAsync(cluster);
    }

    private async Task UpgradeAsync(Bank bank, int nodes)
    {
        _pair.StartsReleased = false;
        foreach (var cluster in new[] { _pair.Secondary, _pair.Primary })
        {
            await ReplaceControlPlaneAsync(cluster);
            await ReplaceNodesAsync(bank, cluster, nodes);
            await ReplaceGatewaysAsync(bank, cluster);
            await ContinuesAsync(bank, cluster, nodes);
        }
    }

    // The primary goes back in the reverse order of an upgrade, and the secondary in the order of `azd up`.
    private async Task RollBackAsync(Bank bank, int nodes)
    {
        _pair.StartsReleased = true;
        await ReplaceGatewaysAsync(bank, _pair.Primary);
        await ReplaceNodesAsync(bank, _pair.Primary, nodes);
        await ReplaceControlPlaneAsync(_pair.Primary);
        await ContinuesAsync(bank, _pair.Primary, nodes);

        await ReplaceControlPlaneAsync(_pair.Secondary);
        await ReplaceGatewaysAsync(bank, _pair.Secondary);
        await ReplaceNodesAsync(bank, _pair.Secondary, nodes);
        await ContinuesAsync(bank, _pair.Secondary, nodes);
    }

    private async Task KillLeaderAsync(Bank bank)
    {
        var channel = await _pair.Primary.ChannelAsync(bank.Entries);
        var leader = (await _pair.Primary.Client.TopologyAsync(default)).Channels.Single(c => c.Name == channel).Leader!;
        var node = _pair.Primary.NodeIndex(leader);
        await _pair.Primary.KillNodeAsync(node);
        await bank.ProgressAsync($"the kill of {leader}");
        await StartNodeAsync(_pair.Primary, node);
    }

    private async Task LosePrimaryAsync(Bank bank)
    {
        await UntilLosslessAsync();
        await Task.WhenAll(_pair.Primary.KillEverythingAsync(), _pair.GatewaysOf(_pair.Primary).KillSecondAsync());
        await _pair.PromoteAsync();
        await bank.ProgressAsync($"the promotion of cluster {_pair.Primary.ClusterId}");
    }

    /// <summary>The control plane and the first nodes have the expected version, RPO 0 holds, and the application commits.</summary>
    private async Task ContinuesAsync(Bank bank, LocalCluster cluster, int nodes)
    {
        await ClusterClient.UntilAsync($"cluster {cluster.ClusterId} runs {_pair.Version}", OtherVersionAsync, Timeout, default);
        await UntilLosslessAsync();
        await bank.ProgressAsync($"cluster {cluster.ClusterId} has reached {_pair.Version}");

        async Task<string?> OtherVersionAsync()
        {
            var topology = await cluster.Client.TopologyAsync(default);
            return topology.Nodes.Where(n => cluster.NodeIndex(n.NodeId) < nodes).Select(n => n.ProgramVersion)
                .Append(topology.ProgramVersion)
                .Select(version => version ?? "unknown")
                .FirstOrDefault(version => !version.StartsWith(_pair.Version, StringComparison.Ordinal));
        }
    }

    private async Task UntilBlobsAsync(string what, Func<List<string>, bool> holds)
    {
        foreach (var cluster in new[] { _pair.Primary, _pair.Secondary })
        {
            await ClusterClient.UntilAsync(
                $"cluster {cluster.ClusterId} has {what}", async () => holds(await UpgradablePair.BlobsAsync(cluster)), Timeout, default);
        }
    }

    private Task UntilLosslessAsync() => ClusterClient.UntilAsync(
        $"a promotion of cluster {_pair.Secondary.ClusterId} would lose nothing",
        async () => await _pair.Secondary.MirrorAsync() is var status && status.Cut?.Mode == PromotionMode.Lossless
            ? null
            : $"{status.Cut} {string.Join(' ', status.Problems)}",
        Timeout,
        default);
}
