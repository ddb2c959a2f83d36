using System.Globalization;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Commands;

namespace Baton.DevHost.Demo;

/// <summary>One run of a demo: its folder, its two clusters, the machine that has each one's storage, and its narrator.</summary>
internal sealed record DemoRun(
    Narrator Narrator, string Folder, LocalCluster A, LocalCluster B, IReadOnlyDictionary<string, LocalMachine> Machines)
{
    /// <summary>Nodes of each cluster.</summary>
    public const int Nodes = 2;

    private static readonly string[] ClusterIds = ["a", "b"];

    /// <summary>
    /// Leaders change only where the demo changes them. A starved process must not count as a dead one (a killed node is still found at
    /// once, by its refused connections), and on a slow machine the rebalance that follows a join would begin in the middle of a chapter.
    /// </summary>
    private static readonly Dictionary<string, string> StableLeaders = new(StringComparer.Ordinal)
    {
        ["Failover__HeartbeatTimeoutMs"] = "15000",
        ["Placement__AutoRebalance"] = "false",
    };

    /// <summary>Starts the clusters, runs <paramref name="demoAsync"/> on them, and stops them.</summary>
    /// <param name="dataFolder">Where each run makes its folder.</param>
    /// <param name="conditions">The storage profile, pacing, leader policy and TLS.</param>
    /// <param name="gatewaySettings">Of both gateways.</param>
    /// <param name="sharesStorage">False gives each cluster a subfolder and a storage service of its own, which can fail with it.</param>
    /// <param name="demoAsync">The demo.</param>
    /// <param name="cancellationToken">Ctrl-C.</param>
    /// <returns>0 when every observation was as expected, else 1.</returns>
    public static async Task<int> RunAsync(
        string dataFolder,
        Conditions conditions,
        IReadOnlyDictionary<string, string> gatewaySettings,
        bool sharesStorage,
        Func<DemoRun, Task> demoAsync,
        CancellationToken cancellationToken)
    {
        var narrator = new Narrator(Terminal.Console);
        var name = string.Create(CultureInfo.InvariantCulture, $"run-{DateTimeOffset.UtcNow:yyyyMMdd-HHmmss}-{Environment.ProcessId}");
        var folder = Path.Combine(dataFolder, name);
        try
        {
            narrator.Chapter("Two clusters on this machine");
            await using var ofA = await (sharesStorage ? StartAsync(folder, ClusterIds) : StartAsync(Path.Combine(folder, "a"), ["a"]));
            await using var ofB = sharesStorage ? null : await StartAsync(Path.Combine(folder, "b"), ["b"]);
            var machines = new Dictionary<string, LocalMachine>(StringComparer.Ordinal) { ["a"] = ofA, ["b"] = ofB ?? ofA };
            narrator.Say($"Azurite runs {(sharesStorage ? "with an account" : "once")} for each cluster; data and logs in {folder}");
            if (conditions.Storage is { } profile)
            {
                narrator.Say($"storage and queues have the latencies and limits of profile {profile.Name}");
            }

            var clusters = await StartClustersAsync(machines, conditions, gatewaySettings, cancellationToken);
            await Task.WhenAll(clusters.Select(c => QueueCheck.RunAsync(c, TwoClusters.Patience, narrator.Say, cancellationToken)));
            foreach (var cluster in clusters)
            {
                narrator.Say($"cluster {cluster.ClusterId}: control plane {cluster.ControlPlane}, {Nodes} nodes, a gateway, "
                    + $"channels {string.Join(" and ", cluster.Channels)}");
            }

            await demoAsync(new DemoRun(narrator, folder, clusters[0], clusters[1], machines));
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            narrator.Say("Stopped by Ctrl-C.");
            return 1;
        }
        catch (Exception e) when (e is ApiAnswerException or DataFolderInUseException or HttpRequestException or TimeoutException
            or InvalidOperationException or IOException or UnauthorizedAccessException)
        {
            narrator.Observe("The demo ran to completion", seen: false, e.Message);
        }

        narrator.Conclude();
        return narrator.AllSeen ? 0 : 1;

        Task<LocalMachine> StartAsync(string path, string[] clusterIds) =>
            LocalMachine.StartAsync(path, clusterIds, keepData: true, conditions.Storage, cancellationToken);
    }

    private static Task<LocalCluster[]> StartClustersAsync(
        Dictionary<string, LocalMachine> machines,
        Conditions conditions,
        IReadOnlyDictionary<string, string> gatewaySettings,
        CancellationToken ct)
    {
        // Both clusters get the certificates of one machine, so that they and their clients trust one CA.
        var clientSecret = ClusterSecrets.Create("clients").ClientSecret;
        return Task.WhenAll(ClusterIds.Select(id => machines[id].StartClusterAsync(
            id,
            o => conditions.Apply(machines["a"], o) with
            {
                Nodes = Nodes,
                Secrets = o.Secrets with { ClientSecret = clientSecret },
                KafkaPort = 0,
                ReplicationFactor = Nodes,
                GatewaySettings = gatewaySettings,
                AppSettings = StableLeaders,
                StartTimeout = TwoClusters.Patience,
            },
            ct)));
    }
}
