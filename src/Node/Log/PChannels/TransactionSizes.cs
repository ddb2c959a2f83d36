using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Limits;
using Baton.Node.Runtime;

namespace Baton.Node.Log.PChannels;

/// <summary>Payload bytes of open local transactions. A reader gets a transaction in one answer, so a transaction has a bound of its own. Used in the channel's turn only.</summary>
internal sealed class TransactionSizes : IChannelObserver
{
    /// <summary>Above this many sizes, those of ended transactions are dropped. It is more than can be open at once.</summary>
    private const int MaxKept = 1_024;

    private readonly Dictionary<long, long> _bytes = [];

    /// <summary>Null where the transaction may grow by <paramref name="bodies"/>, which are all of one.</summary>
    public ApiError? Check(IReadOnlyList<WalRecord> bodies, LimitMonitor limits)
    {
        if (bodies.Count == 0)
        {
            return null;
        }

        var txnId = bodies[0].TxnId;
        var (limit, bytes) = (RequestLimits.Transaction, _bytes.GetValueOrDefault(txnId) + bodies.Sum(b => (long)b.Payload.Length));
        limits.Observe(limit, bytes);
        return bytes <= limit.Max ? null : limit.Exceeded(
            ApiErrorCode.PayloadTooLarge, $"transaction {txnId} would hold more than {limit.Max} bytes: commit it and begin another");
    }

    public void OnApplied(in AppliedRecord applied)
    {
        Apply(applied.Record, applied.Record.Payload.Length);
        if (_bytes.Count > MaxKept)
        {
            Keep([.. applied.Machine.OpenTransactions.Select(t => t.TxnId)]);
        }
    }

    /// <summary>A record is in the log.</summary>
    public void Apply(WalRecord record, int payloadBytes)
    {
        if (record.Source is not null)
        {
            return;
        }

        switch (record.Type)
        {
            case WalRecordType.TxnBody:
                _bytes[record.TxnId] = _bytes.GetValueOrDefault(record.TxnId) + payloadBytes;
                break;
            case WalRecordType.TxnCommit or WalRecordType.TxnRollback:
                _bytes.Remove(record.TxnId);
                break;
            default:
                break;
        }
    }

    /// <summary>All sizes, by id: what a snapshot keeps.</summary>
    public SortedDictionary<long, long> Sorted() => new(_bytes);

    /// <summary>Takes over the sizes of a snapshot.</summary>
    public void Restore(IEnumerable<KeyValuePair<long, long>> sizes)
    {
        foreach (var (txnId, bytes) in sizes)
        {
            _bytes[txnId] = bytes;
        }
    }

    /// <summary>Forgets transactions that ended without a record of their own: expired, or by a change of configuration.</summary>
    public void Keep(IReadOnlyCollection<long> open)
    {
        foreach (var txnId in _bytes.Keys.Where(id => !open.Contains(id)).ToArray())
        {
            _bytes.Remove(txnId);
        }
    }
}
