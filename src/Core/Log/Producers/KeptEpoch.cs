using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Log.Producers;

/// <summary>
/// Since when a log has every acknowledged batch. A <see cref="SmallGap"/> shows that its last promotion was lossless for this log. That is
/// a proof only if the promotion has won the witness: any other secondary may have missed the end of RPO 0. The proof is part of the
/// promoted cluster's role, so it ends with the next promotion or switchover.
/// </summary>
internal static class KeptEpoch
{
    /// <summary>The gap of the last promotion that may have lost acknowledged batches; null if none has.</summary>
    /// <param name="epochs">The log's.</param>
    /// <param name="isWitnessed">See <see cref="RoleOrigin.Promotion.IsWitnessed"/>. It is known only of the last promotion.</param>
    public static EpochStart? Start(IReadOnlyList<EpochStart> epochs, bool isWitnessed)
    {
        for (var i = epochs.Count - 1; i >= 0; i--)
        {
            var (epoch, previousLsn, lsn) = epochs[i];
            var beginsEpoch = epoch > (i == 0 ? 0 : epochs[i - 1].Epoch);
            var lostNothing = isWitnessed && epoch == epochs[^1].Epoch && lsn - previousLsn < LogGap.LsnsPerEpoch;
            if (beginsEpoch && !lostNothing)
            {
                return epochs[i];
            }
        }

        return null;
    }
}
