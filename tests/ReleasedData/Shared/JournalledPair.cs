using System.Globalization;
using Baton.DevHost.Clusters;
using Confluent.Kafka;

namespace Baton.ReleasedData;

/// <summary>What the writer and the tests of the pair share whose newest metadata is only in the journal. Its primary is a.</summary>
public static class JournalledPair
{
    /// <summary>The first of four ports, for two control planes and two Kafka listeners. The stored configuration names them.</summary>
    public const int FirstPort = 21_448;

    /// <summary>The name of the user, and of the group, that are only in the journal.</summary>
    public const string Shipping = "shipping";

    /// <summary>The transactional id whose last transaction is open.</summary>
    public const string OpenTransactionalId = "clerk";

    /// <summary>The committed offset of <see cref="Shipping"/> in <see cref="Invoices"/>. The open transaction has another.</summary>
    public const long ShippingOffset = 1;

    /// <summary>The offset of <see cref="KafkaPair.Group"/> in <see cref="Requests"/> at the time to which the restore returns.</summary>
    public const long EarlierOffset = 1;

    /// <summary>The fact with the id of the restore.</summary>
    public const string RunningFact = "running restore";

    /// <summary>The input of <see cref="KafkaPair.Group"/>. It is not restored.</summary>
    public static readonly TopicPartition Requests = new("requests", 0);

    /// <summary>Its topic is only in the journal.</summary>
    public static readonly TopicPartition Invoices = new("invoices", 0);

    /// <summary>The output of <see cref="KafkaPair.Group"/>. Each transaction writes to all. The restore replaces both topics.</summary>
    public static readonly IReadOnlyList<TopicPartition> Outputs = [new("ledger", 0), new("payments", 0), new("payments", 1)];

    /// <summary>The name of the fact that lists a partition's committed records at the time to which the restore returns.</summary>
    public static string EarlierRecordsFact(TopicPartition partition) => $"earlier records of {PromotedPair.ChannelOf(partition)}";

    /// <summary>Starts a and b, each with one node.</summary>
    public static Task<LocalCluster[]> StartPairAsync(LocalMachine machine) => Task.WhenAll(
        machine.StartClusterAsync("a", o => Options(o, FirstPort), CancellationToken.None),
        machine.StartClusterAsync("b", o => Options(o, FirstPort + 2), CancellationToken.None));

    /// <summary>A group's committed offset.</summary>
    public static long CommittedOffset(LocalCluster cluster, string group, TopicPartition partition)
    {
        using var consumer = new Clients($"{cluster.Kafka}").Consumer(c => c.GroupId = group);
        return consumer.Committed([partition], KafkaPair.Timeout)[0].Offset.Value;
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
            ["Wal__RetainMs"] = PromotedPair.FiftyYearsMs,
            ["Wal__RetainRemovedMs"] = PromotedPair.FiftyYearsMs,
        },
    };
}
