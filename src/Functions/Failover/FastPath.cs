using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Edge.Queues;
using Baton.Edge.Telemetry;
using Baton.Functions.Hosting;
using Baton.Functions.Messaging;

namespace Baton.Functions.Failover;

/// <summary>
/// The five steps of a failover, for a failed or leaving node: read the state, plan, write conditionally, notify the new leaders, and hand
/// the rest to the routine queue. It never waits for the failed node, and never retries a call to another.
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

        // Steps 1 to 3: one read, one plan, one conditional write.
        var done = await failover.RunAsync(evidence, cancellationToken);
        Trace(queued, done);
        if (done.Plan.Outcome is not (FailoverOutcome.Planned or FailoverOutcome.Unchanged))
        {
            return done.Plan;
        }

        // Step 4: one attempt per new leader, all at once, under one short deadline.
        var hinting = time.GetTimestamp();
        var missed = await hints.SendAsync(done.Plan.State, done.Plan.Moves, cancellationToken);
        var hintMs = time.GetElapsedTime(hinting).TotalMilliseconds;

        // Step 5: one routine message. A repeated report sends it again, because the first handler may have crashed before this.
        Report(evidence, eventId, reason, done, hintMs);
        var routine = new RoutineMessage.Reconcile(
            eventId,
            $"failover of node {evidence.NodeId}",
            time.GetUtcNow(),
            new ReconcileScope(NodeId: evidence.NodeId),
            done.Plan.Outcome == FailoverOutcome.Planned
                ? new FailoverReport(Summary(evidence, reason, done.Plan), Timings(queued, done, hintMs, missed), CommandAuthor.Current)
                : null,
            AwaitsLeaders: missed == 0);
        await sendAsync(routine, cancellationToken);
        return done.Plan;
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

    private static string Summary(FailureEvidence evidence, string reason, FailoverPlan plan)
    {
        var what = evidence.Kind switch
        {
            FailureEvidenceKind.Leaving => "is leaving",
            FailureEvidenceKind.Operator => "was failed over",
            FailureEvidenceKind.CannotLead when plan.Moves.Count > 1 =>
                $"cannot lead channel {plan.Moves[0].Channel} and {plan.Moves.Count - 1} others",
            FailureEvidenceKind.CannotLead => $"cannot lead channel {plan.Moves[0].Channel}",
            _ => "is gone",
        };
        var byHasLeader = plan.Moves.ToLookup(m => m.To is not null, m => m.Channel);
        string?[] outcomes =
        [
            Outcome(plan.State, [.. byHasLeader[true]], "has a new leader", "have new leaders"),
            Outcome(plan.State, [.. byHasLeader[false]], "is offline until a node joins", "are offline until a node joins"),
        ];
        var result = string.Join("; ", outcomes.OfType<string>().DefaultIfEmpty("it led nothing"));
        return $"Node {evidence.NodeId} {what} ({reason}): {result}.";
    }

    private static string? Outcome(ClusterState state, List<string> channels, string ofOne, string ofMany)
    {
        var partitions = channels.Count(c => state.Channels[c].TopicId is not null);
        var others = channels.Count(state.HasPChannel) - partitions;
        string?[] kinds =
        [
            partitions > 0 ? InWords.Count(partitions, "partition") : null,
            others > 0 ? InWords.Count(others, "channel") : null,
            channels.Exists(MetadataChannel.Is) ? "the metadata" : null,
        ];
        return channels.Count == 0 ? null : $"{string.Join(" and ", kinds.OfType<string>())} {(channels.Count == 1 ? ofOne : ofMany)}";
    }

    private static List<TimelineStep> Timings(TimeSpan? queued, FailoverDone done, double hintMs, int missed) =>
    [
        .. queued is { } waited ? (TimelineStep[])[new("Queue", Math.Max(0, (long)waited.TotalMilliseconds))] : [],
        .. done.WaitedMs < 1 ? (TimelineStep[])[] : [new("Wait", (long)done.WaitedMs, "transient storage error or write conflict")],
        new("Read", (long)done.ReadMs),
        new("Plan", (long)done.PlanMs, $"state version {done.Plan.State.Version}"),
        new("Write", (long)done.WriteMs),
        new(
            "Open",
            (long)hintMs,
            missed == 0 ? null : $"failed to notify {missed} new leaders; they get the assignment with their next heartbeat"),
    ];

    // Adds spans for the completed steps, backwards from now, under the timeline's names.
    private static void Trace(TimeSpan? queued, FailoverDone done)
    {
        if (FailoverTrace.Current?.SetTag("baton.outcome", done.Plan.Outcome.ToString()).Id is not { } span)
        {
            return;
        }

        var end = FailoverTrace.Now;
        foreach (var (step, took) in new[]
        {
            ("Write", done.WriteMs),
            ("Plan", done.PlanMs),
            ("Read", done.ReadMs),
            ("Wait", done.WaitedMs),
            ("Queue", queued?.TotalMilliseconds ?? 0),
        })
        {
            if (took > 0)
            {
                FailoverTrace.Add(step, span, end, TimeSpan.FromMilliseconds(took));
                end -= TimeSpan.FromMilliseconds(took);
            }
        }
    }

    private void Report(FailureEvidence evidence, string eventId, string reason, FailoverDone done, double hintMs)
    {
        if (done.Plan.Outcome != FailoverOutcome.Planned)
        {
            return;
        }

        logger.LogWarning(
            "Failover of node {NodeId} ({Kind}, {EventId}, {Reason}): {Moves} channels moved, state version {Version}",
            evidence.NodeId, evidence.Kind, eventId, reason, done.Plan.Moves.Count, done.Plan.State.Version);
        FailoverMetrics.Record("read", done.ReadMs);
        FailoverMetrics.Record("plan", done.PlanMs);
        FailoverMetrics.Record("write", done.WriteMs);
        FailoverMetrics.Record("open", hintMs);
    }
}
