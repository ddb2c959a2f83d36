using Baton.Core.Wal;
using Baton.Node.Messages;
using Baton.Storage.Wal;

namespace Baton.Node.Kafka;

/// <summary>
/// Whether messages of transactions were committed. Kafka's clients read them at their own places in the log, where nothing says yet what
/// became of them: the log is read on from there, and a little further, for the transactions that come next.
/// </summary>
/// <param name="log">The log.</param>
/// <param name="through">Its end.</param>
internal sealed class TransactionOutcomes(ReadLog log, long through)
{
    /// <summary>How much of the log one look keeps, by <see cref="RecentBatches.SizeOf"/>.</summary>
    private const int AheadBytes = 256 * 1024;

    private readonly Dictionary<long, bool> _known = [];

    /// <summary>The first records of the last look, without a gap.</summary>
    private readonly List<WalEntry> _ahead = [];

    /// <summary>A record on the way, in order: an id may come again for another transaction.</summary>
    public void Pass(WalRecord record)
    {
        if (record.Type == WalRecordType.TxnBegin)
        {
            _known.Remove(record.TxnId);
        }
    }

    /// <summary>Whether the transaction of <paramref name="body"/> was committed. It is not open any more.</summary>
    public async ValueTask<bool> IsCommittedAsync(WalEntry body, CancellationToken ct)
    {
        var txnId = body.Record.TxnId;
        if (!_known.TryGetValue(txnId, out var committed))
        {
            _known[txnId] = committed = FindAhead(txnId, body.Lsn + 1) ?? await FindAsync(txnId, body.Lsn + 1, ct);
        }

        return committed;
    }

    /// <summary>Whether a record commits the transaction; null where it does not end it.</summary>
    private static bool? Commits(WalRecord record, long txnId)
    {
        var ends = record.Type == WalRecordType.AlterReplicateConfig
            ? ConfigurationRecord.EndsTransaction(record)(txnId)
            : record.Type == WalRecordType.Gap
                || (record.TxnId == txnId && record.Type is WalRecordType.TxnCommit or WalRecordType.TxnRollback or WalRecordType.TxnBegin);
        return ends ? record.Type == WalRecordType.TxnCommit : null;
    }

    private bool? FindAhead(long txnId, long fromLsn) => _ahead.FindIndex(e => e.FirstLsn == fromLsn) is >= 0 and var at
        ? _ahead.Skip(at).Select(e => Commits(e.Record, txnId)).FirstOrDefault(c => c is not null)
        : null;

    private async Task<bool> FindAsync(long txnId, long fromLsn, CancellationToken ct)
    {
        _ahead.Clear();
        bool? committed = null;
        var bytes = 0;
        await foreach (var entry in log(fromLsn, through, ct))
        {
            committed ??= Commits(entry.Record, txnId);
            if (bytes < AheadBytes)
            {
                _ahead.Add(entry);
                bytes += RecentBatches.SizeOf(entry.Record);
            }

            if (bytes >= AheadBytes && committed is not null)
            {
                break;
            }
        }

        // Without an end it has expired.
        return committed ?? false;
    }
}
