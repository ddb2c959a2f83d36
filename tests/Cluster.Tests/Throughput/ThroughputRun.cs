using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Node.Log.Channels;
using Microsoft.Extensions.Logging;

namespace Baton.Cluster.Tests.Throughput;

/// <summary>What a cluster of one size carries under a <see cref="BulkLoad"/>, and how it fails over.</summary>
internal sealed record ThroughputRun(int Nodes, TimeSpan Duration)
{
    public const int PartitionsPerNode = 24, DefaultMessagesPerBatch = 4;

    private static readonly TimeSpan AfterKill = TimeSpan.FromSeconds(6);

    public static TimeSpan WarmUp { get; } = TimeSpan.FromSeconds(6);

    public int Gateways => PlanOf(Nodes).Gateways;

    public double WrittenMegabytes { get; private set; }

    public double ReadMegabytes { get; private set; }

    /// <summary>Sorted.</summary>
    public IReadOnlyList<TimeSpan> Latencies { get; private set; } = [];

    public StorageUse Storage { get; } = new();

    public int Throttled { get; private set; }

    /// <summary>From a leader's kill until every partition has acknowledged a new batch.</summary>
    public TimeSpan Failover { get; private set; }

    /// <summary>In the seconds after the failover.</summary>
    public double MegabytesPerSecondAfterKill { get; private set; }

    /// <summary>The most partitions that one node leads then.</summary>
    public int MostLedAfterKill { get; private set; }

    /// <summary>From the kill until the survivors lead equal shares.</summary>
    public TimeSpan Rebalance { get; private set; }

    /// <summary>In the seconds after the rebalance.</summary>
    public double MegabytesPerSecondAfterRebalance { get; private set; }

    public double MegabytesPerSecond => WrittenMegabytes / Duration.TotalSeconds;

    public static ClusterPlan PlanOf(int nodes) => new()
    {
        Nodes = nodes,
        Gateways = Math.Max(2, nodes * 2 / 3),
        NewDisk = () => new LargeDisk(),

        // The default delay of a minute would triple the time of a run, in which nothing else changes.
        Settings = ["Placement:LeaderPolicy=Spread", "Placement:RebalanceDelayMs=10000", $"Replicas:SegmentBytes={64 * 1024 * 1024}"],
        LogLevel = LogLevel.Warning,
    };

    /// <param name="progress">Hears of each phase.</param>
    public Task RunAsync(Action<string> progress) =>
        TestCluster.RunAsync(PlanOf(Nodes), async cluster =>
        {
            var load = new BulkLoad(cluster, Nodes * PartitionsPerNode, DefaultMessagesPerBatch);
            cluster.A.Storage.Limits = new AzureLimits(cluster.Clock, cluster.Streams.Of("limits"));
            progress("warming up");
            await load.StartAsync();
            await cluster.AdvanceAsync(WarmUp);
            progress("measuring");
            await MeasureAsync(cluster, load);
            progress("killing a leader");
            await KillLeaderAsync(cluster, load);
            await load.StopAsync();
        });

    private static async Task<double> RateAsync(TestCluster cluster, BulkLoad load)
    {
        var written = load.WrittenBytes;
        await cluster.AdvanceAsync(AfterKill);
        return (load.WrittenBytes - written) / 1e6 / AfterKill.TotalSeconds;
    }

    private async Task MeasureAsync(TestCluster cluster, BulkLoad load)
    {
        var storage = cluster.A.Storage;
        var (written, read, batches, throttled) = (load.WrittenBytes, load.ReadBytes, load.Latencies.Count, storage.Limits!.Throttled);
        storage.OnServed = Storage.Count;
        await cluster.AdvanceAsync(Duration);
        storage.OnServed = null;
        WrittenMegabytes = (load.WrittenBytes - written) / 1e6;
        ReadMegabytes = (load.ReadBytes - read) / 1e6;
        Latencies = [.. load.Latencies.Skip(batches).Order()];
        Throttled = storage.Limits.Throttled - throttled;
    }

    private async Task KillLeaderAsync(TestCluster cluster, BulkLoad load)
    {
        var killedAt = cluster.Now;
        var killed = cluster.A.BusiestNode;
        killed.Kill(downtime: TimeSpan.FromHours(1));
        await load.UntilAllWrittenSinceAsync(killedAt);
        Failover = cluster.Now - killedAt;
        var led = cluster.A.Nodes.Where(node => node != killed).Select(node => node.Service<ChannelTable>().Partitions().Count);
        MostLedAfterKill = led.Max();
        MegabytesPerSecondAfterKill = await RateAsync(cluster, load);

        // A rebalance counts the metadata too.
        var partitions = Nodes * PartitionsPerNode;
        var share = Math.Ceiling((partitions + 1.0) / (Nodes - 1));
        await cluster.UntilAsync("the survivors lead equal shares", () => led.Max() <= share && led.Sum() == partitions);
        Rebalance = MostLedAfterKill <= share ? Failover : cluster.Now - killedAt;
        MegabytesPerSecondAfterRebalance = MostLedAfterKill <= share ? MegabytesPerSecondAfterKill : await RateAsync(cluster, load);
    }
}
