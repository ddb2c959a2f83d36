using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Queues;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Failover;

/// <summary>
/// The failover of a failed or leaving node. It never waits for that node, and never retries a call to another.
/// <list type="number">
/// <item>Read the cluster state.</item>
/// <item>Elect the new leaders: <see cref="FailoverPlanner"/>.</item>
/// <item>Write the state conditionally. That write is the failover.</item>
/// <item>Notify the new leaders. Each seals the old leader's journal, and opens its channels.</item>
/// <item>Request a reconciliation on the routine queue, which restores the replicas.</item>
/// </list>
/// </summary>
internal sealed class FastPath(
    NodeFailover failover, OpenHints hints, IMessageQueues queues, TimelineStore timeline, TimeProvider time, ILogger<FastPath> logger)
{
    /// <summary>The name of the span that callers open around the steps.</summary>
    public const string Span = "Failover";

    /// <summary>Leaves the storage account to the new leaders while they open their logs, because clients wait for that.</summary>
    public static readonly TimeSpan RoutineDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>How long the sender of a direct report waits for the routine queue.</summary>
    private static readonly TimeSpan RoutineWait = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Moves the reported channels off their node if the evidence holds, and returns the plan in force. For a queued report,
    /// <paramref name="observedAt"/> gives the timeline its queue time. Cancellation does not undo the write.
    /// </summary>
    /// <exception cref="ApiException">The send to the routine queue failed. Repeating the report sends the message.</exception>
    public Task<FailoverPlan> RunAsync(
        FailureEvidence evidence, string eventId, string reason, DateTimeOffset? observedAt, CancellationToken cancellationToken) =>
        RunAsync(evidence, eventId, reason, observedAt, SendOrThrowAsync, cancellationToken);

    /// <summary>The same for a direct report, which succeeds although the queues or their triggers are down.</summary>
    public Task<FailoverPlan> RunDirectAsync(
        FailureEvidence evidence, string eventId, string reason, CancellationToken cancellationToken) =>
        RunAsync(evidence, eventId, reason, observedAt: null, RecordAndTrySendAsync, cancellationToken);

    private async Task<FailoverPlan> RunAsync(
        FailureEvidence evidence,
        string eventId,
        string reason,
        DateTimeOffset? observedAt,
        Func<RoutineMessage.Reconcile, CancellationToken, Task> sendAsync,
        CancellationToken cancellationToken)
    {
        evidence = evidence with { Reason = reason };
        var queued = time.GetUtcNow() - observedAt;

        // 1 to 3. Read the state, plan, and write conditionally.
        var done = await failover.RunAsync(evidence, cancellationToken);
        var plan = done.Plan;
        FailoverTimeline.Trace(queued, done);
        if (plan.Outcome is not (FailoverOutcome.Planned or FailoverOutcome.Unchanged))
        {
            return plan;
        }

        // 4. Notify the new leaders: one attempt each, all at once, under one short deadline.
        var hinting = time.GetTimestamp();
        var missed = await hints.SendAsync(plan.State, plan.Moves, cancellationToken);
        var hintMs = time.GetElapsedTime(hinting).TotalMilliseconds;

        FailoverReport? report = null;
        if (plan.Outcome == FailoverOutcome.Planned)
        {
            Record(evidence, eventId, done, hintMs);
            report = FailoverTimeline.ReportOf(evidence, done, queued, hintMs, missed);
        }

        // 5. Request a reconciliation. A repeated report does so again, because the first handler may have crashed before this.
        var scope = new ReconcileScope(NodeId: evidence.NodeId);
        var routine = new RoutineMessage.Reconcile(
            eventId, $"failover of node {evidence.NodeId}", time.GetUtcNow(), scope, report, AwaitsLeaders: missed == 0);
        await sendAsync(routine, cancellationToken);
        return plan;
    }

    private async Task SendOrThrowAsync(RoutineMessage.Reconcile routine, CancellationToken cancellationToken)
    {
        try
        {
            await queues.SendAsync(routine, RoutineDelay, cancellationToken);
        }
        catch (ApiException) when (routine.Failover is { } report)
        {
            // The redelivered report plans nothing, so its message has no entry to carry.
            await timeline.AddAsync(report.ToEntry(routine), cancellationToken);
            throw;
        }
    }

    // The message writes the same entry again. Without it, the metadata leader or the timer requests the reconciliation later.
    private async Task RecordAndTrySendAsync(RoutineMessage.Reconcile routine, CancellationToken cancellationToken)
    {
        var sending = queues.SendAsync(routine, RoutineDelay, CancellationToken.None).WaitAsync(RoutineWait, time, cancellationToken);
        var recording = routine.Failover is { } report ? timeline.AddAsync(report.ToEntry(routine), cancellationToken) : Task.CompletedTask;
        try
        {
            await Task.WhenAll(recording, sending);
        }
        catch (Exception e) when (e is ApiException or TimeoutException || StorageFault.IsTransient(e))
        {
            logger.LogWarning(
                "Failover {EventId} is done, but its timeline entry or reconciliation may be missing: {Reason}",
                routine.EventId,
                e.Message);
        }
    }

    private void Record(FailureEvidence evidence, string eventId, FailoverDone done, double hintMs)
    {
        logger.LogWarning(
            "Failover of node {NodeId} ({Kind}, {EventId}, {Reason}): {Moves} channels moved, state version {Version}",
            evidence.NodeId, evidence.Kind, eventId, evidence.Reason, done.Plan.Moves.Count, done.Plan.State.Version);
        FailoverMetrics.Record("read", done.ReadMs);
        FailoverMetrics.Record("plan", done.PlanMs);
        FailoverMetrics.Record("write", done.WriteMs);
        FailoverMetrics.Record("open", hintMs);
    }
}
