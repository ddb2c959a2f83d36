using Baton.Core.Pairs.Cdc;

namespace Baton.Core.Repair;

/// <summary>Compares a later scan of a log with the one that the operator has confirmed.</summary>
public static class ConfirmedLoss
{
    /// <summary>Whether <paramref name="found"/> gives up only what <paramref name="confirmed"/> has named. Null names nothing.</summary>
    public static bool Covers(ChannelRepair? confirmed, ChannelRepair found)
    {
        ArgumentNullException.ThrowIfNull(found);
        if (confirmed is null)
        {
            return !found.LosesRecords();
        }

        IReadOnlyList<LsnRange> lost = confirmed.Skipped is { } skipped ? [.. confirmed.Lost, skipped] : confirmed.Lost;
        return found.Lost.All(range => Contains(lost, range))
            && CoversEnd(confirmed.Skipped, lost, found.Skipped)
            && CoversTransactions(confirmed, lost, found)
            && (found.UncheckedKeys is null || (confirmed.UncheckedKeys is { } keys && Contains([keys], found.UncheckedKeys)));
    }

    // An unknown end loses all records from its first LSN on. Its last LSN only says where the log continues.
    private static bool CoversEnd(LsnRange? confirmed, IReadOnlyList<LsnRange> lost, LsnRange? found)
    {
        if (found is null || confirmed is null)
        {
            return found is null;
        }

        // A secondary's range is empty, because it fetches its end again. Confirming that gives up no LSN for good.
        var isFetchedAgain = found.LastLsn < found.FirstLsn;
        var throughLsn = isFetchedAgain ? confirmed.FirstLsn - 1 : Math.Max(found.FirstLsn, confirmed.FirstLsn);
        return Contains(lost, found with { LastLsn = throughLsn });
    }

    // A transaction is known by its first LSN. One that was ongoing is among the aborted ones once the coordinator has ended it.
    private static bool CoversTransactions(ChannelRepair confirmed, IReadOnlyList<LsnRange> lost, ChannelRepair found)
    {
        var firstLsns = confirmed.Aborted.Concat(confirmed.TransactionParts).Select(range => range.FirstLsn).ToHashSet();
        var ids = confirmed.Transactions.Select(t => t.TxnId).ToHashSet();
        var areOngoingNamed = !found.HasUnknownTransactions && found.Transactions.All(t => ids.Contains(t.TxnId));
        return found.Aborted.All(range => firstLsns.Contains(range.FirstLsn) || Contains(lost, range))
            && (confirmed.HasUnknownTransactions || areOngoingNamed);
    }

    private static bool Contains(IReadOnlyList<LsnRange> ranges, LsnRange inner)
    {
        var nextLsn = inner.FirstLsn;
        foreach (var range in ranges.OrderBy(r => r.FirstLsn))
        {
            if (range.FirstLsn <= nextLsn)
            {
                nextLsn = Math.Max(nextLsn, range.LastLsn + 1);
            }
        }

        return nextLsn > inner.LastLsn;
    }
}
