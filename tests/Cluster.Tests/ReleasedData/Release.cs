using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>How the clusters of a folder of tests/ReleasedData ran.</summary>
/// <param name="Commit">The folder.</param>
/// <param name="PortOfA">The port of a's control plane on 127.0.0.1, which the stored configuration names.</param>
/// <param name="PortOfB">The same for b.</param>
internal sealed record Release(string Commit, int PortOfA, int PortOfB)
{
    /// <summary>A retention that the data does not outlive.</summary>
    private const string FiftyYearsMs = "1576800000000";

    private static readonly string[] KeepEverything =
    [
        "History:RetentionDays=0",
        $"Metadata:OffsetsRetentionMinutes={int.MaxValue}",
        $"Wal:RetainMs={FiftyYearsMs}",
    ];

    /// <summary>No expiration is longer than 25 days. So the producers are overdue, and no cleanup may run and forget them.</summary>
    public static IReadOnlyList<string> KeepsProducersAndMembers { get; } =
    [
        "Node:ProducerIdExpirationMs=1000",
        "Node:CleanupIntervalMs=3600000",
        "Metadata:ConsumerSessionTimeoutMs=1800000",
        "Metadata:GroupDelayMs=0",
        $"Wal:RetainDeletedMs={FiftyYearsMs}",
    ];

    public static IReadOnlyList<string> KeepsRestoreWindow { get; } =
        [$"Wal:RetainDeletedMs={FiftyYearsMs}", $"Wal:RetainRemovedMs={FiftyYearsMs}"];

    /// <summary>The port of the witness's storage, if the pair has one.</summary>
    public int? PortOfWitness { get; init; }

    public string Primary { get; init; } = "a";

    public int Regions { get; init; } = 2;

    /// <summary>Of each cluster. One that had fewer gets new ones.</summary>
    public int Nodes { get; init; } = 1;

    public IReadOnlyList<string> Settings { get; init; } = [];

    /// <summary>Runs a test on a copy of the data, once all programs have started.</summary>
    public Task RunAsync(Func<ReleasedClusters, Task> test) => LoadAsync(async clusters =>
    {
        var cluster = clusters.Cluster;
        await Task.WhenAll(cluster.Regions.Select(region => region.StartAsync()));
        foreach (var region in cluster.Regions)
        {
            await cluster.Operator.ConnectAsync(region, mustBeHealthy: false);
        }

        await test(clusters);
    });

    /// <summary>The same, before any program has started.</summary>
    public Task LoadAsync(Func<ReleasedClusters, Task> test)
    {
        var plan = new ClusterPlan
        {
            Regions = Regions,
            Nodes = Nodes,
            Gateways = 1,
            IsUndeployed = true,
            Settings = [.. KeepEverything, .. Settings],
            Timeout = TimeSpan.FromMinutes(30),
        };
        return TestCluster.RunAsync(plan, cluster => test(Load(cluster)));
    }

    private ReleasedClusters Load(TestCluster cluster)
    {
        var archive = new ReleasedArchive(Commit);
        foreach (var region in cluster.Regions)
        {
            region.Restore(archive.ImageOf(region));
        }

        cluster.Network.Forward(new("127.0.0.1", PortOfA), new(cluster.A.ControlPlane.Host, Server.HttpPort));
        cluster.Network.Forward(new("127.0.0.1", PortOfB), new(cluster.B.ControlPlane.Host, Server.HttpPort));
        if (PortOfWitness is { } port)
        {
            archive.LoadWitness(cluster.WitnessAccount.Account);
            cluster.WitnessAccount.FormerUrl = $"http://127.0.0.1:{port}/batonwitness/";
        }

        if (Primary == "b")
        {
            cluster.Pair.SwapRoles();
        }

        return new ReleasedClusters(cluster, archive.Manifest);
    }
}
