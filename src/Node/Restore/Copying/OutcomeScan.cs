using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Node.Log;
using Baton.Node.Log.Readers;
using Baton.Storage.Wal;

namespace Baton.Node.Restore.Copying;

/// <summary>
/// Finds the outcomes of transactions for a sequential reader, with one second read that runs ahead. Removed records have neither an abort
/// index nor a cache, so <see cref="TransactionOutcomes"/> would read each range many times.
/// </summary>
internal sealed class OutcomeScan(ReadLog log, long throughLsn) : IAsyncDisposable
{
    /// <summary>The first LSN of each transaction that is open where the scan stands.</summary>
    private readonly Dictionary<long, long> _open = [];

    /// <summary>An HTTP client may use an id again, so an id alone does not tell.</summary>
    private readonly Dictionary<long, List<LsnRange>> _aborted = [];
    private IAsyncEnumerator<WalEntry>? _ahead;
    private long _scannedLsn;

    /// <summary>Whether the message's transaction was committed; null if it has no end in the range. Ask in the log's order.</summary>
    public async ValueTask<bool?> IsCommittedAsync(WalEntry message, CancellationToken ct)
    {
        var (txnId, lsn) = (message.Record.TxnId, message.Lsn);
        _ahead ??= log(lsn, throughLsn, ct).GetAsyncEnumerator(ct);
        while (_scannedLsn < lsn || _open.GetValueOrDefault(txnId, long.MaxValue) <= lsn)
        {
            if (!await _ahead.MoveNextAsync())
            {
                return null;
            }

            Apply(_ahead.Current);
        }

        return _aborted.GetValueOrDefault(txnId)?.Exists(range => range.FirstLsn <= lsn && lsn <= range.LastLsn) != true;
    }

    public ValueTask DisposeAsync() => _ahead?.DisposeAsync() ?? ValueTask.CompletedTask;

    private void Apply(WalEntry entry)
    {
        _scannedLsn = entry.Lsn;
        var record = entry.Record;
        if (record.Type is WalRecordType.KafkaBatch or WalRecordType.TxnBody)
        {
            if (record.TxnId != 0)
            {
                _open.TryAdd(record.TxnId, entry.Lsn);
            }

            return;
        }

        foreach (var (txnId, firstLsn) in _open.Where(open => TransactionOutcomes.Ends(record, open.Key)).ToList())
        {
            _open.Remove(txnId);
            if (record.Type != WalRecordType.TxnCommit)
            {
                _aborted.TryAdd(txnId, []);
                _aborted[txnId].Add(new LsnRange(firstLsn, entry.Lsn));
            }
        }
    }
}
