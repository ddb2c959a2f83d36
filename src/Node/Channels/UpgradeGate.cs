using Baton.Core.Metadata;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Metadata;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Channels;

/// <summary>Clears <see cref="WalStore.MayHaveOlderNodes"/>. It asks the other nodes only in low-latency mode or after a spill.</summary>
internal sealed partial class UpgradeGate(
    WalStore store,
    ICluster cluster,
    MetadataCopy copy,
    NodeVersions versions,
    IOptions<WalOptions> options,
    ILogger<UpgradeGate> log) : IJobSource
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private string? _logged;

    /// <summary>Why an earlier version may still take over; null if none can.</summary>
    public async Task<string?> CheckAsync(CancellationToken ct)
    {
        if (cluster.Known is not { Nodes.Count: > 0 } state)
        {
            return "This node has not joined yet.";
        }

        // NodeVersions asks only the live nodes that the metadata lists. A failed one may come back.
        var listed = copy.State.Nodes;
        var unknown = state.Nodes.FirstOrDefault(
            n => n.Value.RemovedAt is null && listed.GetValueOrDefault(n.Key) is null or { Status: NodeStatus.Failed });
        if (unknown.Key is { } nodeId)
        {
            return $"The version of node {nodeId} is unknown. If it is down, start it or remove it.";
        }

        return (await versions.CheckVersion04Async("low-latency mode and spilling", ct))?.Detail
            ?? (ReferenceEquals(listed, copy.State.Nodes) ? null : "The cluster's nodes changed during the check.");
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
        if (store.MayHaveOlderNodes && (options.Value.LowLatency || store.Spill is { UsedBytes: > 0 }))
        {
            if (await CheckAsync(run.Token) is not { } reason)
            {
                store.MayHaveOlderNodes = false;
            }
            else if (!string.Equals(reason, _logged, StringComparison.Ordinal))
            {
                LogWaiting(log, _logged = reason);
            }
        }

        if (!store.MayHaveOlderNodes)
        {
            run.Finish();
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Wal:LowLatency and Wal:MaxSpilledBytes are not in effect yet. {Reason}")]
    private static partial void LogWaiting(ILogger log, string reason);
}
