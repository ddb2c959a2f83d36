using Baton.Core.Http.Messages;
using Baton.DevHost.Azurite;
using Baton.DevHost.Chaos;
using Baton.DevHost.Files;
using Baton.DevHost.ServiceBus;

namespace Baton.DevHost.Clusters;

/// <summary>The storage service, the queues and whatever clusters are started on it: everything Baton needs, on this machine.</summary>
public sealed class LocalMachine : IAsyncDisposable
{
    /// <summary>Azurite keeps all tables in its heap, and responds to nothing while it saves them.</summary>
    private const int MaxKeptTableBytes = 128 * 1024 * 1024;

    private static readonly string[] Queues =
        [QueueNames.Urgent, QueueNames.UrgentDeadLetter, QueueNames.Routine, QueueNames.RoutineDeadLetter];

    private readonly AzuriteServer _azurite;
    private readonly DataFolder _data;
    private readonly IDisposable _hold;
    private readonly Dictionary<string, ClusterSecrets> _secrets;
    private readonly Dictionary<string, ServiceBusBroker> _brokers = new(StringComparer.Ordinal);
    private readonly List<LocalCluster> _clusters = [];
    private readonly bool _keepsData;
    private readonly Lazy<LocalCertificates> _certificates;

    private LocalMachine(
        AzuriteServer azurite, DataFolder data, bool keepsData, IDisposable hold, Dictionary<string, ClusterSecrets> secrets)
    {
        _azurite = azurite;
        _data = data;
        _keepsData = keepsData;
        _hold = hold;
        _secrets = secrets;
        _certificates = new(() => LocalCertificates.Create(data.Tls));
    }

    /// <summary>The storage service.</summary>
    public AzuriteServer Azurite => _azurite;

    /// <summary>What applies the storage profile; null if the machine was started without one.</summary>
    public FlakyStorage? Proxy { get; private set; }

    /// <summary>The certificates of its clusters that use TLS. They are issued at first use.</summary>
    public LocalCertificates Certificates => _certificates.Value;

    /// <summary>Starts the storage service with an account for each of the clusters.</summary>
    /// <param name="dataFolder">Where everything is kept.</param>
    /// <param name="clusterIds">The clusters that may be started.</param>
    /// <param name="keepData">False keeps the storage and the queues in memory, for runs that nobody continues.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="DataFolderInUseException">Another process has the folder.</exception>
    public static async Task<LocalMachine> StartAsync(string dataFolder, IReadOnlyList<string> clusterIds, bool keepData, CancellationToken cancellationToken)
    {
        var data = new DataFolder(dataFolder);
        var hold = data.Hold();
        try
        {
            if (!keepData && Directory.Exists(data.Replicas))
            {
                // Copies of logs that are gone with the memory they were in.
                FileInUse.Retry(() => Directory.Delete(data.Replicas, recursive: true));
            }

            var secrets = clusterIds.ToDictionary(id => id, data.Secrets, StringComparer.Ordinal);
            RunningCluster.DeleteAll(data.Root);
            var options = new AzuriteOptions
            {
                Accounts = [.. secrets.Values.Select(s => s.Account)],
                DataFolder = keepData ? data.Azurite : null,
            };
            var azurite = await AzuriteServer.StartAsync(options, cancellationToken);
            return new LocalMachine(azurite, data, keepData, hold, secrets);
        }
        catch
        {
            hold.Dispose();
            throw;
        }
    }

    /// <summary>The same, with storage and queues that follow <paramref name="profile"/> unless it is null.</summary>
    public static async Task<LocalMachine> StartAsync(
        string dataFolder, IReadOnlyList<string> clusterIds, bool keepData, StorageProfile? profile, CancellationToken cancellationToken)
    {
        var machine = await StartAsync(dataFolder, clusterIds, keepData, cancellationToken);
        try
        {
            if (profile is not null)
            {
                machine.Proxy = await FlakyStorage.StartAsync(machine.StorageConnectionString(clusterIds[0]), cancellationToken);
                machine.Proxy.Profile = profile;
            }

            return machine;
        }
        catch
        {
            await machine.DisposeAsync();
            throw;
        }
    }

    /// <summary>A cluster's storage account, through <see cref="Proxy"/> if there is one. It holds the account's key.</summary>
    public string StorageConnectionString(string clusterId)
    {
        var direct = _azurite.ConnectionString(_secrets[clusterId].Account.Name);
        return Proxy?.ConnectionStringOf(direct) ?? direct;
    }

    /// <summary>Starts a cluster.</summary>
    /// <param name="clusterId">One of the ids the machine was started with.</param>
    /// <param name="configure">Changes the options.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    public async Task<LocalCluster> StartClusterAsync(string clusterId, Func<LocalClusterOptions, LocalClusterOptions>? configure, CancellationToken cancellationToken)
    {
        var secrets = _secrets[clusterId];
        var options = new LocalClusterOptions
        {
            ClusterId = clusterId,
            Secrets = secrets,
            ServiceBus = Broker(clusterId),
            StorageConnectionString = StorageConnectionString(clusterId),
            LogFolder = _data.Logs,
            ReplicaFolder = _data.Replicas,
            MaxTableBytes = _keepsData ? MaxKeptTableBytes : null,
        };
        var cluster = await LocalCluster.StartAsync(configure?.Invoke(options) ?? options, cancellationToken);
        lock (_clusters)
        {
            _clusters.Add(cluster);
        }

        return cluster;
    }

    /// <summary>Writes a cluster's addresses to the data folder, for the CLI. The machine must keep its data.</summary>
    /// <param name="clusterId">One of the ids the machine was started with.</param>
    /// <param name="started">Null while only its storage runs, which <c>baton wal</c> needs most when the cluster does not start.</param>
    public void PublishAddresses(string clusterId, LocalCluster? started) =>
        new RunningCluster(_azurite.ConnectionString(_secrets[clusterId].Account.Name), _azurite.BlobEndpoint)
        {
            ControlPlane = started?.ControlPlane,
            Gateway = started?.Gateway,
            CaFile = started?.Tls?.CaFile,
        }.Write(_data.Root, clusterId);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // Clusters before their storage, so that nothing logs a failure that is only the order of stopping.
        await Task.WhenAll(_clusters.Select(c => c.DisposeAsync().AsTask()));
        await Task.WhenAll(_brokers.Values.Select(b => b.DisposeAsync().AsTask()));
        await (Proxy?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _azurite.DisposeAsync();
        RunningCluster.DeleteAll(_data.Root);
        _hold.Dispose();
    }

    // One a cluster, as each has a namespace in Azure. It outlives the cluster's processes.
    private ServiceBusBroker Broker(string clusterId)
    {
        lock (_brokers)
        {
            if (!_brokers.TryGetValue(clusterId, out var broker))
            {
                broker = ServiceBusBroker.Start(new ServiceBusBrokerOptions
                {
                    Folder = _keepsData ? _data.Queues(clusterId) : null,
                    SendLatency = () => Proxy?.Profile?.Queue ?? TimeSpan.Zero,
                });
                _brokers.Add(clusterId, broker);
                Array.ForEach(Queues, broker.Open);
            }

            return broker;
        }
    }
}
