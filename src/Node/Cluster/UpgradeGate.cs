using Baton.Core.Cluster;
using Baton.Edge.Jobs;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster;

/// <summary>
/// Clears <see cref="WalCompatibility.MayHaveOlderNodes"/> once the cluster's feature level allows it, and logs which node it waits for. It
/// acts only in low-latency mode or after a spill: until then the flag also keeps the journal short, which a successor must read.
/// </summary>
internal sealed partial class UpgradeGate(
    WalCompatibility compatibility,
    ReplicaStore disk,
    ICluster cluster,
    ClusterFeatures features,
    IOptions<WalOptions> options,
    ILogger<UpgradeGate> log) : IJobSource
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private string? _logged;

    /// <summary>Why an earlier version may still take over; null if none can.</summary>
    public async Task<string?> CheckAsync(CancellationToken ct)
    {
        if (cluster.Known is not { Nodes.Count: > 0 } cached)
        {
            return "This node has not joined yet.";
        }

        // Heartbeats refresh the cached state, so waiting costs no read.
        var refusal = Feature.LowLatencyAndSpilling.Check(cached) ?? await features.CheckAsync(Feature.LowLatencyAndSpilling, ct);
        return refusal?.Detail;
    }

    public IEnumerable<Job> Jobs() =>
    [
        new("upgrade-gate", "Restart the node: Wal:LowLatency and Wal:MaxSpilledBytes are not in effect.", RunAsync)
        {
            Interval = Interval,
            DelaysFirstRun = true,
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        if (compatibility.MayHaveOlderNodes && (options.Value.LowLatency || disk.Spill is { UsedBytes: > 0 }))
        {
            if (await CheckAsync(run.Token) is not { } reason)
            {
                compatibility.MayHaveOlderNodes = false;
            }
            else if (!string.Equals(reason, _logged, StringComparison.Ordinal))
            {
                LogWaiting(log, _logged = reason);
            }
        }

        if (!compatibility.MayHaveOlderNodes)
        {
            run.Finish();
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Wal:LowLatency and Wal:MaxSpilledBytes are not in effect yet. {Reason}")]
    private static partial void LogWaiting(ILogger log, string reason);
}
