using Baton.Core.Failover;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Edge.Telemetry;
using Baton.Functions.Runtime;

namespace Baton.Functions.Failover;

/// <summary>
/// Runs the fast path for a report, from the queue or direct. One may come both ways: the conditional write picks one.
/// <para>
/// Pauses and cooldowns apply to a direct report as usual. Reconciliation and webhooks still need the routine queue or the timer.
/// </para>
/// </summary>
internal sealed class FailureReportHandler(
    FastPath fastPath, LateReports lateReports, HeldReports heldReports, ILogger<FailureReportHandler> logger)
{
    // Only the heartbeat monitor knows that heartbeats have stopped, and only an operator commands. Any other report is a suspicion.
    public static FailureEvidenceKind KindOf(string? observedBy, bool hasLeaderships) => observedBy switch
    {
        _ when hasLeaderships => FailureEvidenceKind.CannotLead,
        FailureDetector.HeartbeatReporter => FailureEvidenceKind.HeartbeatLost,
        "operator" => FailureEvidenceKind.Operator,
        _ => FailureEvidenceKind.Suspicion,
    };

    public async Task<FailoverOutcome> HandleAsync(UrgentFailoverMessage message, bool isDirect, CancellationToken cancellationToken)
    {
        using var span = FailoverTrace.Begin(FastPath.Span, message.Traceparent)?.SetTag("baton.node", message.NodeId);
        var kind = KindOf(message.ObservedBy, message.Leaderships is not null);
        var isSilence = kind == FailureEvidenceKind.HeartbeatLost;

        // A direct report has no date, and may have waited for a cold start.
        var heardSince = isSilence && (isDirect
            ? await lateReports.RecentHeartbeatAsync(message, cancellationToken) is not null
            : await lateReports.HeardSinceAsync(message, cancellationToken));
        var evidence = new FailureEvidence(message.NodeId, kind, message.Incarnation, message.Leaderships, heardSince);
        CommandAuthor.Continue(message.Order);

        // Repeats if the pause ends before the deferred failover is stored.
        FailoverPlan plan;
        do
        {
            plan = isDirect
                ? await fastPath.RunDirectAsync(evidence, message.EventId, message.Reason, cancellationToken)
                : await fastPath.RunAsync(evidence, message.EventId, message.Reason, message.ObservedAt, cancellationToken);
        }
        while (plan.Outcome == FailoverOutcome.HeldBack
            && !await heldReports.TryDeferAsync(plan.State, message, isSilence, cancellationToken));

        if (plan.Outcome is FailoverOutcome.StaleEvidence or FailoverOutcome.InCooldown)
        {
            logger.LogInformation(
                "Ignoring failure report {EventId} for node {NodeId}: {Outcome}", message.EventId, message.NodeId, plan.Outcome);
        }

        return plan.Outcome;
    }
}
