using Baton.Functions.Operations;
using Baton.Functions.Replication;

namespace Baton.Functions.ForcedPromotion;

/// <summary>
/// Activity, steps 1 and 2 of a promotion: when it answers <see cref="PromotionRound.Promoted"/>, every channel takes writes.
/// </summary>
internal sealed class PromoteChannels(OperationStore operations, FenceIn fenceIn, AppendForcedConfig append, FinishOperation finish)
{
    /// <summary>One round.</summary>
    [Function(nameof(PromoteChannels))]
    public async Task<PromotionRound> RunAsync([ActivityTrigger] PromotionWork promotion, CancellationToken cancellationToken)
    {
        var id = promotion.OperationId;
        var atWork = operations.IsAtWorkAsync(id, promotion.InstanceId, cancellationToken);
        var result = operations.ReadResultAsync<UpdateResult>(id, cancellationToken);
        await Task.WhenAll(atWork, result);
        if (!await atWork)
        {
            return PromotionRound.Ended;
        }

        // A run before this one reported: the lock may be somebody else's by now, and only the end is missing.
        if (await result is { Promotion: not null })
        {
            return PromotionRound.Promoted;
        }

        var fence = await result is null ? await fenceIn.RunAsync(promotion, cancellationToken) : new FenceState();
        if (fence.HeldBy is not null)
        {
            return PromotionRound.LockHeld;
        }

        if (fence is not { Fenced: { } fenced, State: { } state })
        {
            await finish.RunAsync(new OperationEnd(id, promotion.InstanceId, fence.Refused), cancellationToken);
            return PromotionRound.Ended;
        }

        return await append.RunAsync(id, fenced, state, cancellationToken);
    }
}
