using Baton.Core.Promotion;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;

namespace Baton.Functions.Promotion;

/// <summary>
/// Promotes a secondary at once, without its primary. <see cref="ForcedChange"/> or the witness starts it, and its steps follow below.
/// <list type="number">
/// <item>Take the cluster lock, validate again, and win the witness.</item>
/// <item>Promote the channels without a topic, which rolls back their open transactions.</item>
/// <item>
/// Promote Kafka's topics, by storing the configuration with the role of primary. The metadata leader then applies
/// <see cref="EpochChange"/>: it returns to the cut and ends the open transactions, and each partition's leader writes the gap.
/// </item>
/// <item>Complete the broadcasts that the old primary left half delivered.</item>
/// <item>Wait until the topics accept writes, report what was lost, and release the lock.</item>
/// </list>
/// </summary>
/// <remarks>
/// The steps share two activities, since each costs a round trip through the task hub. An activity runs one bounded round, and the
/// orchestrator waits between rounds. All progress is in table rows, so any later round or attempt continues from there. The table has the
/// five steps under the names that the API shows.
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
/// </remarks>
internal static class ForcedPromotionOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "ForcedPromotion";

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var promotion = context.GetInput<PromotionInput>()!;
        var attempt = promotion with { InstanceId = context.InstanceId };
        var activity = nameof(PromoteChannels);
        var waits = 0;
        for (var round = 0; round < Backoff.RoundsPerExecution; round++)
        {
            switch (await context.CallActivityAsync<PromotionRound>(activity, attempt, Backoff.Storage))
            {
                case PromotionRound.Ended:
                    return;
                case PromotionRound.Promoted:
                    activity = nameof(CompletePromotion);
                    waits = 0;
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

/// <summary>Activity: steps 1 and 2, after which every channel without a topic accepts writes.</summary>
internal sealed class PromoteChannels(
    OperationStore operations, LockAndDecide lockAndDecide, AppendForcedConfig append, FinishOperation finish)
{
    [Function(nameof(PromoteChannels))]
    public async Task<PromotionRound> RunAsync([ActivityTrigger] PromotionInput promotion, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        var instanceId = promotion.InstanceId!;
        var readingHead = operations.IsAtWorkAsync(id, instanceId, cancellationToken);
        var readingResult = operations.ReadResultAsync<UpdateResult>(id, cancellationToken);
        await Task.WhenAll(readingHead, readingResult);
        if (!await readingHead)
        {
            return PromotionRound.Ended;
        }

        // An earlier run has reported, and may have released the lock. Only the end is missing.
        var result = await readingResult;
        if (result is { Promotion: not null })
        {
            return PromotionRound.Promoted;
        }

        // 1. Take the cluster lock, validate again, and win the witness.
        var outcome = result is null ? await lockAndDecide.RunAsync(promotion, cancellationToken) : new LockOutcome();
        if (outcome.IsBlocked)
        {
            return PromotionRound.LockHeld;
        }

        if (outcome is not { Decision: { } decision, State: { } state })
        {
            await finish.RunAsync(new OperationEnd(id, instanceId, outcome.Refused), cancellationToken);
            return PromotionRound.Ended;
        }

        // 2. Promote the channels without a topic, by appending the forced configuration.
        return await append.RunAsync(id, decision, state, cancellationToken);
    }
}

/// <summary>Activity: steps 3 to 5, after which Kafka's topics accept writes too.</summary>
internal sealed class CompletePromotion(
    OperationStore operations,
    PersistForcedConfig persist,
    PlanSupplement planSupplement,
    SupplementBroadcasts supplement,
    AwaitPromotedTopics awaitTopics,
    ReportPromotion reports,
    FinishOperation finish)
{
    [Function(nameof(CompletePromotion))]
    public async Task<PromotionRound> RunAsync([ActivityTrigger] PromotionInput promotion, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        var instanceId = promotion.InstanceId!;
        var readingHead = operations.IsAtWorkAsync(id, instanceId, cancellationToken);
        var readingResult = operations.ReadResultAsync<UpdateResult>(id, cancellationToken);
        var readingDecision = LockAndDecide.ReadAsync(operations, id, cancellationToken);
        var readingPlan = PlanSupplement.ReadAsync(operations, id, cancellationToken);
        await Task.WhenAll(readingHead, readingResult, readingDecision, readingPlan);
        if (!await readingHead)
        {
            return PromotionRound.Ended;
        }

        var decision = await readingDecision;
        var plan = await readingPlan;
        var report = (await readingResult)?.Promotion;
        if (report is null)
        {
            // 3. Promote Kafka's topics, by storing the configuration and the role. A stored plan proves that this is done.
            if (plan is null)
            {
                await persist.RunAsync(promotion, decision, cancellationToken);
            }

            // 4. Complete the half-delivered broadcasts, while the nodes begin the topics' new epoch.
            plan ??= await planSupplement.RunAsync(id, decision.BroadcastId, cancellationToken);
            if (await supplement.RunAsync(id, plan, cancellationToken) is { } unfinished)
            {
                return unfinished;
            }

            // 5. Wait until the topics accept writes, report what was lost, and release the lock.
            var topics = await awaitTopics.RunAsync(id, decision, cancellationToken);
            report = await reports.StoreAsync(promotion, decision, plan, topics, cancellationToken);
        }

        await reports.PublishAsync(promotion, decision, report, cancellationToken);
        await finish.RunAsync(new OperationEnd(id, instanceId), cancellationToken);
        return PromotionRound.Ended;
    }
}
