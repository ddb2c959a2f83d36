using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;

namespace Baton.Cluster.Tests.Throughput;

/// <summary>How the load's cluster is mirrored.</summary>
internal enum PairSetup
{
    /// <summary>It has no secondary. A pair is compared with this.</summary>
    Alone,
    Asynchronous,
    RpoZero,
}

/// <summary>What a pair carries under a <see cref="BulkLoad"/>, and what a promotion keeps when the primary is lost under it.</summary>
/// <param name="Nodes">In each region.</param>
/// <param name="Setup">The mirroring.</param>
/// <param name="Duration">How long it is measured.</param>
/// <param name="MessagesPerBatch">Sets the producers' window.</param>
internal sealed record PairRun(int Nodes, PairSetup Setup, TimeSpan Duration, int MessagesPerBatch)
{
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(70);
    private static readonly TimeSpan LagInterval = TimeSpan.FromMilliseconds(100);

    public TimeSpan WarmUp { get; init; } = ThroughputRun.WarmUp;

    public double WrittenMegabytes { get; private set; }

    public double MegabytesPerSecond => WrittenMegabytes / Duration.TotalSeconds;

    /// <summary>Sorted.</summary>
    public IReadOnlyList<TimeSpan> Latencies { get; private set; } = [];

    public StorageUse Primary { get; } = new();

    public StorageUse Secondary { get; } = new();

    public int Throttled { get; private set; }

    /// <summary>Samples of the age of the oldest acknowledged message that the secondary has not stored, in any partition.</summary>
    public List<TimeSpan> Lags { get; } = [];

    /// <summary>From the promotion's start until every partition has acknowledged a new batch.</summary>
    public TimeSpan Promotion { get; private set; }

    public PromotionLoss Loss { get; private set; }

    /// <param name="progress">Hears of each phase.</param>
    public Task RunAsync(Action<string> progress)
    {
        var plan = ThroughputRun.PlanOf(Nodes) with { Regions = Setup == PairSetup.Alone ? 1 : 2 };
        return TestCluster.RunAsync(plan, async cluster =>
        {
            var load = new BulkLoad(cluster, Nodes * ThroughputRun.PartitionsPerNode, MessagesPerBatch);
            await SetUpAsync(cluster);
            progress("warming up");
            await load.StartAsync();
            await cluster.AdvanceAsync(WarmUp);
            progress("measuring");
            await MeasureAsync(cluster, load);
            if (Setup == PairSetup.Alone)
            {
                await load.StopAsync();
                return;
            }

            progress("losing the primary");
            await LosePrimaryAsync(cluster, load, progress);
        });
    }

    private static int ThrottledIn(TestCluster cluster) => cluster.Regions.Sum(region => region.Storage.Limits!.Throttled);

    private static TimeSpan LagOf(TestCluster cluster, BulkLoad load)
    {
        var topic = cluster.B.Nodes[0].Service<MetadataCopy>().State.Topics[BulkLoad.Topic];
        var stored = cluster.B.Nodes.SelectMany(node => node.Service<ChannelTable>().Partitions())
            .ToLookup(partition => partition.Name, partition => partition.Log.LastDurableLsn, StringComparer.Ordinal);
        var oldest = cluster.Now;
        foreach (var (partition, batches) in load.Batches.Index())
        {
            var storedBatches = stored[topic.ChannelOf(partition)].DefaultIfEmpty().Max() / load.MessagesPerBatch;
            if (batches.ElementAtOrDefault((int)storedBatches)?.AcknowledgedAt is { } at && at < oldest)
            {
                oldest = at;
            }
        }

        return cluster.Now - oldest;
    }

    private async Task SetUpAsync(TestCluster cluster)
    {
        cluster.Network.RegionRoundTrip = RoundTrip;
        if (Setup != PairSetup.Alone)
        {
            await cluster.Pair.AttachAsync();
        }

        if (Setup == PairSetup.RpoZero)
        {
            await cluster.ExpectAsync($"rpo 0 --yes -c {cluster.A}", 0, "RPO 0");
        }

        foreach (var region in cluster.Regions)
        {
            region.Storage.Limits = new AzureLimits(cluster.Clock, cluster.Streams.Of($"limits of {region}"));
        }
    }

    private async Task MeasureAsync(TestCluster cluster, BulkLoad load)
    {
        var written = load.WrittenBytes;
        var batches = load.Latencies.Count;
        var throttled = ThrottledIn(cluster);
        foreach (var (region, use) in cluster.Regions.Zip([Primary, Secondary]))
        {
            region.Storage.OnServed = use.Count;
        }

        for (var end = cluster.Now + Duration; cluster.Now < end;)
        {
            await cluster.AdvanceAsync(end - cluster.Now < LagInterval ? end - cluster.Now : LagInterval);
            Lags.Add(Setup == PairSetup.Alone ? TimeSpan.Zero : LagOf(cluster, load));
        }

        foreach (var region in cluster.Regions)
        {
            region.Storage.OnServed = null;
        }

        WrittenMegabytes = (load.WrittenBytes - written) / 1e6;
        Latencies = [.. load.Latencies.Skip(batches).Order()];
        Throttled = ThrottledIn(cluster) - throttled;
    }

    private async Task LosePrimaryAsync(TestCluster cluster, BulkLoad load, Action<string> progress)
    {
        var lostAt = cluster.Now;

        // What is on its way to the secondary is lost too, and so are the resets. The producers do get theirs.
        var servers = cluster.A.Servers.Select(server => server.Process).ToHashSet();
        cluster.Network.Cut((from, to) => servers.Contains(from) && to.Region == cluster.B.Id, cluster.Plan.Timeout);
        cluster.A.LoseUntilReleased();
        load.StopReading();
        var promoting = cluster.Pair.PromoteAsync();
        cluster.Clock.Watch(promoting);
        await load.UntilAllWrittenSinceAsync(lostAt);
        Promotion = cluster.Now - lostAt;
        await load.StopWritingAsync();
        await promoting;
        progress("reading every message");
        Loss = await new PromotionAudit(cluster, load, lostAt).RunAsync(isLossless: Setup == PairSetup.RpoZero);
    }
}
