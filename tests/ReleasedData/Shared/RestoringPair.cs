using System.Globalization;
using Baton.Core.Cluster.Operations;
using Baton.Core.Restore;
using Baton.DevHost.Clusters;

namespace Baton.ReleasedData;

/// <summary>How the pairs start that were killed during a restore, and how an operator restores.</summary>
public static class RestoringPair
{
    /// <summary>Starts a and b, each with one node, on four ports for two control planes and two Kafka listeners.</summary>
    public static Task<LocalCluster[]> StartPairAsync(LocalMachine machine, int firstPort) => Task.WhenAll(
        machine.StartClusterAsync("a", o => Options(o, firstPort), CancellationToken.None),
        machine.StartClusterAsync("b", o => Options(o, firstPort + 2), CancellationToken.None));

    /// <summary>Waits for the end of an operation, and throws unless it has succeeded.</summary>
    public static async Task UntilSucceededAsync(LocalCluster cluster, string id)
    {
        if (await cluster.Client.OperationEndedAsync(id, KafkaPair.Timeout, default) is { Status: not OperationStatus.Succeeded } failed)
        {
            throw new InvalidOperationException($"Operation {id} has failed: {failed.Error?.Detail}");
        }
    }

    /// <summary>Runs a restore to its end.</summary>
    public static async Task RestoreAsync(LocalCluster cluster, TopicRestoreRequest request)
    {
        var accepted = (await cluster.Client.RestoreAsync(request, default)).Value;
        await UntilSucceededAsync(cluster, accepted.OperationId);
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
            ["Wal__RetainDeletedMs"] = KafkaPair.FiftyYearsMs,
        },
        NodeSettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Metadata__OffsetsRetentionMinutes"] = int.MaxValue.ToString(CultureInfo.InvariantCulture),
            ["Node__CleanupIntervalMs"] = "500",
            ["Node__SnapshotEveryRecords"] = "100",
            ["Wal__FlushAfterMs"] = "1000",
            ["Wal__RetainMs"] = KafkaPair.FiftyYearsMs,
            ["Wal__RetainRemovedMs"] = KafkaPair.FiftyYearsMs,
        },
    };
}
