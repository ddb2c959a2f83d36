using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>The topics and groups that the data has twice: in b's metadata snapshot, and in the log behind it.</summary>
/// <param name="Prefix">What their names begin with.</param>
/// <param name="IsInSnapshot">Which of the two they are.</param>
/// <param name="HeartbeatIntervalMs">The config of both groups.</param>
public sealed record MetadataPhase(string Prefix, bool IsInSnapshot, int HeartbeatIntervalMs)
{
    /// <summary>Deleted once, and restored under its own name.</summary>
    public string Restored => $"{Prefix}-restored";

    /// <summary>Restored under another name.</summary>
    public string Renamed => $"{Prefix}-renamed";

    /// <summary>Deleted, and still restorable.</summary>
    public string Deleted => $"{Prefix}-deleted";

    /// <summary>The id of its <see cref="MixedGroup"/>.</summary>
    public string Group => $"{Prefix}-mixed";

    /// <summary>A group that has configs, and does not exist.</summary>
    public string FutureGroup => $"{Prefix} Future Group";
}

/// <summary>What the writer and the tests of the importing pair share. Cluster b imports from c, and a is its secondary.</summary>
public static class ImportingPair
{
    /// <summary>The first of four ports, for the pair's control planes and Kafka listeners. The stored configuration names them.</summary>
    public const int FirstPort = 21_427;

    /// <summary>The nodes' <c>Node:SnapshotEveryRecords</c>.</summary>
    public const int RecordsForSnapshot = 200;

    /// <summary>The <c>consumer.session.timeout.ms</c> of each group that has configs.</summary>
    public const int GroupSessionTimeoutMs = 1_700_000;

    /// <summary>The manifest's fact with the last <see cref="SentBatch"/> of each producer that a partition remembers.</summary>
    public const string ProducersFact = "producers";

    /// <summary>The same for the topics that are still deleted.</summary>
    public const string ProducersOfDeletedFact = "producers of deleted topics";

    /// <summary>The same for the producers that wrote to a renamed topic under its former name. The topic is the present one.</summary>
    public const string ProducersBeforeRenameFact = "producers before a rename";

    /// <summary>The manifest's fact with the <see cref="MixedGroup"/>s.</summary>
    public const string GroupsFact = "groups";

    /// <summary>The message of <see cref="Imported"/> that <see cref="KafkaPair.Group"/> reads next at the source.</summary>
    public const string NextOfImportedGroup = "copied 2";

    /// <summary>The source has an account in the same data folder.</summary>
    public static readonly IReadOnlyList<string> ClusterIds = ["a", "b", "c"];

    /// <summary>Batches of idempotent producers, around the gaps of both promotions.</summary>
    public static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>Its topic has <c>LogAppendTime</c>, so the log does not have a batch as it was sent.</summary>
    public static readonly TopicPartition Events = new("events", 0);

    /// <summary>The partitions that the mixed groups share.</summary>
    public static readonly IReadOnlyList<TopicPartition> Tasks = [new("tasks", 0), new("tasks", 1)];

    /// <summary>The topic that is being imported. Its name is not one of Baton's, so it is stored under another.</summary>
    public static readonly IReadOnlyList<TopicPartition> Imported = [new("Legacy", 0), new("Legacy", 1)];

    /// <summary>What is in b's metadata snapshot, and what is behind it.</summary>
    public static readonly IReadOnlyList<MetadataPhase> Phases =
        [new("early", IsInSnapshot: true, HeartbeatIntervalMs: 7_000), new("late", IsInSnapshot: false, HeartbeatIntervalMs: 8_000)];

    /// <summary>The partitions that producers can write to.</summary>
    public static readonly IReadOnlyList<TopicPartition> Writable =
        [Orders, Events, .. Tasks, .. Phases.SelectMany(p => new[] { p.Restored, p.Renamed }).Select(t => new TopicPartition(t, 0))];

    /// <summary>Starts a with its one node, and b with so many of its two.</summary>
    public static Task<LocalCluster[]> StartPairAsync(LocalMachine machine, int nodesOfB, int firstPort = FirstPort) => Task.WhenAll(
        machine.StartClusterAsync("a", o => At(firstPort, Options(o)), CancellationToken.None),
        machine.StartClusterAsync(
            "b", o => At(firstPort + 2, Options(o)) with { Nodes = 2, NodesAtFirst = nodesOfB }, CancellationToken.None));

    /// <summary>Starts c, which stands for the Kafka cluster. An import knows it by its ids, so any port will do.</summary>
    public static Task<LocalCluster> StartSourceAsync(LocalMachine machine) =>
        machine.StartClusterAsync("c", Options, CancellationToken.None);

    private static LocalClusterOptions At(int port, LocalClusterOptions options) =>
        options with { ControlPlanePort = port, KafkaPort = port + 1 };

    private static LocalClusterOptions Options(LocalClusterOptions options) => options with
    {
        Nodes = 1,
        Channels = 1,
        KafkaPort = 0,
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
            ["Node__SnapshotEveryRecords"] = $"{RecordsForSnapshot}",
            ["Wal__RetainMs"] = PromotedPair.FiftyYearsMs,

            // No expiration is longer than 25 days. So the producers are overdue on any date, and no cleanup runs that would forget them.
            ["Node__ProducerIdExpirationMs"] = "1000",
            ["Node__CleanupIntervalMs"] = "3600000",
        },
    };
}
