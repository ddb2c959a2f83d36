using BitFaster.Caching.Lru;

namespace Baton.Node.Transactions;

/// <summary>How a transaction ended, for its records from one LSN up to its end. An id may come again behind that.</summary>
/// <param name="FromLsn">The first record that it is known for.</param>
/// <param name="EndLsn">The record that ended it; while none has, the first LSN that may.</param>
/// <param name="IsCommitted">Null while it has no end.</param>
internal sealed record TransactionOutcome(long FromLsn, long EndLsn, bool? IsCommitted)
{
    public bool Covers(long lsn) => FromLsn <= lsn && (lsn < EndLsn || IsCommitted is null);
}

/// <summary>A partition's latest outcomes, written or looked up. Without them each fetch would read a long transaction through.</summary>
internal sealed class RecentOutcomes
{
    private const int Capacity = 256;

    // Most partitions never have a transaction.
    private readonly Lazy<ConcurrentLru<long, TransactionOutcome>> _byTxnId = new(() => new(Capacity));

    public TransactionOutcome? Find(long txnId, long lsn) =>
        _byTxnId.Value.TryGet(txnId, out var outcome) && outcome.Covers(lsn) ? outcome : null;

    public void Add(long txnId, TransactionOutcome outcome) => _byTxnId.Value.AddOrUpdate(txnId, outcome);
}
