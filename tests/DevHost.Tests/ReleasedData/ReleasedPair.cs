using System.Net.Sockets;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.ReleasedData;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Two clusters with Kafka listeners on the data of a release.</summary>
public abstract class ReleasedPair(string release, int lockPort) : IAsyncLifetime
{
    private LocalCluster[] _clusters = [];
    private LocalMachine? _machine;
    private TcpListener? _portLock;
    private Manifest? _manifest;

    public LocalCluster A => _clusters[0];

    public LocalCluster B => _clusters[1];

    /// <summary>What the clusters returned when the data was written.</summary>
    public Manifest Manifest => _manifest ?? throw new InvalidOperationException("The fixture has not started.");

    /// <summary>Where the data is unpacked.</summary>
    protected string Folder { get; } = Directory.CreateTempSubdirectory("baton-released-kafka-").FullName;

    /// <summary>What a Kafka consumer read when the data was written.</summary>
    public IReadOnlyList<KafkaRecord> Recorded(LocalCluster cluster, TopicPartition partition) =>
        Fact<List<KafkaRecord>>(KafkaPair.RecordsFact(cluster, partition));

    public T Fact<T>(string name) => Manifest.Facts[name].Deserialize<T>(BatonJson.Options)!;

    public async ValueTask InitializeAsync()
    {
        _manifest = await ReleasedArchive.UnpackAsync(release, Folder);
        _portLock = await ReleasedArchive.LockPortsAsync(lockPort);
        _machine = await LocalMachine.StartAsync(Folder, ["a", "b"], keepData: true, CancellationToken.None);
        _clusters = await StartAsync(_machine);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_clusters.Select(c => c.KillEverythingAsync()));
        if (_machine is not null)
        {
            await _machine.DisposeAsync();
        }

        _portLock?.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Starts a and b.</summary>
    protected abstract Task<LocalCluster[]> StartAsync(LocalMachine machine);
}
