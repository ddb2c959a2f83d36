using System.Net.Sockets;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.ReleasedData;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Today's programs on the data of cdb49c6: cluster a with Kafka topics, and its secondary b.</summary>
public sealed class ReleasedKafkaPair() : ReleasedPair("cdb49c6", KafkaPair.FirstPort + 2)
{
    protected override Task<LocalCluster[]> StartAsync(LocalMachine machine) => KafkaPair.StartAsync(machine);
}

/// <summary>Today's programs on the data of bea6c7c: the promoted cluster b, and its secondary a.</summary>
public sealed class ReleasedPromotedPair() : ReleasedPair("bea6c7c", PromotedPair.FirstPort + 4)
{
    protected override Task<LocalCluster[]> StartAsync(LocalMachine machine) => PromotedPair.StartAsync(machine, nodesOfB: 2);
}

/// <summary>Today's programs on the data of ef99eb71: cluster a after a take-back, and its secondary b.</summary>
public sealed class ReleasedTakenBackPair() : ReleasedPair("ef99eb71", TakenBackPair.FirstPort + 4)
{
    protected override Task<LocalCluster[]> StartAsync(LocalMachine machine) => TakenBackPair.StartPairAsync(machine);
}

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

    /// <summary>The clusters that have a storage account in the data.</summary>
    protected virtual IReadOnlyList<string> ClusterIds => ["a", "b"];

    /// <summary>What a Kafka consumer read when the data was written.</summary>
    public IReadOnlyList<KafkaRecord> Recorded(LocalCluster cluster, TopicPartition partition) =>
        Fact<List<KafkaRecord>>(KafkaPair.RecordsFact(cluster, partition));

    public T Fact<T>(string name) => Manifest.Facts[name].Deserialize<T>(BatonJson.Options)!;

    public async Task InitializeAsync()
    {
        _manifest = await ReleasedArchive.UnpackAsync(release, Folder);
        _portLock = await ReleasedArchive.LockPortsAsync(lockPort);
        _machine = await LocalMachine.StartAsync(Folder, ClusterIds, keepData: true, CancellationToken.None);
        _clusters = await StartAsync(_machine);
    }

    public virtual async Task DisposeAsync()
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
