using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;

namespace Baton.Core.Log.Channels;

/// <summary>
/// A log's latest aborted transactions, so that readers need not scan for a transaction's end. Where it covers the log, a transaction
/// that is neither open nor listed was committed. Snapshots carry it, and the replay behind them continues it. Not thread-safe.
/// </summary>
public sealed class AbortIndex
{
    /// <summary>Aborts that it lists. Each takes about 10 bytes of a snapshot.</summary>
    public const int Capacity = 4_096;

    private readonly Dictionary<long, long> _openFromLsn = [];
    private readonly RecencyTable<long, (long FirstLsn, long EndLsn)> _aborts = new();

    /// <summary>It covers the records above this LSN.</summary>
    private long _unknownThroughLsn;

    /// <summary>The index of the snapshot that <paramref name="machine"/> is restored from. Without one, it starts there.</summary>
    public static AbortIndex Restore(byte[]? encoded, ChannelMachine machine)
    {
        ArgumentNullException.ThrowIfNull(machine);
        var index = (encoded is null ? null : TryDecode(encoded)) ?? new AbortIndex { _unknownThroughLsn = machine.LastLsn };
        index.AddOpen(machine);
        return index;
    }

    /// <summary>What became of the transaction of the record at <paramref name="lsn"/>; null where only the log can tell.</summary>
    public TransactionState? Find(long txnId, long lsn) =>
        _openFromLsn.TryGetValue(txnId, out var fromLsn) && fromLsn <= lsn ? TransactionState.InFlight
        : lsn <= _unknownThroughLsn ? null
        : _aborts.Find(txnId) is var (firstLsn, endLsn) && firstLsn <= lsn && lsn < endLsn ? TransactionState.RolledBack
        : TransactionState.Committed;

    /// <summary>Takes the record that <paramref name="machine"/> has just applied.</summary>
    public void Apply(long lsn, WalRecord record, ChannelMachine machine)
    {
        ArgumentNullException.ThrowIfNull(record);
        ArgumentNullException.ThrowIfNull(machine);
        var txnId = record.TxnId;
        switch (record.Type)
        {
            case WalRecordType.KafkaBatch when txnId != 0:
                _openFromLsn.TryAdd(txnId, lsn - record.Positions + 1);
                break;
            case WalRecordType.TxnBegin:
                Abort(txnId, lsn);
                _openFromLsn[txnId] = lsn;
                break;
            case WalRecordType.TxnBody or WalRecordType.TxnCommit when !_openFromLsn.ContainsKey(txnId):
                // A secondary that was filled from a cleaned log may lack an HTTP transaction's begin, or what kept it alive.
                ForgetThrough(TransactionMarker.Of(record) is null ? lsn : 0);
                break;
            case WalRecordType.TxnCommit when !machine.IsOpen(txnId):
                _openFromLsn.Remove(txnId);
                break;
            case WalRecordType.Gap:
                // A void tail takes back its commits and aborts, however early their records are.
                ForgetThrough(LogGap.Of(record).KeptLsn < lsn - record.Positions ? lsn : 0);
                AddOpen(machine);
                break;
            default:
                break;
        }

        // Any other end is an abort: a rollback, an expiry, a gap or a change of role.
        if (_openFromLsn.Count > machine.OpenTransactionCount)
        {
            Array.ForEach([.. _openFromLsn.Keys.Where(id => !machine.IsOpen(id)).Order()], id => Abort(id, lsn));
        }
    }

    /// <summary>Stops covering the records through <paramref name="lsn"/>.</summary>
    public void ForgetThrough(long lsn)
    {
        _unknownThroughLsn = Math.Max(_unknownThroughLsn, lsn);
        _aborts.RemoveOldest(abort => abort.EndLsn <= _unknownThroughLsn, isPinned: _ => false);
    }

    /// <summary>The index for a snapshot: docs/design/formats.md, "Channel snapshot".</summary>
    public byte[] Encode()
    {
        var (writer, lastTxnId, lastEndLsn) = (new SnapshotWriter(), 0L, 0L);
        writer.Number(_unknownThroughLsn);
        writer.Number(_aborts.Count);
        foreach (var (txnId, (firstLsn, endLsn)) in _aborts.OldestFirst)
        {
            writer.Number(txnId ^ lastTxnId);
            writer.Number(endLsn - lastEndLsn);
            writer.Number(endLsn - firstLsn);
            (lastTxnId, lastEndLsn) = (txnId, endLsn);
        }

        return writer.ToArray();
    }

    private static AbortIndex? TryDecode(byte[] encoded)
    {
        try
        {
            var reader = new SnapshotReader(encoded);
            var (index, txnId, endLsn) = (new AbortIndex { _unknownThroughLsn = reader.Number("LSN") }, 0L, 0L);
            for (var left = reader.Count("aborts"); left > 0; left--)
            {
                txnId ^= reader.Number("transaction id");
                endLsn += reader.Number("end");
                index._aborts.Put(txnId, (endLsn - reader.Number("length"), endLsn));
            }

            return reader.Left == 0 ? index : null;
        }
        catch (WalFormatException)
        {
            // The log has the same outcomes, so the channel still opens.
            return null;
        }
    }

    private void AddOpen(ChannelMachine machine)
    {
        foreach (var session in machine.OpenTransactions)
        {
            _openFromLsn[session.TxnId] = session.BeginLsn;
        }
    }

    private void Abort(long txnId, long endLsn)
    {
        if (!_openFromLsn.Remove(txnId, out var firstLsn))
        {
            return;
        }

        // A replicated transaction that is sent again can abort twice under one id.
        ForgetThrough(_aborts.Find(txnId)?.EndLsn ?? (_aborts.Count < Capacity ? 0 : _aborts.OldestFirst.First().Value.EndLsn));
        _aborts.Put(txnId, (firstLsn, endLsn));
    }
}
