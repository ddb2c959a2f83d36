using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>What the writer and the tests of the mirrored pair share. Cluster b was promoted, and a is now its secondary.</summary>
public static class PromotedPair
{
    /// <summary>The first of four ports, for two control planes and two Kafka listeners. The stored configuration names them.</summary>
    public const int FirstPort = 21_416;

    /// <summary>A retention that the data does not outlive.</summary>
    public const string FiftyYearsMs = "1576800000000";

    /// <summary>The transactional id whose last transaction is open.</summary>
    public const string OpenTransactionalId = "teller";

    /// <summary>Plain messages.</summary>
    public static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>The compacted topic.</summary>
    public static readonly TopicPartition Prices = new("prices", 0);

    /// <summary>Every transaction writes to both of these.</summary>
    public static readonly IReadOnlyList<TopicPartition> Payments = [new("payments", 0), new("payments", 1)];

    /// <summary>All of them.</summary>
    public static readonly IReadOnlyList<TopicPartition> Partitions = [Orders, Prices, .. Payments];

    /// <summary>The channel of a partition, on both clusters.</summary>
    public static string ChannelOf(TopicPartition partition) => $"{partition.Topic}-{partition.Partition.Value}";

    /// <summary>A user's password.</summary>
    public static string PasswordOf(string user) => $"password-of-{user}";

    /// <summary>Starts a with its one node, and b with so many of its two.</summary>
    public static Task<LocalCluster[]> StartAsync(LocalMachine machine, int nodesOfB) => Task.WhenAll(
        machine.StartClusterAsync("a", o => Options(o, nodes: 1, FirstPort), CancellationToken.None),
        machine.StartClusterAsync("b", o => Options(o, nodes: 2, FirstPort + 2) with { NodesAtFirst = nodesOfB }, CancellationToken.None));

    /// <summary>An initialised transactional producer.</summary>
    public static IProducer<string, string> TransactionalProducer(LocalCluster cluster, string id)
    {
        var producer = new ProducerBuilder<string, string>(
            new ProducerConfig { BootstrapServers = $"{cluster.Kafka}", TransactionalId = id, TransactionTimeoutMs = 120_000 }).Build();
        producer.InitTransactions(KafkaPair.Timeout);
        return producer;
    }

    /// <summary>Begins a transaction, and writes the value to each partition of <see cref="Payments"/>.</summary>
    public static Task BeginAsync(IProducer<string, string> producer, string value)
    {
        producer.BeginTransaction();
        return PayAsync(producer, value);
    }

    /// <summary>Writes the value to each partition of <see cref="Payments"/>.</summary>
    public static Task PayAsync(IProducer<string, string> producer, string value) =>
        Task.WhenAll(Payments.Select(partition => KafkaPair.ProduceAsync(producer, partition, value)));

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
        },
        NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Metadata__GroupDelayMs"] = "0",
            ["Node__CleanupIntervalMs"] = "1000",
            ["Node__SnapshotEveryRecords"] = "100",
            ["Wal__RetainMs"] = FiftyYearsMs,
        },
    };
}
