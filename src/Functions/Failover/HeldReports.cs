using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Failover;

/// <summary>
/// Keeps a failover that is held back: as a mark on its node, which says what to do when the pause is over, and on the timeline, with the
/// command that lifts the pause. Reports come every second; of one failure only the first writes anything.
/// </summary>
internal sealed class HeldReports(ClusterStateStore states, TimelineStore timeline, TimeProvider time, ILogger<HeldReports> logger)
{
    /// <summary>Keeps it.</summary>
    /// <param name="known">The state by which it is held back.</param>
    /// <param name="report">The report.</param>
    /// <param name="isSilent">Whether the node's heartbeats have stopped.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>False: the pause has just ended, and the report is to be acted upon.</returns>
    public async Task<bool> KeepAsync(ClusterState known, UrgentFailoverMessage report, bool isSilent, CancellationToken cancellationToken)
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

        // Whoever wrote the mark may have died before the timeline, and the same report comes again: it is known by its date.
        if (state.Nodes.GetValueOrDefault(report.NodeId)?.HeldBack?.At == report.ObservedAt)
        {
            await TellAsync(state, report, cancellationToken);
        }

        return true;
    }

    private async Task TellAsync(ClusterState state, UrgentFailoverMessage report, CancellationToken cancellationToken)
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
