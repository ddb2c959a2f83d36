using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Cluster.Moves;

/// <summary>A rebalance, with its completed passes over replicas and leaders, and its completed batches of leader moves.</summary>
internal sealed record RebalanceInput(string OperationId, int Pass = 0, int Round = 0);

/// <summary>
/// Balances replicas and leaders over the nodes. The moves in flight are in the cluster state: leaving replicas, their replacements, and
/// leaders that have not opened yet.
/// <code>
/// step         writes, in order                        after a crash
/// Plan         PlanRebalance: step, note "rebalance"   nothing to repair: the note only holds the counts for the report
/// Copies       MoveReplicas: state (repairs, and       any repair continues the marked moves, and so does the next attempt.
///              marks on leaving replicas), step        The limit on moves in flight still holds
/// Leaders      MoveLeaders: step, state, note "plan"   no state: nothing has happened. State without note: heartbeats tell those
///                                                      leaders, and the next attempt plans the rest. Note: it is followed
/// Open         OpenMoved: step, a hint per leader      a leader without its hint gets the assignment with its next heartbeat
/// Confirm      ConfirmMoved: step                      the next attempt polls again, for at most 60 s
/// Report       ReportRebalance: state (clears the      the same timeline entry is written again
///              marks, if failed), step, timeline
/// (end)        FinishOperation: head                   the next attempt finds nothing to move, and ends
/// (abandoned)  AbandonedRebalance: clears the marks    the next sweep repeats it
/// </code>
/// A concurrent failover wins, since every step plans on the current state. Leader moves can allow more replica moves, so passes repeat
/// until nothing is left. Once cancelled (note "cancel"), it starts no more moves and clears its marks.
/// </summary>
internal static class RebalanceOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "rebalance";

    /// <summary>An undisturbed cluster needs two passes, and the third finds nothing.</summary>
    public const int MaxPasses = 5;

    /// <summary>How long it waits without any replica move completing.</summary>
    public static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(10);

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<RebalanceInput>()!;
        var planned = await context.CallActivityAsync<RebalanceCounts>(nameof(PlanRebalance), input, Backoff.Storage);
        ApiError? error = null;
        if (planned.Left > 0)
        {
            (error, var again) = await PassAsync(context, input);
            if (again is not null)
            {
                context.ContinueAsNew(again);
                return;
            }
        }

        await context.CallActivityAsync(nameof(ReportRebalance), new RebalanceToReport(input.OperationId, error), Backoff.Storage);
        await context.CallActivityAsync<bool>(
            nameof(FinishOperation), new OperationEnd(input.OperationId, context.InstanceId, error), Backoff.Storage);
    }

    // An execution runs at most one pass. A pass with many leader moves takes several executions.
    private static async Task<(ApiError? Error, RebalanceInput? Again)> PassAsync(TaskOrchestrationContext context, RebalanceInput input)
    {
        if (await ReplicasAsync(context, input) is { } stuck)
        {
            return (stuck, null);
        }

        for (var round = 0; round < Backoff.RoundsPerExecution / 2; round++)
        {
            var next = new MoveRound(input.OperationId, input.Round + round);
            var moved = await context.CallActivityAsync<LeadersMoved>(nameof(MoveLeaders), next, Backoff.Storage);
            if (moved.Cancelled)
            {
                return (Cancelled, null);
            }

            if (moved.Moves > 0)
            {
                await context.CallActivityAsync(nameof(OpenMoved), next, Backoff.Storage);
                var confirmation = await ConfirmMoved.WaitAsync(context, next);
                if (confirmation.Pending > 0)
                {
                    return (ConfirmMoved.Unconfirmed(confirmation), null);
                }
            }
            else if (moved.Left == 0)
            {
                return (null, null);
            }
            else if (input.Pass + 1 == MaxPasses)
            {
                return (
                    new ApiError(
                        ApiErrorCode.Unavailable,
                        $"{moved.Left} moves remain after {MaxPasses} passes, because the cluster kept changing "
                        + "or the target leaders send no heartbeats. Retry the rebalance."),
                    null);
            }
            else
            {
                // By then a silent target has sent a heartbeat again, or is about to be failed over.
                await Backoff.CatchUp.WaitAsync(context, input.Pass + 2);
                return (null, input with { Pass = input.Pass + 1, Round = next.Round + 1 });
            }
        }

        return (null, input with { Round = input.Round + (Backoff.RoundsPerExecution / 2) });
    }

    private static async Task<ApiError?> ReplicasAsync(TaskOrchestrationContext context, RebalanceInput input)
    {
        var fewest = int.MaxValue;
        var waiting = new WaitingTime(context);
        for (var poll = 0; ; poll++)
        {
            var replicas = await context.CallActivityAsync<ReplicasMoving>(MoveReplicas.Name, input, Backoff.Storage);
            if (replicas.Cancelled)
            {
                return Cancelled;
            }

            if (replicas.Left == 0)
            {
                return null;
            }

            var waited = waiting.Poll();
            if (replicas.Left < fewest)
            {
                (fewest, poll) = (replicas.Left, 0);
                waiting.Restart();
            }
            else if (waited >= StallTimeout)
            {
                return new ApiError(
                    ApiErrorCode.Unavailable,
                    $"No replica caught up on its target node for {StallTimeout.TotalMinutes:0} min ({replicas.Waiting}). "
                    + "See GET /api/recovery/replicas for the cause, then retry.");
            }

            await Backoff.CatchUp.WaitAsync(context, poll);
        }
    }

    private static ApiError Cancelled => ApiError.Conflict("The rebalance was cancelled. Completed moves are kept.");
}
