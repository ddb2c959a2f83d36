using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Failover;

/// <summary>
/// Records a failover that a pause defers: as a mark on its node for <see cref="PauseEnd"/>, and on the timeline. Reports arrive every
/// second, and only the first of a failure writes.
/// <para>
/// A pause defers observers' reports, automatic promotions, the start of an automatic rebalance, and a broadcast to a channel whose leader
/// is dead. It does not defer operators' commands, a node's own report that it is leaving or cannot open a channel, a running rebalance,
/// joins, reconciliation or a change of the replicate configuration, which replaces a leader that it cannot reach.
/// </para>
/// </summary>
internal sealed class HeldReports(ClusterStateStore states, TimelineStore timeline, TimeProvider time, ILogger<HeldReports> logger)
{
    /// <summary>Returns false if the pause has just ended, so that the caller must act on the report.</summary>
    public async Task<bool> TryDeferAsync(
        ClusterState known, UrgentFailoverMessage report, bool isSilent, CancellationToken cancellationToken)
    {
        var held = new HeldFailover(report.ObservedAt, report.Reason, isSilent);
        var incarnation = known.Nodes[report.NodeId].Incarnation;
        ClusterState? Note(ClusterState s) =>
            s.IsPausedAt(time.GetUtcNow()) && s.Nodes.GetValueOrDefault(report.NodeId)?.Incarnation == incarnation
                ? HeldFailovers.Note(s, report.NodeId, held)
                : s;
        var state = ReferenceEquals(Note(known), known) ? known : await states.UpdateAsync(Note, cancellationToken);
        if (!state.IsPausedAt(time.GetUtcNow()))
        {
            return false;
        }

        // The mark's writer may have crashed before the timeline entry. Its redelivered report has the same timestamp.
        if (state.Nodes.GetValueOrDefault(report.NodeId)?.HeldBack?.At == report.ObservedAt)
        {
            await RecordAsync(state, report, cancellationToken);
        }

        return true;
    }

    private async Task RecordAsync(ClusterState state, UrgentFailoverMessage report, CancellationToken cancellationToken)
    {
        var led = state.Channels.Count(c => c.Value.Leader == report.NodeId);
        var summary =
            $"Node {report.NodeId} appears to be down ({report.Reason}), but keeps the {led} channels that it leads: "
            + $"automatic failover is paused until {InWords.Time(state.Pause!.Until)}. "
            + $"`baton resume` lifts the pause; `baton failover {report.NodeId}` moves them at once.";
        logger.LogWarning("Failover deferred: {Summary}", summary);
        FailoverMetrics.HeldBack.Add(1);
        await timeline.AddAsync(
            new TimelineEntry($"held-back-{report.NodeId}", TimelineKinds.HeldBack, report.ObservedAt, summary), cancellationToken);
    }
}
