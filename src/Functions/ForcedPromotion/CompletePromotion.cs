using Baton.Functions.Operations;
using Baton.Functions.Replication;

namespace Baton.Functions.ForcedPromotion;

/// <summary>Activity, steps 3 to 5 of a promotion and its end.</summary>
internal sealed class CompletePromotion(
    OperationStore operations,
    PersistForcedConfig persist,
    PlanSupplement plan,
    SupplementBroadcasts supplement,
    ReportPromotion report,
    FinishOperation finish)
{
    /// <summary>One round.</summary>
    [Function(nameof(CompletePromotion))]
    public async Task<PromotionRound> RunAsync([ActivityTrigger] PromotionWork promotion, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        var atWork = operations.IsAtWorkAsync(id, promotion.InstanceId, cancellationToken);
        var result = operations.ReadResultAsync<UpdateResult>(id, cancellationToken);
        var noted = FenceIn.ReadAsync(operations, id, cancellationToken);
        var planned = PlanSupplement.ReadAsync(operations, id, cancellationToken);
        await Task.WhenAll(atWork, result, noted, planned);
        if (!await atWork)
        {
            return PromotionRound.Ended;
        }

        var fenced = await noted;
        var kept = (await result)?.Promotion;
        if (kept is null)
        {
            // There is no plan before the configuration is in force.
            var steps = await planned;
            if (steps is null)
            {
                await persist.RunAsync(id, fenced, promotion.PromoteAs, cancellationToken);
                steps = await plan.RunAsync(id, fenced.BroadcastId, cancellationToken);
            }

            if (await supplement.RunAsync(id, steps, cancellationToken) is { } unfinished)
            {
                return unfinished;
            }
        }

        await report.RunAsync(promotion, fenced, kept, cancellationToken);
        await finish.RunAsync(new OperationEnd(id, promotion.InstanceId), cancellationToken);
        return PromotionRound.Ended;
    }
}
