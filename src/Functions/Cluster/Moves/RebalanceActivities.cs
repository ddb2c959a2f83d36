using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Rules = Baton.Core.Cluster.Balancing.Switchover;

namespace Baton.Functions.Cluster.Moves;

/// <summary>
/// Activity: returns the number of moves at the start of this run. It serves only progress and report: later steps replan.
/// </summary>
internal sealed class PlanRebalance(OperationStore operations, ClusterStateStore states, RebalanceRun run, PlacementOptions placement)
{
    [Function(nameof(PlanRebalance))]
    public async Task<RebalanceCounts> RunAsync([ActivityTrigger] RebalanceInput input, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(input.OperationId, MoveStep.Plan, null, cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        var plan = RebalancePlanner.Plan(state, placement.LeaderPolicy);
        var counts = await run.KeepCountsAsync(
            new RebalanceCounts(plan.Replicas.Count + LeavingCopies.UnderWay(state).Count, plan.Leaders.Count), cancellationToken);
        await operations.RecordStepAsync(
            input.OperationId,
            MoveStep.Plan,
            $"{counts.Copies} replicas and {counts.Leaders} leaderships to move",
            cancellationToken);
        return counts;
    }
}

/// <summary>How many replicas are left to move, including those in flight, and the names of some in flight.</summary>
internal sealed record ReplicasMoving(int Left, string Waiting, bool Cancelled = false);

/// <summary>
/// Activity: makes a reconciliation's write without waiting for one. It drops leaving replicas whose replacements are in sync, and starts
/// further moves up to the limit. The moves in flight are in the state, so a repeat starts none twice.
/// </summary>
internal sealed class MoveReplicas(OperationStore operations, ReplicaRepair repair, RebalanceRun run)
{
    /// <summary>The function's name, which stored orchestration histories contain.</summary>
    public const string Name = "MoveCopies";

    /// <summary>The most channels in flight. Each costs a recovery session and the disk space of an extra replica.</summary>
    public const int AtOnce = 16;

    [Function(Name)]
    public async Task<ReplicasMoving> RunAsync([ActivityTrigger] RebalanceInput input, CancellationToken cancellationToken)
    {
        if (await run.IsCancelledAsync(cancellationToken))
        {
            return new ReplicasMoving(0, string.Empty, Cancelled: true);
        }

        var (_, state) = await repair.RunAsync(s => LeavingCopies.Mark(s, RebalancePlanner.Replicas(s), AtOnce), cancellationToken);
        var inFlight = LeavingCopies.UnderWay(state);
        var left = inFlight.Count + RebalancePlanner.Replicas(state).Count;
        var waiting = StepText.List([.. inFlight.Select(state.NameOf)]);
        var detail = left == 0 ? "all replicas are on their target nodes" : $"{left} replicas left to move; in progress: {waiting}";
        await operations.RecordStepAsync(input.OperationId, MoveStep.Copies, detail, cancellationToken);
        return new ReplicasMoving(left, waiting);
    }
}

/// <summary>How many leaders a round moves, and how many leader and replica moves are left after it.</summary>
internal sealed record LeadersMoved(int Moves, int Left, bool Cancelled = false);

/// <summary>
/// Activity: moves a batch of leaders in one write, skipping targets that miss their heartbeats. It plans on the state that it replaces, so
/// it respects a concurrent failover. After a crash, the next run plans what is left.
/// </summary>
internal sealed class MoveLeaders(
    OperationStore operations,
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    RebalanceRun run,
    PlacementOptions placement,
    FailoverOptions failover,
    TimeProvider time,
    ILogger<MoveLeaders> logger)
{
    /// <summary>The batch size. The clients of these channels wait while they open.</summary>
    public const int AtOnce = 16;

    [Function(nameof(MoveLeaders))]
    public async Task<LeadersMoved> RunAsync([ActivityTrigger] MoveRound round, CancellationToken cancellationToken)
    {
        if (await run.IsCancelledAsync(cancellationToken))
        {
            return new LeadersMoved(0, 0, Cancelled: true);
        }

        var plan = await operations.ReadPlanAsync(round, cancellationToken) ?? await MoveBatchAsync(round, cancellationToken);
        var left = RebalancePlanner.Plan((await states.ReadAsync(cancellationToken)).State, placement.LeaderPolicy);
        return new LeadersMoved(plan.Moves.Count, left.Leaders.Count + left.Replicas.Count);
    }

    private async Task<MovePlan> MoveBatchAsync(MoveRound round, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(round.OperationId, MoveStep.Leaders, null, cancellationToken);
        var lastHeartbeats = await heartbeats.ReadAllAsync(cancellationToken);
        var now = time.GetUtcNow();
        var moves = new List<LeaderMove>();
        var state = await states.UpdateAsync(
            s =>
            {
                moves.Clear();
                var after = s;
                var possible = RebalancePlanner.Leaders(s, placement.LeaderPolicy)
                    .Where(m => now - lastHeartbeats.GetValueOrDefault(m.To) < failover.HeartbeatTimeout);
                foreach (var move in possible.Take(AtOnce))
                {
                    var moved = Rules.Move(after, move.Channel, move.To);
                    after = moved.State;
                    moves.AddRange(moved.Moves);
                }

                // One write, one version.
                return ReferenceEquals(after, s) ? s : after with { Version = s.Version + 1 };
            },
            cancellationToken);
        var plan = new MovePlan(now, moves);
        await operations.KeepPlanAsync(round, plan, cancellationToken);
        var listed = StepText.List([.. moves.Select(m => $"{state.NameOf(m.Channel)} from {m.From} to {m.To}")]);
        var detail = $"round {round.Round + 1}: {listed}";
        await operations.RecordStepAsync(round.OperationId, MoveStep.Leaders, detail, cancellationToken);
        logger.LogInformation(
            "{Channels} channels have new leaders ({OperationId}, round {Round})", moves.Count, round.OperationId, round.Round);
        return plan;
    }
}

internal sealed record RebalanceToReport(string OperationId, ApiError? Error = null);

/// <summary>Activity: clears the marks of a failed or cancelled rebalance, then reports as <see cref="ReportMove"/> does.</summary>
internal sealed class ReportRebalance(
    OperationStore operations, ClusterStateStore states, RebalanceRun run, TimelineStore timeline, PlacementOptions placement)
{
    [Function(nameof(ReportRebalance))]
    public async Task RunAsync([ActivityTrigger] RebalanceToReport report, CancellationToken cancellationToken)
    {
        var state = report.Error is null
            ? (await states.ReadAsync(cancellationToken)).State
            : await states.UpdateAsync(LeavingCopies.TakeBack, cancellationToken);
        var left = RebalancePlanner.Plan(state, placement.LeaderPolicy);
        var counts = await run.KeepCountsAsync(new RebalanceCounts(0, 0), cancellationToken);
        var summary =
            $"Planned {counts.Copies} replica moves and {counts.Leaders} leader moves; "
            + $"{left.Replicas.Count} and {left.Leaders.Count} remain{(report.Error is null ? "." : $", because: {report.Error.Detail}")}";
        await new ReportMove(operations, timeline).RunAsync(new(report.OperationId, TimelineKinds.Rebalanced, summary), cancellationToken);
    }
}

/// <summary>Clears the marks of an abandoned rebalance. Otherwise repairs would continue moves that no operation shows.</summary>
internal sealed class AbandonedRebalance(ClusterStateStore states) : IAbandonedOperation
{
    /// <inheritdoc/>
    public string Kind => RebalanceOrchestration.Name;

    /// <inheritdoc/>
    public async Task<string?> UndoAsync(string operationId, CancellationToken cancellationToken)
    {
        await states.UpdateAsync(LeavingCopies.TakeBack, cancellationToken);
        return "Completed moves are kept.";
    }
}
