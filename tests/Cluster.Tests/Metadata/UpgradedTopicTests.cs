using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Repair;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal.Store;

namespace Baton.Cluster.Tests.Metadata;

/// <summary>A topic from a release that applied no topic configs keeps its records until an operator enables its cleanup.</summary>
[Tier(Tier.Quick)]
public sealed class UpgradedTopicTests
{
    private const string Partition = "t-0";

    private static readonly TimeSpan BeyondRetention = TimeSpan.FromMinutes(3);

    [Fact]
    public Task The_metadata_leader_holds_its_cleanup() => RunAsync(async cluster =>
    {
        await UpgradeAsync(cluster, Partition, MetadataChannel.Name);
        await cluster.AdvanceAsync(BeyondRetention);

        Assert.Equal((1L, true), (StartLsn(cluster), IsHeld(cluster)));
        await cluster.ExpectAsync("topics alter t --config baton.cleanup=enabled --yes");
        await cluster.UntilAsync("it expires", () => StartLsn(cluster) > 1);
    });

    [Fact]
    public Task Its_partition_is_not_cleaned_while_the_metadata_lacks_the_hold() => RunAsync(async cluster =>
    {
        await UpgradeAsync(cluster, Partition);
        await cluster.AdvanceAsync(BeyondRetention);

        Assert.Equal((1L, false), (StartLsn(cluster), IsHeld(cluster)));
    });

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(new() { Nodes = 1, Gateways = 1 }, async cluster =>
    {
        await cluster.ExpectAsync("topics create t --config retention.ms=60000 --config segment.ms=1000");
        await cluster.A.Client.AppendAsync(Partition, "kept");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await test(cluster);
    });

    private static long StartLsn(TestCluster cluster) => cluster.A.Nodes[0].Service<ChannelTable>().Led(Partition).Log.StartLsn;

    private static bool IsHeld(TestCluster cluster) => CleanupHold.IsHeld(Definitions.MetadataOf(cluster.A).Topics["t"].Config);

    /// <summary>Gives the logs the manifests that their first opening after such an upgrade writes, and restarts the node.</summary>
    private static async Task UpgradeAsync(TestCluster cluster, params string[] channels)
    {
        await cluster.FlushJournalsAsync();
        var node = cluster.A.Nodes[0];
        var (storage, now) = (node.Service<WalStore>().Wal.Storage, node.Service<TimeProvider>().GetUtcNow());
        foreach (var channel in channels)
        {
            var (manifest, etag) = (await storage.ReadManifestAsync(channel, default))!;
            Assert.NotNull(await storage.WriteManifestAsync(manifest with { UpgradedAt = now, HoldsCleanup = true }, etag, default));
        }

        await node.RestartAsync();
    }
}
