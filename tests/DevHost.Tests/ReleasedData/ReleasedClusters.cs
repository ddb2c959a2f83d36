using System.Net.Sockets;
using Baton.DevHost.Clusters;
using Baton.ReleasedData;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>
/// Clusters a and b of today's version on the data that a released version left, unpacked into a folder of its own; b is a's secondary.
/// </summary>
public sealed class ReleasedClusters : IAsyncLifetime
{
    private const string Release = "b6cc148";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-released-").FullName;
    private LocalMachine? _machine;
    private TcpListener? _turn;
    private LocalCluster? _a;
    private LocalCluster? _b;
    private Manifest? _manifest;

    public LocalCluster A => _a ?? throw new InvalidOperationException("The fixture has not started.");

    public LocalCluster B => _b ?? throw new InvalidOperationException("The fixture has not started.");

    /// <summary>What was said of the data when it was written.</summary>
    public Manifest Manifest => _manifest ?? throw new InvalidOperationException("The fixture has not started.");

    public async ValueTask InitializeAsync()
    {
        _manifest = await ReleasedArchive.UnpackAsync(Release, _folder);
        Assert.NotEmpty(ReleasedReplicaFiles());
        var port = (int)Manifest.Facts["port of b"];
        _turn = await ReleasedArchive.LockPortsAsync(port + 1);
        _machine = await LocalMachine.StartAsync(_folder, ["a", "b"], keepData: true, CancellationToken.None);
        var a = StartAsync("a", o => o with { ReplicationFactor = 2 });
        var b = StartAsync("b", o => o with { Nodes = 1, Channels = 3, Gateway = false, ControlPlanePort = port });
        await Task.WhenAll(a, b);
        (_a, _b) = (await a, await b);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_a?.KillEverythingAsync() ?? Task.CompletedTask, _b?.KillEverythingAsync() ?? Task.CompletedTask);
        if (_machine is not null)
        {
            await _machine.DisposeAsync();
        }

        _turn?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>The replicas' files that are still in the format of the release.</summary>
    private string[] ReleasedReplicaFiles() => Directory.GetFiles(Path.Combine(_folder, "replicas"), "*.seg", SearchOption.AllDirectories);

    /// <summary>Whether any node of <see cref="A"/> has a record on its disk.</summary>
    public async Task<bool> AnyReplicaHoldsAsync(string channel, long lsn) =>
        (await Task.WhenAll(Directory.GetDirectories(Path.Combine(_folder, "replicas"))
            .Select(folder => ReplicaFiles.HoldAsync(folder, channel, lsn, lsn)))).Contains(true);

    // The data gets older every day, and the tests read its history.
    private Task<LocalCluster> StartAsync(string clusterId, Func<LocalClusterOptions, LocalClusterOptions> configure) =>
        _machine!.StartClusterAsync(
            clusterId,
            o => configure(o) with
            {
                AppSettings = new Dictionary<string, string>(o.AppSettings, StringComparer.Ordinal) { ["History__RetentionDays"] = "0" },
            },
            CancellationToken.None);
}
