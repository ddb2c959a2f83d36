using System.Globalization;
using Baton.Core.Access;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>What the writer and the tests of the pair share whose groups have starts in place of offsets. Its primary is a.</summary>
public static class PairWithStarts
{
    /// <summary>The first of four ports, for two control planes and two Kafka listeners. The stored configuration names them.</summary>
    public const int FirstPort = 21_453;

    /// <summary>The user whose definitions are behind the metadata snapshot.</summary>
    public const string Shipping = "shipping";

    /// <summary>The group that had committed in the first partition of <see cref="Orders"/> when the second was added.</summary>
    public const string Billing = "billing";

    /// <summary>The group whose only commit in <see cref="Ledger"/> a restore has taken back.</summary>
    public const string Audit = "audit";

    /// <summary>The group that has never committed. Its member began at the end of <see cref="Clicks"/>, which then grew.</summary>
    public const string Watcher = "watcher";

    /// <summary>The fact with the id of the restore of the deleted topic <see cref="Drafts"/>.</summary>
    public const string RestoreFact = "restore of a deleted topic";

    /// <summary>The fact with the id of a scan that nobody has confirmed.</summary>
    public const string ScanFact = "scan";

    /// <summary>The fact with what that scan has found.</summary>
    public const string ScanResultFact = "result of the scan";

    /// <summary>The fact with the author of the promotion of a.</summary>
    public const string AuthorFact = "author of the promotion";

    /// <summary>The quota of <see cref="Shipping"/>.</summary>
    public static readonly Quota ShippingQuota = new(Quota.Consume, User: Shipping, BytesPerSecond: 20 << 20);

    /// <summary>The second partition was added.</summary>
    public static readonly IReadOnlyList<TopicPartition> Orders = [new("orders", 0), new("orders", 1)];

    /// <summary>The second partition was added.</summary>
    public static readonly IReadOnlyList<TopicPartition> Clicks = [new("clicks", 0), new("clicks", 1)];

    /// <summary>A restore has replaced its topic.</summary>
    public static readonly TopicPartition Ledger = new("ledger", 0);

    /// <summary>Its topic was deleted and restored.</summary>
    public static readonly TopicPartition Drafts = new("drafts", 0);

    /// <summary>Its topic is behind the metadata snapshot.</summary>
    public static readonly TopicPartition Invoices = new("invoices", 0);

    /// <summary>All of them.</summary>
    public static readonly IReadOnlyList<TopicPartition> Partitions = [.. Orders, .. Clicks, Ledger, Drafts, Invoices];

    /// <summary>Starts a and b, each with one node and its journal in a table.</summary>
    public static Task<LocalCluster[]> StartPairAsync(LocalMachine machine) => Task.WhenAll(
        machine.StartClusterAsync("a", o => Options(o, FirstPort), CancellationToken.None),
        machine.StartClusterAsync("b", o => Options(o, FirstPort + 2), CancellationToken.None));

    private static LocalClusterOptions Options(LocalClusterOptions options, int port) => options with
    {
        Nodes = 1,
        Channels = 1,
        ControlPlanePort = port,
        KafkaPort = port + 1,
        StartTimeout = KafkaPair.Timeout,
        UsesTableJournal = true,

        // A journal leaves a table that is slower than this pace, as the emulator is on a busy machine.
        PaceMs = 200,
        AppSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Failover__HeartbeatTimeoutMs"] = "15000",
            ["History__RetentionDays"] = "0",
            ["Wal__RetainDeletedMs"] = KafkaPair.FiftyYearsMs,
        },
        NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Metadata__GroupDelayMs"] = "0",
            ["Metadata__OffsetsRetentionMinutes"] = int.MaxValue.ToString(CultureInfo.InvariantCulture),
            ["Wal__RetainMs"] = KafkaPair.FiftyYearsMs,
            ["Wal__RetainRemovedMs"] = KafkaPair.FiftyYearsMs,
        },
    };
}
