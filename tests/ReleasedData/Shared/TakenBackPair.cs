using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.DevHost.Clusters;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Verification;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>What the writer and the test of the pair share whose primary, a, has had a take-back.</summary>
public static class TakenBackPair
{
    /// <summary>The first of four ports, for two control planes and two Kafka listeners. The stored configuration names them.</summary>
    public const int FirstPort = 21_438;

    /// <summary>The take-back's epoch: the first of a above epoch 1, which b had begun.</summary>
    public const long Epoch = 8;

    /// <summary>A group without commits, which began to read <see cref="Clicks"/> just before its last message.</summary>
    public const string Group = "analytics";

    /// <summary>Its manifest has a page on both clusters.</summary>
    public static readonly TopicPartition Orders = PairWithWitness.Orders;

    /// <summary>Its topic is chosen for RPO 0.</summary>
    public static readonly TopicPartition Ledger = new("ledger", 0);

    /// <summary>Cluster b was attached without its first message.</summary>
    public static readonly TopicPartition Clicks = new("clicks", 0);

    /// <summary>All of them.</summary>
    public static readonly IReadOnlyList<TopicPartition> Partitions = [Orders, Ledger, Clicks];

    /// <summary>Starts a and b, each with one node.</summary>
    public static Task<LocalCluster[]> StartPairAsync(LocalMachine machine) => Task.WhenAll(
        machine.StartClusterAsync("a", o => Options(o, FirstPort), CancellationToken.None),
        machine.StartClusterAsync("b", o => Options(o, FirstPort + 2), CancellationToken.None));

    /// <summary>Waits until the cluster reports that a promotion would keep all of <see cref="Ledger"/>.</summary>
    public static Task UntilLedgerIsSafeAsync(LocalCluster cluster) => ClusterClient.UntilAsync(
        $"cluster {cluster.ClusterId} reports that {Ledger.Topic} is safe",
        async () => (await cluster.Client.GetAsync<MirrorStatus>("api/mirror", default)).Value.SyncTopics is { Topics: [var topic] }
            && topic == new ProtectedTopic(Ledger.Topic, TopicProtection.Safe),
        KafkaPair.Timeout,
        CancellationToken.None);

    /// <summary>The last LSN of <see cref="Orders"/> that a page in the cluster's storage lists; 0 without a page.</summary>
    public static async Task<long> LastPagedLsnAsync(LocalCluster cluster)
    {
        var storage = BatonStorage.Open(new StorageOptions { ConnectionString = cluster.StorageConnectionString });
        var verifier = new WalVerifier(storage, new WalOptions(), TimeProvider.System);
        var manifest = await verifier.ReadManifestAsync(PromotedPair.ChannelOf(Orders), default);
        return manifest?.Segments is [{ LastLsn: { } lsn } first, ..] && first.BlobName("").EndsWith(".page", StringComparison.Ordinal)
            ? lsn
            : 0;
    }

    private static LocalClusterOptions Options(LocalClusterOptions options, int port) => options with
    {
        Nodes = 1,
        Channels = 1,
        ControlPlanePort = port,
        KafkaPort = port + 1,
        StartTimeout = KafkaPair.Timeout,
        AppSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Failover__HeartbeatTimeoutMs"] = "15000",
            ["History__RetentionDays"] = "0",
        },
        NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Metadata__GroupDelayMs"] = "0",
            ["Node__SnapshotEveryRecords"] = "100",
            ["Wal__RetainMs"] = PromotedPair.FiftyYearsMs,

            // Each flush closes a segment, so a few records are enough for a page.
            ["Wal__FlushAfterMs"] = "1000",
            ["Wal__MaxSegmentBlocks"] = "2",
        },
    };
}
