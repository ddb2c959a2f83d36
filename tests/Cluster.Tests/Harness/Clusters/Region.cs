using System.Globalization;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Pairs.Mirroring;
using Baton.Gateway;
using Baton.Node;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal.Unflushed;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Harness.Clusters;

/// <summary>One deployment: a control plane, nodes, gateways behind a load balancer, a storage account and queues.</summary>
internal sealed class Region
{
    /// <summary>Both regions have it, so that a client can log in at either.</summary>
    public const string ClientSecret = "the-client-secret-of-both-test-clusters";

    private readonly TestCluster _cluster;
    private readonly Dictionary<string, ModelReplicaDisk> _disks = new(StringComparer.Ordinal);
    private int _rotations;
    private string? _alternateReplicationSecret;
    private string? _restoredReplicationSecret;

    public Region(TestCluster cluster, string id)
    {
        (_cluster, Id) = (cluster, id);
        Storage = new StorageService(cluster.Network, id);
        Queues = new QueueService(cluster.Network, id);
        var host = new FunctionsHost(cluster.Network, id, Queues);
        Engine = host.Engine;

        // The function app reads its settings before it is configured.
        ControlPlane = new Server(
            cluster, this, $"{id}-functions", s => host.Build([.. ControlPlaneSettings(), .. s.Settings], s.Configure, s.Process));
        Nodes = [.. Enumerable.Range(1, cluster.Plan.Nodes).Select(number => NewNode($"{id}-node{number}"))];
        Gateways = [.. Enumerable.Range(1, cluster.Plan.Gateways).Select(number => NewGateway($"{id}-gateway{number}"))];
        cluster.Network.Balance(Address, Gateways.Select(gateway => gateway.Host));
    }

    /// <summary>The cluster's id.</summary>
    public string Id { get; }

    /// <summary>The host name of its load balancer, for Kafka and HTTP.</summary>
    public string Address => $"kafka.{Id}.test";

    public Uri ControlPlaneUrl => new($"http://{ControlPlane.Host}");

    public StorageService Storage { get; }

    public QueueService Queues { get; }

    public Server ControlPlane { get; }

    /// <summary>The task hub. It outlives the control plane's process.</summary>
    public InProcessEngine Engine { get; }

    public IReadOnlyList<Server> Nodes { get; }

    public IReadOnlyList<Server> Gateways { get; }

    public IReadOnlyList<Server> Servers => [ControlPlane, .. Nodes, .. Gateways];

    /// <summary>The running node that has the most channels open, which is the coordinator where leaders are together.</summary>
    public Server BusiestNode =>
        Nodes.MaxBy(node => node.IsStarted ? node.Services.GetRequiredService<ChannelTable>().Held().Count : -1)!;

    /// <summary>Its role in the pair, as its first node sees it.</summary>
    public MirrorRoleView Role => Nodes[0].Services.GetRequiredService<MirrorRole>().View();

    /// <summary>The test's HTTP client of this region.</summary>
    public RegionClient Client => field ??= new RegionClient(_cluster, this);

    public string NodeSecret => $"the-secret-of-the-nodes-of-test-cluster-{Id}";

    public string ReplicationSecret => _restoredReplicationSecret ?? $"the-replication-secret-of-test-cluster-{Id}-{_rotations}";

    public async Task StartAsync()
    {
        ControlPlane.Start();
        await ControlPlane.UntilStartedAsync();
        foreach (var server in Nodes.Concat(Gateways))
        {
            server.Start();
        }

        await Task.WhenAll(Servers.Select(server => server.UntilStartedAsync()));
    }

    /// <summary>Kills every process. If <paramref name="isSilent"/>, the hosts do not even refuse connections.</summary>
    public void Lose(TimeSpan duration, bool isSilent)
    {
        if (isSilent)
        {
            Isolate(duration);
        }

        foreach (var server in Servers)
        {
            server.Kill(duration);
        }
    }

    /// <summary>Kills every process. They stay down until the result is called.</summary>
    public Action LoseUntilReleased() => Servers.Select(server => server.KillUntilReleased()).Aggregate((all, next) => all + next);

    /// <summary>Kills every process for good, and returns what is left.</summary>
    public RegionImage Crash()
    {
        LoseUntilReleased();
        return new RegionImage(Storage.Account, _disks, _cluster.Now);
    }

    /// <summary>Copies an image, before the region starts.</summary>
    public void Restore(RegionImage image)
    {
        Storage.Account.CopyFrom(image.Account);
        _restoredReplicationSecret = image.ReplicationSecret;
        foreach (var (host, disk) in image.Disks)
        {
            _disks[host] = disk.Crash(ofHost: false);
        }
    }

    /// <summary>Gives a new replication secret to the operator's secrets file, and to the processes that start from now on.</summary>
    public void RenewReplicationSecret()
    {
        _rotations++;
        _restoredReplicationSecret = null;
        _cluster.Operator.SaveSecrets(this);
    }

    /// <summary>Renews the replication secret, and restarts the programs that hold it.</summary>
    /// <param name="replaceToken">Runs while both values are accepted. Without it, the old value is rejected at once.</param>
    public async Task RotateReplicationSecretAsync(Func<Task>? replaceToken = null)
    {
        var old = ReplicationSecret;
        RenewReplicationSecret();
        if (replaceToken is not null)
        {
            await RestartWithAlternateAsync(old);
            await replaceToken();
        }

        await RestartWithAlternateAsync(null);
    }

    /// <summary>Freezes every process.</summary>
    public void Pause(TimeSpan duration)
    {
        foreach (var server in Servers)
        {
            server.Pause(duration);
        }
    }

    /// <summary>Cuts it off from clients, the operator and the other regions. Inside, everything goes on.</summary>
    public void Isolate(TimeSpan duration) => _cluster.Network.Isolate(process => process.Region == Id, duration);

    /// <summary>A second host with the id of <paramref name="node"/>, as if its machine had been cloned. It is not started.</summary>
    public Server NewTwin(Server node) => NewNode($"{node.Host}twin", node.Host);

    public override string ToString() => Id;

    private async Task RestartWithAlternateAsync(string? replicationSecret)
    {
        _alternateReplicationSecret = replicationSecret;
        foreach (var server in Nodes.Prepend(ControlPlane))
        {
            await server.RestartAsync();
        }
    }

    private Server NewNode(string host, string? id = null)
    {
        _disks[host] = new ModelReplicaDisk();
        return new Server(
            _cluster, this, host, server => NodeApplication.Build(NodeSettings(server, id ?? host), builder => Configure(server, builder)));

        void Configure(Server server, WebApplicationBuilder builder)
        {
            server.Configure(builder);
            _disks[host] = _disks[host].Crash(ofHost: _cluster.Streams.Of($"disk of {host}").Next(2) == 0);
            builder.Services.AddSingleton(_cluster.Plan.NewDisk?.Invoke() ?? _disks[host]);
            builder.Services.AddKeyedSingleton(SpillFiles.FolderName, _cluster.Plan.NewDisk?.Invoke() ?? new ModelReplicaDisk());
        }
    }

    private Server NewGateway(string host) =>
        new(_cluster, this, host, server => GatewayApplication.Build(GatewaySettings(host), server.Configure));

    private string[] ControlPlaneSettings() => Arguments(
    [
        .. StorageAndSecrets(),
        "Placement:LeaderPolicy=PreferCoordinator",
        "Placement:AutoRebalance=true",
    ]);

    private string[] NodeSettings(Server node, string id) => Arguments(
    [
        .. StorageAndSecrets(),
        $"Node:Id={id}",
        $"Node:Endpoint=http://{node.Address}",
        "Node:ListenPort=0",
        "Node:RehearseOpening=false",
        $"ControlPlane:Key={FunctionsHost.FunctionKey}",
        "Wal:WritesPerSecond=30",

        // The model of a disk copies a file with each write.
        string.Create(CultureInfo.InvariantCulture, $"Replicas:SegmentBytes={32 * 1024}"),
        $"Replicas:Folder={Path.Combine(AppContext.BaseDirectory, "never-created")}",
    ]);

    private string[] GatewaySettings(string host) => Arguments(
    [
        $"Gateway:Id={host}",
        "Gateway:ListenPort=0",
        "Kafka:Port=0",
        $"Kafka:AdvertisedHost={Address}",
        "Kafka:TakesAnyone=false",
        .. _cluster.Plan.HasPairName ? ["Kafka:PairPort=0", $"Kafka:PairAdvertisedHost={TrafficManager.Name}"] : Array.Empty<string>(),

        // Many tests keep one connection, without a client that would open another, while hours pass.
        $"Kafka:MaxIdleMs={int.MaxValue}",
    ]);

    private string[] StorageAndSecrets() =>
    [
        $"Storage:ConnectionString={Storage.ConnectionString}",
        $"Cluster:Id={Id}",
        $"Cluster:Secret={NodeSecret}",
        $"Cluster:ReplicationSecret={ReplicationSecret}",
        .. _alternateReplicationSecret is { } alternate ? [$"Cluster:AlternateReplicationSecret={alternate}"] : Array.Empty<string>(),
    ];

    private string[] Arguments(string[] own) =>
    [
        // A file watcher is a thread, and the machine has few.
        "hostBuilder:reloadConfigOnChange=false",
        $"Cluster:ClientSecret={ClientSecret}",
        $"Cluster:GatewaySecret=the-gateway-secret-of-test-cluster-{Id}",
        $"ControlPlane:Url={ControlPlaneUrl}",
        $"ServiceBusConnection={QueueService.ConnectionString}",
        .. own,
        .. _cluster.Plan.Settings,
    ];
}
