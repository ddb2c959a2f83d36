using Baton.Functions.Operations;
using Baton.Functions.Replication;

namespace Baton.Functions.ForcedPromotion;

/// <summary>
/// Promotes a secondary at once, without its primary. <see cref="ReplicateConfigurationUpdate"/> validates the request, and the five steps
/// follow in this file. They share two activities, since each costs a round trip through the task hub. An activity runs one bounded round,
/// and the orchestrator waits between rounds. All progress is in table rows, so any later round or attempt continues from there.
/// <code>
/// step        writes, in this order                           a crash before, during or after it leaves
/// PromoteChannels
///  FenceIn    step row; lock row (exclusive cluster); with a  a running operation, perhaps with the lock: the next run takes it
///             witness, its claim and note "pair"; note        again. Without the note "fence" it validates again. With it, it
///             "fence"; broadcast task and timeline row        keeps the broadcast id, and only writes the missing rows
///  Append     step row; each node's log; note "appended"      promoted channels, which stay so. Those in the note are skipped;
///             and the step's text                             the others recognise the broadcast id in their log
/// CompletePromotion
///  Persist    step row; the task's acks; the configuration    acks without the configuration: it is written then. A stored one
///             row in one conditional write                    names the operation and the broadcast, and is not written again
///  Supplement step row; note "supplement"; for each 100       the plan in the note, never before the configuration. Each batch
///             broadcasts: task rows (ignored), nodes' logs,   is idempotent, a tombstone is left alone, and the note
///             task rows (acks, after the callback             "supplemented" says which are done
///             tombstone), note "supplemented" and text
///  Report     step row; result row; timeline row and the      a result, which means that all earlier steps are done: the next
///             promotion's own tombstone                       run repeats only the writes after it
///  (end)      lock row; head row                              no lock, a result, a running head: the next run ends it
/// </code>
/// The result is stored before the lock is released, so a run that finds no result still holds the lock. A run after the operation's end
/// does nothing. If the instance is lost, <see cref="OperationSweep"/> starts the next attempt from the stored input.
/// </summary>
internal static class ForcedPromotionOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "ForcedPromotion";

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var promotion = context.GetInput<PromotionInput>()!;
        var attempt = promotion with { InstanceId = context.InstanceId };
        var (activity, waits) = (nameof(PromoteChannels), 0);
        for (var round = 0; round < Backoff.RoundsPerExecution; round++)
        {
            switch (await context.CallActivityAsync<PromotionRound>(activity, attempt, Backoff.Storage))
            {
                case PromotionRound.Ended:
                    return;
                case PromotionRound.Promoted:
                    (activity, waits) = (nameof(CompletePromotion), 0);
                    break;
                case PromotionRound.Advanced:
                    waits = 0;
                    break;
                case PromotionRound.LockHeld:
                    await Backoff.HeldLock.WaitAsync(context, waits++);
                    break;
                default:
                    await Backoff.Append.WaitAsync(context, waits++);
                    break;
            }
        }

        context.ContinueAsNew(promotion);
    }
}

/// <summary>Activity: steps 1 and 2, after which every channel accepts writes.</summary>
internal sealed class PromoteChannels(
    OperationStore operations, LockAndDecide lockAndDecide, AppendForcedConfig append, FinishOperation finish)
{
    [Function(nameof(PromoteChannels))]
    public async Task<PromotionRound> RunAsync([ActivityTrigger] PromotionInput promotion, CancellationToken cancellationToken)
    {
        var (id, instanceId) = (promotion.OperationId, promotion.InstanceId!);
        var isRunning = operations.IsAtWorkAsync(id, instanceId, cancellationToken);
        var result = operations.ReadResultAsync<UpdateResult>(id, cancellationToken);
        await Task.WhenAll(isRunning, result);
        if (!await isRunning)
        {
            return PromotionRound.Ended;
        }

        // An earlier run has reported, and may have released the lock. Only the end is missing.
        if (await result is { Promotion: not null })
        {
            return PromotionRound.Promoted;
        }

        // 1. Take the cluster lock, and validate again under it.
        var outcome = await result is null ? await lockAndDecide.RunAsync(promotion, cancellationToken) : new LockOutcome();
        if (outcome.IsBlocked)
        {
            return PromotionRound.LockHeld;
        }

        if (outcome is not { Decision: { } decision, State: { } state })
        {
            await finish.RunAsync(new OperationEnd(id, instanceId, outcome.Refused), cancellationToken);
            return PromotionRound.Ended;
        }

        // 2. Append the forced configuration to every channel, which rolls back its open transactions.
        return await append.RunAsync(id, decision, state, cancellationToken);
    }
}

/// <summary>Activity: steps 3 to 5, and the operation's end.</summary>
internal sealed class CompletePromotion(
    OperationStore operations,
    PersistForcedConfig persist,
    PlanSupplement plan,
    SupplementBroadcasts supplement,
    ReportPromotion report,
    FinishOperation finish)
{
    [Function(nameof(CompletePromotion))]
    public async Task<PromotionRound> RunAsync([ActivityTrigger] PromotionInput promotion, CancellationToken cancellationToken)
    {
        var (id, instanceId) = (promotion.OperationId, promotion.InstanceId!);
        var isRunning = operations.IsAtWorkAsync(id, instanceId, cancellationToken);
        var result = operations.ReadResultAsync<UpdateResult>(id, cancellationToken);
        var noted = LockAndDecide.ReadAsync(operations, id, cancellationToken);
        var planned = PlanSupplement.ReadAsync(operations, id, cancellationToken);
        await Task.WhenAll(isRunning, result, noted, planned);
        if (!await isRunning)
        {
            return PromotionRound.Ended;
        }

        var decision = await noted;
        var storedReport = (await result)?.Promotion;
        if (storedReport is null)
        {
            // 3. Persist the configuration. A stored plan proves that this is done.
            if (await planned is null)
            {
                await persist.RunAsync(promotion, decision, cancellationToken);
            }

            // 4. Supplement the broadcasts that the old primary left half delivered.
            var incomplete = await planned ?? await plan.RunAsync(id, decision.BroadcastId, cancellationToken);
            if (await supplement.RunAsync(id, incomplete, cancellationToken) is { } unfinished)
            {
                return unfinished;
            }
        }

        // 5. Report, and release the lock.
        await report.RunAsync(promotion, decision, storedReport, cancellationToken);
        await finish.RunAsync(new OperationEnd(id, instanceId), cancellationToken);
        return PromotionRound.Ended;
    }
}
