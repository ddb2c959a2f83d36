using System.Net;
using Baton.Core.Cluster.Balancing;
using Baton.DevHost.Processes;
using Baton.DevHost.ServiceBus;

namespace Baton.DevHost.Clusters;

/// <summary>How to run one cluster on this machine.</summary>
public sealed record LocalClusterOptions
{
    /// <summary>Its id.</summary>
    public required string ClusterId { get; init; }

    /// <summary>Connection string of its storage account.</summary>
    public required string StorageConnectionString { get; init; }

    /// <summary>Its queues. They are not the cluster's to stop.</summary>
    public required ServiceBusBroker ServiceBus { get; init; }

    /// <summary>Its secrets.</summary>
    public required ClusterSecrets Secrets { get; init; }

    /// <summary>Folder for the logs of its processes.</summary>
    public required string LogFolder { get; init; }

    /// <summary>Folder in which each node has one of its own for the channels that it follows.</summary>
    public required string ReplicaFolder { get; init; }

    /// <summary>Port of the control plane; 0 = a free one.</summary>
    public int ControlPlanePort { get; init; }

    /// <summary>Port of the first node, the others follow; 0 = free ones.</summary>
    public int FirstNodePort { get; init; }

    /// <summary>Whether a gateway runs with it.</summary>
    public bool Gateway { get; init; } = true;

    /// <summary>Port of the gateway; 0 = a free one.</summary>
    public int GatewayPort { get; init; }

    /// <summary>Port of the gateway for Kafka's clients; 0 = a free one, null = none.</summary>
    public int? KafkaPort { get; init; }

    /// <summary>The address that follows the pair's primary. With one, the gateway has a listener for its clients.</summary>
    public IPEndPoint? PairName { get; init; }

    /// <summary>It is one of a pair, so while it is empty it takes no writes before an attach.</summary>
    public bool IsPaired { get; init; }

    /// <summary>With certificates, the control plane, the nodes and both listeners of the gateway speak only TLS.</summary>
    public LocalCertificates? Tls { get; init; }

    /// <summary>The nodes' <c>Wal:PaceMs</c>, unless the environment has one.</summary>
    public int? PaceMs { get; init; }

    /// <summary>The nodes' <c>Wal:WritesPerSecond</c>, unless the environment has one.</summary>
    public int? WritesPerSecond { get; init; }

    /// <summary>The nodes' <c>Wal:LowLatency</c>, unless the environment has one.</summary>
    public bool UsesTableJournal { get; init; }

    /// <summary>The nodes' <c>Wal:MaxTableBytes</c>, unless the environment has one.</summary>
    public int? MaxTableBytes { get; init; }

    /// <summary>The gateways' <c>Kafka:MaxIdleMs</c>, unless the environment has one.</summary>
    public int? KafkaMaxIdleMs { get; init; }

    /// <summary>The nodes warm up for a failover, as deployed ones do. On shared cores that slows the start.</summary>
    public bool WarmsUp { get; init; }

    /// <summary>Number of nodes.</summary>
    public int Nodes { get; init; } = 2;

    /// <summary>How many of them are started with the cluster; null = all. The others join when they are started.</summary>
    public int? NodesAtFirst { get; init; }

    /// <summary>Number of channels, named <c>{cluster}-ch0</c> and on.</summary>
    public int Channels { get; init; } = 2;

    /// <summary>On how many nodes each of the channels is to be, the leader's counted.</summary>
    public int ReplicationFactor { get; init; } = 1;

    /// <summary>
    /// Which of a channel's nodes leads it, unless the environment has a <c>Placement:LeaderPolicy</c>. Spread, unlike the function app's
    /// own default, so that every node has something to show.
    /// </summary>
    public LeaderPolicy LeaderPolicy { get; init; } = LeaderPolicy.Spread;

    /// <summary>Further settings of the function app, <c>Section__Name</c>.</summary>
    public IReadOnlyDictionary<string, string> AppSettings { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Further settings of the nodes.</summary>
    public IReadOnlyDictionary<string, string> NodeSettings { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Further settings of one node, by its index, asked for at every start of it; over those of all.</summary>
    public Func<int, IReadOnlyDictionary<string, string>>? NodeSettingsOf { get; init; }

    /// <summary>Hears where a node listens, each time that it was started.</summary>
    public Action<int, Uri>? NodeStarted { get; init; }

    /// <summary>Further settings of the gateway.</summary>
    public IReadOnlyDictionary<string, string> GatewaySettings { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Given a program's built assembly, the one to start. Called at every start, so a test can upgrade a cluster.</summary>
    public Func<string, string> ProgramOf { get; init; } = built => built;

    /// <summary>Changes how each process is started, so that a test can give the cluster a name resolver of its own.</summary>
    public Func<ChildProcessStart, ChildProcessStart> StartOf { get; init; } = start => start;

    /// <summary>Settings of the nodes and the gateway from the user's <c>appsettings.json</c>. Every other source wins.</summary>
    public IReadOnlyDictionary<string, string>? FileSettings { get; init; }

    /// <summary>Its data ends with it, so its processes are killed instead of drained.</summary>
    public bool IsThrowaway { get; init; }

    /// <summary>How long each process may take to be ready.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromSeconds(60);
}
