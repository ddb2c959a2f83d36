using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Promotion;

/// <summary>
/// Kafka commits that a replaced primary had decided, and whose markers it never wrote. Only its metadata knows them, and a failback
/// overwrites that. So the record that makes it a secondary also keeps their ids, for the salvage.
/// </summary>
public static class UnmarkedCommits
{
    /// <summary>The newest are kept. A producer has at most one for each promotion.</summary>
    private const int MaxKept = 2_000;

    /// <summary>Their transaction ids, oldest first.</summary>
    /// <param name="state">The cluster's metadata.</param>
    /// <param name="isReplaced">Another cluster was promoted, so the commits in progress will get no markers here.</param>
    public static IEnumerable<long> In(MetadataState state, bool isReplaced)
    {
        ArgumentNullException.ThrowIfNull(state);
        var kept = state.Mirror?.UnmarkedTxnIds ?? [];
        return isReplaced && state.Mirror is { IsCopy: false }
            ? kept.Union(state.Transactions.ById.Values.Where(t => t.Phase == TransactionPhase.Committing).Select(t => t.TxnId))
            : kept;
    }

    /// <summary>The state that a secondary writes, with the unmarked commits of its <paramref name="own"/> metadata.</summary>
    public static MirrorState WithUnmarkedCommitsOf(this MirrorState next, MetadataState own)
    {
        ArgumentNullException.ThrowIfNull(next);
        ArgumentNullException.ThrowIfNull(own);
        long[] txnIds = [.. In(own, isReplaced: next.Epoch != own.Mirror?.Epoch).TakeLast(MaxKept)];
        return next with { UnmarkedTxnIds = txnIds.Length > 0 ? txnIds : null };
    }
}
