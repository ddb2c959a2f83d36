using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster.Moves;

/// <summary>Activity: sends each new leader an idempotent hint, as a failover does. A lost hint costs one heartbeat interval.</summary>
internal sealed class OpenMoved(OperationStore operations, ClusterStateStore states, OpenHints hints)
{
    [Function(nameof(OpenMoved))]
    public async Task RunAsync([ActivityTrigger] MoveRound round, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(round.OperationId, MoveStep.Open, null, cancellationToken);
        var plan = await operations.RequirePlanAsync(round, cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;

        // Skips the channels that a failover has moved since.
        var current = plan.Moves
            .Where(m => state.Channels.TryGetValue(m.Channel, out var c) && c.Leader == m.To && c.Term == m.Term).ToList();
        var missed = await hints.SendAsync(state, current, cancellationToken);
        if (missed > 0)
        {
            await operations.RecordStepAsync(
                round.OperationId,
                MoveStep.Open,
                $"failed to notify {missed} new leaders; they get the assignment with their next heartbeat",
                cancellationToken);
        }
    }
}

/// <summary>The progress of the new leaders.</summary>
/// <param name="Pending">How many channels their new leader does not serve yet.</param>
/// <param name="Waiting">Some of them, for operators.</param>
/// <param name="Superseded">Some of the channels that a failover has since given to another node.</param>
internal sealed record Confirmation(int Pending, string Waiting, string Superseded);

/// <summary>Activity: checks whether each new leader has reported its leadership in a heartbeat. It writes only the step.</summary>
internal sealed class ConfirmMoved(OperationStore operations, ClusterStateStore states, HeartbeatStore heartbeats)
{
    /// <summary>A leader usually opens in milliseconds. This allows for one that must read a long log first.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Function(nameof(ConfirmMoved))]
    public async Task<Confirmation> RunAsync([ActivityTrigger] MoveRound round, CancellationToken cancellationToken)
    {
        var plan = await operations.RequirePlanAsync(round, cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        var lastHeartbeats = await heartbeats.ReadBeatsAsync(cancellationToken);
        var ledTerms = lastHeartbeats.ToDictionary(
            b => b.Key,
            b => b.Value.Channels.Where(c => c.Role == Assignments.Leader)
                .GroupBy(c => c.Name, StringComparer.Ordinal)
                .ToDictionary(g => g.Key, g => g.Max(c => c.Term), StringComparer.Ordinal),
            StringComparer.Ordinal);
        var current = plan.Moves.ToLookup(m => state.Channels.TryGetValue(m.Channel, out var c) && c.Leader == m.To && c.Term >= m.Term);
        var pending = current[true]
            .Where(m => ledTerms.GetValueOrDefault(m.To!)?.GetValueOrDefault(m.Channel) is not { } term || term < m.Term).ToList();
        var confirmation = new Confirmation(
            pending.Count,
            StepText.List([.. pending.Select(m => $"{state.NameOf(m.Channel)} on {m.To} at term {m.Term}")]),
            StepText.List([.. current[false].Select(
                m => $"{state.NameOf(m.Channel)} is now led by {state.Channels.GetValueOrDefault(m.Channel)?.Leader ?? "no node"}")]));
        var detail = pending.Count == 0 ? $"{current[true].Count()} of {plan.Moves.Count} channels" : $"waiting for {confirmation.Waiting}";
        await operations.RecordStepAsync(round.OperationId, MoveStep.Confirm, detail, cancellationToken);
        return confirmation;
    }

    /// <summary>For orchestrators: polls this activity until nothing is pending, or <see cref="Limit"/> has passed.</summary>
    public static async Task<Confirmation> WaitAsync(TaskOrchestrationContext context, MoveRound round)
    {
        var waiting = new WaitingTime(context);
        for (var poll = 0; ; poll++)
        {
            var confirmation = await context.CallActivityAsync<Confirmation>(nameof(ConfirmMoved), round, Backoff.Storage);
            if (confirmation.Pending == 0 || waiting.Poll() >= Limit)
            {
                return confirmation;
            }

            await Backoff.Confirmation.WaitAsync(context, poll);
        }
    }

    /// <summary>The error after <see cref="Limit"/> has passed.</summary>
    public static ApiError Unconfirmed(Confirmation confirmation) => new(
        ApiErrorCode.Unavailable,
        $"The new leaders are assigned, but did not confirm their leadership within {Limit.TotalSeconds:0} s: {confirmation.Waiting}.");
}

/// <summary>The kind and summary of an operation's timeline entry.</summary>
internal sealed record MoveToReport(string OperationId, string Kind, string Summary);

/// <summary>
/// Activity: writes the timeline entry and requests a reconciliation, which adjusts the replicas. That is not urgent, so it only writes the
/// operation's row, and <see cref="OperationSweep"/> starts it within seconds.
/// </summary>
internal sealed class ReportMove(OperationStore operations, TimelineStore timeline)
{
    /// <summary>The function's name, which stored orchestration histories contain.</summary>
    public const string Name = "ReportSwitchover";

    [Function(Name)]
    public async Task RunAsync([ActivityTrigger] MoveToReport report, CancellationToken cancellationToken)
    {
        var head = await operations.RequireHeadAsync(report.OperationId, cancellationToken);
        await operations.RecordStepAsync(report.OperationId, MoveStep.Report, report.Summary, cancellationToken);
        var entry = new TimelineEntry(
            $"{report.OperationId}-{head.FirstAttempt}", report.Kind, head.StartedAt, report.Summary, report.OperationId);
        await timeline.AddAsync(entry.RequestedBy(head.Order), cancellationToken);
        var input = new ReconcileInput(ReconcileRequests.OperationId);
        await operations.RequestAsync(
            ReconcileRequests.OperationId, ReconcileOrchestration.Name, input, OperationStarter.Always, cancellationToken);
    }
}
