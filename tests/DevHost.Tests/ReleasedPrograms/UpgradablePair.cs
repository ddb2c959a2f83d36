using Azure.Storage.Blobs;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Mirror;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>A pair of two nodes and two gateways each, paced as deployed, which starts with the programs of a release.</summary>
/// <param name="release">The released commit.</param>
/// <param name="releasedVersion">Its version.</param>
/// <param name="hasManyBlobs">Each partition closes a blob every few seconds, and so is soon due to be paged, as an old one is.</param>
internal sealed class UpgradablePair(string release, string releasedVersion, bool hasManyBlobs) : MirroredPair
{
    private readonly Dictionary<string, BalancedGateways> _gateways = new(StringComparer.Ordinal) { ["a"] = new(), ["b"] = new() };
    private Dictionary<string, string> _released = [];

    /// <summary>The balancers of both clusters.</summary>
    public string BootstrapServers => string.Join(',', _gateways.Values.Select(gateways => gateways.Address.Authority));

    /// <summary>Whether programs that start from now on are the release's, or today's.</summary>
    public bool StartsReleased { get; set; } = true;

    /// <summary>The version of those programs.</summary>
    public string Version => StartsReleased ? releasedVersion : Core.Runtime.ProgramVersion.Number;

    protected override Conditions Conditions => Conditions.Plain.Paced();

    protected override bool NeedsLogin => false;

    public override async ValueTask InitializeAsync()
    {
        _released = await ReleasedProgram.PutAllTogetherAsync(Folder, release);
        await base.InitializeAsync();
        await Task.WhenAll(GatewaysOf(Primary).StartSecondAsync(Primary), GatewaysOf(Secondary).StartSecondAsync(Secondary));
    }

    public override async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_gateways.Values.Select(gateways => gateways.DisposeAsync().AsTask()));
        await base.DisposeAsync();
    }

    public BalancedGateways GatewaysOf(LocalCluster cluster) => _gateways[cluster.ClusterId];

    /// <summary>The names of the blobs of a cluster's logs.</summary>
    public static async Task<List<string>> BlobsAsync(LocalCluster cluster) =>
        await new BlobContainerClient(cluster.StorageConnectionString, "wal").GetBlobsAsync().Select(blob => blob.Name).ToListAsync();

    /// <summary>The last lines of each program's log, which is deleted with the pair.</summary>
    public IEnumerable<string> LogTails()
    {
        foreach (var path in Directory.EnumerateFiles(Folder, "?-*.log", SearchOption.AllDirectories).Order(StringComparer.Ordinal))
        {
            using var log = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            yield return $"{Path.GetFileName(path)}:\n{string.Join('\n', log.ReadToEnd().Split('\n').TakeLast(40))}";
        }
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options)
    {
        var nodeSettings = new Dictionary<string, string>(options.NodeSettings, StringComparer.Ordinal)
        {
            ["Metadata__DefaultReplicationFactor"] = "2",
            ["Node__DrainTimeoutMs"] = "10000",
        };
        if (hasManyBlobs)
        {
            nodeSettings["Wal__FlushAfterMs"] = "2000";
            nodeSettings["Wal__MaxSegmentBlocks"] = "2";
        }

        return options with
        {
            Nodes = 2,
            ProgramOf = built => StartsReleased ? _released[built] : built,
            NodeSettings = nodeSettings,
            GatewaySettings = new Dictionary<string, string>(options.GatewaySettings, StringComparer.Ordinal)
            {
                ["Kafka__AdvertisedPort"] = $"{_gateways[options.ClusterId].Address.Port}",
            },
        };
    }
}
