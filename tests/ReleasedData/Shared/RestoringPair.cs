using System.Globalization;
using Baton.Core.Cluster.Operations;
using Baton.Core.Restore;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>What the writer and the tests of the pair share whose primary, a, has removed records and restored topics.</summary>
public static class RestoringPair
{
    /// <summary>The first of four ports, for two control planes and two Kafka listeners. The stored configuration names them.</summary>
    public const int FirstPort = 21_443;

    /// <summary>The produce quota of the default client id.</summary>
    public const int DefaultBytesPerSecond = 1_000;

    /// <summary>The fact with a time before all removals that can be undone.</summary>
    public const string BeforeFact = "time before the mistakes";

    /// <summary>The fact with a time after those removals, and before all restores.</summary>
    public const string AfterFact = "time after the mistakes";

    /// <summary>The fact with the id of the operation that was replacing <see cref="Ledger"/>.</summary>
    public const string RunningFact = "running restore";

    /// <summary>The offset of <see cref="KafkaPair.Group"/> in <see cref="Orders"/> before the mistakes.</summary>
    public const long EarlierOffset = 1;

    /// <summary>DeleteRecords has removed its first records.</summary>
    public static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>Retention has removed its first records.</summary>
    public static readonly TopicPartition Events = new("events", 0);

    /// <summary>Compaction has replaced an earlier result of compaction.</summary>
    public static readonly TopicPartition Prices = new("prices", 0);

    /// <summary>A restore has replaced its topic.</summary>
    public static readonly TopicPartition Customers = new("customers", 0);

    /// <summary>A restore was about to replace its topic.</summary>
    public static readonly TopicPartition Ledger = new("ledger", 0);

    /// <summary>Restored from <see cref="Orders"/>.</summary>
    public static readonly TopicPartition OrdersBefore = new("orders-before", 0);

    /// <summary>Cluster b was attached without its first message.</summary>
    public static readonly TopicPartition Clicks = new("clicks", 0);

    /// <summary>The partitions whose earlier records are only in kept blobs.</summary>
    public static readonly IReadOnlyList<TopicPartition> WithRemovals = [Orders, Events, Prices];

    /// <summary>All but <see cref="Ledger"/>.</summary>
    public static readonly IReadOnlyList<TopicPartition> Settled = [.. WithRemovals, Customers, OrdersBefore, Clicks];

    /// <summary>The name of the fact that lists a partition's records at the time of another fact.</summary>
    public static string RecordsAt(string timeFact, TopicPartition partition) => $"records of {partition.Topic} at the {timeFact}";

    /// <summary>Starts a and b, each with one node.</summary>
    public static Task<LocalCluster[]> StartPairAsync(LocalMachine machine) => Task.WhenAll(
        machine.StartClusterAsync("a", o => Options(o, FirstPort), CancellationToken.None),
        machine.StartClusterAsync("b", o => Options(o, FirstPort + 2), CancellationToken.None));

    /// <summary>Sends the request of <c>baton topics restore --at</c>, and returns the operation's id.</summary>
    public static async Task<string> StartRestoreAsync(LocalCluster cluster, TopicRestoreRequest request)
    {
        var response = await cluster.Client.RestoreAsync(request, default);
        await ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} serves the restore of {request.Topic}",
            async () => response.Status != 503 || (response = await cluster.Client.RestoreAsync(request, default)).Status != 503,
            KafkaPair.Timeout,
            CancellationToken.None);
        return response.Value.OperationId;
    }

    /// <summary>Waits for the end of an operation, and throws unless it has succeeded.</summary>
    public static async Task UntilSucceededAsync(LocalCluster cluster, string id)
    {
        if (await cluster.Client.OperationEndedAsync(id, KafkaPair.Timeout, default) is { Status: not OperationStatus.Succeeded } failed)
        {
            throw new InvalidOperationException($"Operation {id} has failed: {failed.Error?.Detail}");
        }
    }

    /// <summary>Runs a restore to its end, and returns the operation's id.</summary>
    public static async Task<string> RestoreAsync(LocalCluster cluster, TopicRestoreRequest request)
    {
        var id = await StartRestoreAsync(cluster, request);
        await UntilSucceededAsync(cluster, id);
        return id;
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
            ["Wal__RetainDeletedMs"] = PromotedPair.FiftyYearsMs,
        },
        NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Metadata__OffsetsRetentionMinutes"] = int.MaxValue.ToString(CultureInfo.InvariantCulture),
            ["Node__CleanupIntervalMs"] = "500",
            ["Node__SnapshotEveryRecords"] = "100",
            ["Wal__FlushAfterMs"] = "1000",
            ["Wal__RetainMs"] = PromotedPair.FiftyYearsMs,
            ["Wal__RetainRemovedMs"] = PromotedPair.FiftyYearsMs,
        },
    };
}
