using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>What the writer and the tests of the pair with a witness share. Cluster b promoted itself, and a is its secondary.</summary>
public static class PairWithWitness
{
    /// <summary>The first of five ports, for two control planes, two Kafka listeners and the witness. The stored data names them.</summary>
    public const int FirstPort = 21_421;

    /// <summary>The group of the consumer protocol (KIP-848). It subscribes to the topic of <see cref="Orders"/>.</summary>
    public const string Group = "packing";

    /// <summary>The message of <see cref="Orders"/> that the group reads next.</summary>
    public const string NextOfGroup = "in the journal";

    /// <summary>The size of the one message in <see cref="Large"/>, which is more than one append holds.</summary>
    public const int LargeBytes = 5_000_000;

    /// <summary>The manifest's fact with the <see cref="RawProducer"/>s that have written to <see cref="Orders"/>.</summary>
    public const string ProducersFact = "producers";

    /// <summary>The manifest's fact with producer ids that no partition knows.</summary>
    public const string UnknownProducersFact = "unknown producers";

    /// <summary>The manifest's fact with the group's <see cref="RawMember"/>.</summary>
    public const string MemberFact = "member";

    /// <summary>Batches of idempotent producers.</summary>
    public static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>The partition with the split block.</summary>
    public static readonly TopicPartition Large = new("large", 0);

    /// <summary>Deleted before the metadata snapshot, on both clusters.</summary>
    public static readonly TopicPartition Invoices = new("invoices", 0);

    /// <summary>Deleted after the metadata snapshot, while a was down.</summary>
    public static readonly TopicPartition Drafts = new("drafts", 0);

    /// <summary>The partitions whose records the manifest lists, without the deleted ones.</summary>
    public static readonly IReadOnlyList<TopicPartition> Partitions = [Orders, .. PromotedPair.Payments];

    /// <summary>Starts the witness on its folder in the clusters' data folder.</summary>
    public static Task<LocalWitness> StartWitnessAsync(string dataFolder) =>
        LocalWitness.StartAsync(Path.Combine(dataFolder, "witness"), keepData: true, FirstPort + 4, profile: null, CancellationToken.None);

    /// <summary>Starts a, which has one node.</summary>
    public static Task<LocalCluster> StartAAsync(LocalMachine machine) =>
        machine.StartClusterAsync("a", o => Options(o, nodes: 1, FirstPort), CancellationToken.None);

    /// <summary>Starts b, which has two nodes.</summary>
    public static Task<LocalCluster> StartBAsync(LocalMachine machine) =>
        machine.StartClusterAsync("b", o => Options(o, nodes: 2, FirstPort + 2), CancellationToken.None);

    private static LocalClusterOptions Options(LocalClusterOptions options, int nodes, int port) => options with
    {
        Nodes = nodes,
        Channels = 1,
        ControlPlanePort = port,
        KafkaPort = port + 1,
        LeaderPolicy = Core.Cluster.Balancing.LeaderPolicy.PreferCoordinator,
        StartTimeout = KafkaPair.Timeout,
        AppSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            // A change of leader would flush the journal before the kill.
            ["Placement__AutoRebalance"] = "false",
            ["Failover__HeartbeatTimeoutMs"] = "15000",
            ["History__RetentionDays"] = "0",
            ["Wal__RetainDeletedMs"] = PromotedPair.FiftyYearsMs,
        },
        NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Metadata__ConsumerSessionTimeoutMs"] = "1800000",
            ["Metadata__GroupDelayMs"] = "0",
            ["Node__SnapshotEveryRecords"] = "100",
            ["Wal__LowLatency"] = "true",
            ["Wal__RetainMs"] = PromotedPair.FiftyYearsMs,

            // No expiration is longer than 25 days. So the producers are overdue on any date, and no cleanup runs that would forget them.
            ["Node__ProducerIdExpirationMs"] = "1000",
            ["Node__CleanupIntervalMs"] = "3600000",
        },
    };
}
