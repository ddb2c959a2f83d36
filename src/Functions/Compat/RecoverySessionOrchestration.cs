using Baton.Core.Recovery;
using Baton.Functions.Operations;
using Baton.Functions.Recovery;

namespace Baton.Functions.Compat;

/// <summary>The recovery of one replica. <paramref name="Taken"/> is the progress of this instance's previous execution.</summary>
internal sealed record RecoverySessionInput(string OperationId, ReplicaKey Replica, RecoveryProgress? Taken = null)
{
    public static string IdOf(ReplicaKey replica) => RecoveryPair.LegacyOperationId(replica);
}

/// <summary>
/// Runs one session, with an activity per step and durable timers for backoff and budget. <see cref="RecoveryPairOrchestration"/> has
/// replaced it. It stays so that the operations of earlier versions replay and finish.
/// <code>
/// step     who changes what, in this order                            a crash leaves
/// Take     TakeRecovery: unpins and ends a lost session               the rest to the next attempt
/// (step)   CarryOutRecovery: row, events, then replica or manifest    the progress in the row; the step is repeated
/// (end)    CarryOutRecovery: row, events, release; FinishOperation    an ended session; the replica resumes after its idle timeout
/// </code>
/// Without a <see cref="Changed"/> event, it notices that its session was ended only after the step in flight.
/// </summary>
internal static class RecoverySessionOrchestration
{
    public const string Name = "RecoverySession";

    /// <summary>The external event that says that the session may have ended.</summary>
    public const string Changed = "changed";

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<RecoverySessionInput>()!;
        var progress = input.Taken ?? await context.CallActivityAsync<RecoveryProgress>(nameof(TakeRecovery), input, Backoff.Storage);
        if (progress.Run is not null)
        {
            progress = await RunAsync(context, progress);
            if (!progress.Run!.IsOver)
            {
                context.ContinueAsNew(input with { Taken = progress });
                return;
            }

            await CarryOutAsync(context, progress, renews: false);
        }

        var end = new OperationEnd(input.OperationId, context.InstanceId, RequestsServed: progress.Requests);
        if (!await context.CallActivityAsync<bool>(nameof(FinishOperation), end, Backoff.Storage))
        {
            context.ContinueAsNew(input with { Taken = null });
        }
    }

    private static async Task<RecoveryProgress> RunAsync(TaskOrchestrationContext context, RecoveryProgress progress)
    {
        var changed = context.WaitForExternalEvent<string>(Changed);
        for (var round = 0; progress.Run is { IsOver: false } run && round < Backoff.RoundsPerExecution; round++)
        {
            var renews = progress.MustRenewPin(context.CurrentUtcDateTime);
            var action = CarryOutAsync(context, progress, renews);
            progress = progress with { Unwritten = null };
            using var answered = new CancellationTokenSource();
            var deadline = run.Deadline is { } tick
                ? context.CreateTimer(DateTimeOffset.FromUnixTimeMilliseconds(tick).UtcDateTime, answered.Token)
                : null;
            while (progress.Run == run)
            {
                // If the session ends, the outcome of the step in flight is ignored.
                var first = await Task.WhenAny(deadline is null ? [action, changed] : [action, changed, deadline]);
                if (first == action)
                {
                    progress = progress.After(await action, context.CurrentUtcDateTime, renews);
                    break;
                }

                if (first == changed)
                {
                    changed = context.WaitForExternalEvent<string>(Changed);
                    var look = await CarryOutAsync(context, progress, renews: false, lookOnly: true);
                    progress = look.Result == RecoveryResult.Ended ? progress.After(look, context.CurrentUtcDateTime) : progress;
                }
                else
                {
                    deadline = null;
                    progress = progress.Waited(context.CurrentUtcDateTime);
                }
            }

            End(answered);
            if (progress.Run!.Next.Kind == run.Next.Kind && !progress.Run.IsOver)
            {
                // No response, or a transfer that is still running.
                await (progress.Silences > 0 ? Backoff.Replica : Backoff.Transfer).WaitAsync(context, progress.Silences);
            }
        }

        return progress;
    }

    // Synchronous, because the cancellation's callbacks must run on the orchestrator's thread.
    private static void End(CancellationTokenSource wait) => wait.Cancel();

    private static Task<StepOutcome> CarryOutAsync(
        TaskOrchestrationContext context, RecoveryProgress progress, bool renews, bool lookOnly = false) =>
        context.CallActivityAsync<StepOutcome>(
            nameof(CarryOutRecovery), new RecoveryStep(progress.Run!, progress.Unwritten ?? [], renews, lookOnly), Backoff.Storage);
}
