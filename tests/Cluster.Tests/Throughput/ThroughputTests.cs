using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Storage.Wal.Store;

namespace Baton.Cluster.Tests.Throughput;

/// <summary>Times here are virtual, and come from <see cref="AzureLimits"/>.</summary>
public sealed class ThroughputTests
{
    [Fact, Tier(Tier.Nightly)]
    public async Task Each_of_three_nodes_writes_nearly_as_fast_as_one_blob_and_a_kill_loses_nothing()
    {
        var run = new ThroughputRun(Nodes: 3, TimeSpan.FromSeconds(3));

        await run.RunAsync(_ => { });

        Assert.InRange(run.MegabytesPerSecond / run.Nodes, 45, 63);
        Assert.InRange(run.Storage.BlobWrites / run.WrittenMegabytes, 0.4, 0.65);
        Assert.InRange(run.Failover.TotalSeconds, 0.1, 2);
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pair_writes_nearly_as_fast_as_one_cluster_and_a_promotion_loses_only_what_its_RPO_allows(bool hasRpoZero)
    {
        var setup = hasRpoZero ? PairSetup.RpoZero : PairSetup.Asynchronous;
        var run = new PairRun(Nodes: 3, setup, TimeSpan.FromSeconds(2), MessagesPerBatch: 8) { WarmUp = TimeSpan.FromSeconds(1) };

        await run.RunAsync(_ => { });

        Assert.InRange(run.MegabytesPerSecond / run.Nodes, 42, 63);
        Assert.Equal(hasRpoZero, run.Lags.Max() == TimeSpan.Zero);
        Assert.InRange(run.Lags.Max().TotalSeconds, 0, 2);
        Assert.InRange(run.Promotion.TotalSeconds, 0.1, 10);
        Assert.InRange(run.Loss.Window, TimeSpan.Zero, run.Lags[^1]);
    }

    [Fact]
    public Task Nodes_that_change_the_directory_at_once_do_not_crowd_each_other_out() =>
        TestCluster.RunAsync(new() { Nodes = 24, Gateways = 1 }, async cluster =>
        {
            const int ChangesEach = 3;
            var (storage, use) = (cluster.A.Storage, new StorageUse());
            (storage.Limits, storage.OnServed) = (new AzureLimits(cluster.Clock, cluster.Streams.Of("limits")), use.Count);

            await Task.WhenAll(cluster.A.Nodes.SelectMany(node => Enumerable.Repeat(node, ChangesEach)).Select(
                node => node.Service<WalStore>().Directory.ChangeAsync(d => d with { NextJournal = d.NextJournal + 1 }, default)));

            Assert.InRange((double)use.Conflicts / ChangesEach / cluster.Plan.Nodes, 0.3, 4);
        });
}
