using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using BitFaster.Caching.Lru;

namespace Baton.Node.Log.Readers;

/// <summary>How a transaction ended, for its records from one LSN up to its end. An id may come again behind that.</summary>
/// <param name="FromLsn">The first record that it is known for.</param>
/// <param name="EndLsn">The record that ended it; while none has, the first LSN that may.</param>
/// <param name="IsCommitted">Null while it has no end.</param>
internal sealed record TransactionOutcome(long FromLsn, long EndLsn, bool? IsCommitted)
{
    public bool Covers(long lsn) => FromLsn <= lsn && (lsn < EndLsn || IsCommitted is null);
}

/// <summary>What a log's readers share of its transactions: the leader's abort index, and how far the latest scans have come.</summary>
/// <param name="indexed">See <see cref="Indexed"/>. A replica has no index.</param>
internal sealed class RecentOutcomes(Func<long, long, TransactionState?>? indexed = null)
{
    private const int Capacity = 256;

    // Most partitions never have a transaction.
    private readonly Lazy<ConcurrentLru<long, TransactionOutcome>> _byTxnId = new(() => new(Capacity));

    /// <summary>That the transaction of a record is open, or its durable outcome; null where the index cannot tell.</summary>
    public TransactionState? Indexed(long txnId, long lsn) => indexed?.Invoke(txnId, lsn);

    public TransactionOutcome? Find(long txnId, long lsn) =>
        _byTxnId.Value.TryGet(txnId, out var outcome) && outcome.Covers(lsn) ? outcome : null;

    /// <summary>Keeps an outcome. An unfinished scan does not replace one that has come further.</summary>
    public void Add(long txnId, TransactionOutcome outcome)
    {
        if (outcome.IsCommitted is not null || !(Find(txnId, outcome.FromLsn)?.EndLsn >= outcome.EndLsn))
        {
            _byTxnId.Value.AddOrUpdate(txnId, outcome);
        }
    }

    /// <summary>Keeps the outcome that a record gives, if it is the marker of a Kafka transaction.</summary>
    public void AddMarker(long lsn, WalRecord record)
    {
        if (record.TxnBeginLsn > 0 && TransactionMarker.Of(record) is { } marker)
        {
            Add(marker.TxnId, new TransactionOutcome(record.TxnBeginLsn, lsn, marker.Commit));
        }
    }
}
