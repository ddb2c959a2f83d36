using Baton.Core.Api;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Failover;

/// <summary>
/// Looks again where the word of the nodes that watch is old. Between a report and its handler may lie an outage and deliveries that
/// failed; a node that was silent then may have gone on beating since, and moving its channels would be a failover that nobody needs. A
/// fresh report is never looked at: the fast path costs it one read and one write.
/// </summary>
internal sealed class LateReports(HeartbeatStore heartbeats, FailoverOptions options, TimeProvider time, ILogger<LateReports> logger)
{
    /// <summary>Whether the node that was reported as silent has been heard of since, and is not silent now.</summary>
    public async Task<bool> HeardSinceAsync(UrgentFailoverMessage report, CancellationToken cancellationToken) =>
        time.GetUtcNow() - report.ObservedAt >= options.LateReport
        && await RecentHeartbeatAsync(report, cancellationToken) > report.ObservedAt;

    /// <summary>The time of the reported node's last heartbeat; null if the node is silent now.</summary>
    public async Task<DateTimeOffset?> RecentHeartbeatAsync(UrgentFailoverMessage report, CancellationToken cancellationToken)
    {
        DateTimeOffset? kept;
        try
        {
            kept = await heartbeats.ReadOnceAsync(report.NodeId, cancellationToken);
        }
        catch (Exception e) when (StorageFault.IsTransient(e))
        {
            cancellationToken.ThrowIfCancellationRequested();

            // A false alarm costs a change of leader, one that is not acted upon the node's channels.
            logger.LogWarning(
                "Accepting late failure report {EventId} for node {NodeId} unchecked: failed to read the node's heartbeat: {Reason}",
                report.EventId,
                report.NodeId,
                e.Message);
            return null;
        }

        return kept + options.HeartbeatTimeout > time.GetUtcNow() ? kept : null;
    }
}
