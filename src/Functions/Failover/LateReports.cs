using Baton.Core.Http.Messages;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Failover;

/// <summary>
/// Rechecks an old report of missed heartbeats. An outage may have delayed it, and a node that has recovered needs no failover. A fresh
/// report from the queue is not rechecked, so it costs one read and one write.
/// </summary>
internal sealed class LateReports(HeartbeatStore heartbeats, FailoverOptions options, TimeProvider time, ILogger<LateReports> logger)
{
    /// <summary>Whether the report is late, and the node has resumed its heartbeats since.</summary>
    public async Task<bool> HeardSinceAsync(UrgentFailoverMessage report, CancellationToken cancellationToken) =>
        time.GetUtcNow() - report.ObservedAt >= options.LateReport
        && await RecentHeartbeatAsync(report, cancellationToken) > report.ObservedAt;

    /// <summary>The time of the reported node's last heartbeat; null if the node is silent now.</summary>
    public async Task<DateTimeOffset?> RecentHeartbeatAsync(UrgentFailoverMessage report, CancellationToken cancellationToken)
    {
        DateTimeOffset? last;
        try
        {
            last = await heartbeats.ReadOnceAsync(report.NodeId, cancellationToken);
        }
        catch (Exception e) when (StorageFault.IsTransient(e))
        {
            cancellationToken.ThrowIfCancellationRequested();

            // A false alarm costs only a leader change. Ignoring a true one leaves the node's channels offline.
            logger.LogWarning(
                "Accepting late failure report {EventId} for node {NodeId} unchecked: failed to read the node's heartbeat: {Reason}",
                report.EventId,
                report.NodeId,
                e.Message);
            return null;
        }

        return last + options.HeartbeatTimeout > time.GetUtcNow() ? last : null;
    }
}
