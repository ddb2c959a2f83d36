using System.Net.Sockets;
using Baton.DevHost.Clusters;
using Baton.ReleasedData;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Today's programs on the data of cdb49c6: cluster a with Kafka topics, and its secondary b.</summary>
public sealed class ReleasedKafkaPair : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-released-kafka-").FullName;
    private LocalCluster[] _clusters = [];
    private LocalMachine? _machine;
    private TcpListener? _portLock;
    private Manifest? _manifest;

    public LocalCluster A => _clusters[0];

    public LocalCluster B => _clusters[1];

    /// <summary>What the clusters returned when the data was written.</summary>
    public Manifest Manifest => _manifest ?? throw new InvalidOperationException("The fixture has not started.");

    public async Task InitializeAsync()
    {
        _manifest = await ReleasedArchive.UnpackAsync("cdb49c6", _folder);
        _portLock = await ReleasedArchive.LockPortsAsync(KafkaPair.FirstPort + 2);
        _machine = await LocalMachine.StartAsync(_folder, ["a", "b"], keepData: true, CancellationToken.None);
        _clusters = await KafkaPair.StartAsync(_machine);
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_clusters.Select(c => c.KillEverythingAsync()));
        if (_machine is not null)
        {
            await _machine.DisposeAsync();
        }

        _portLock?.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
