using System.Runtime.InteropServices;
using Baton.Core.Coordination.Transactions;

namespace Baton.Core.Log.Channels;

/// <summary>A Kafka producer's last marker in a partition.</summary>
/// <param name="TxnId">Its transaction. No batch of that or of an earlier one is accepted any more.</param>
/// <param name="LastLsn">The transaction's last record; 0 if it had none here.</param>
/// <param name="Lsn">The marker.</param>
/// <param name="CommittedTxnId">The last transaction with a commit marker; 0 for none.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LastMarker(long TxnId, long LastLsn, long Lsn, long CommittedTxnId);

/// <summary>The last marker of each of the producers that had one last.</summary>
internal sealed class MarkerTable(int producers)
{
    private readonly RecencyTable<long, LastMarker> _byProducer = new();

    public bool IsEmpty => _byProducer.Count == 0;

    private IEnumerable<(long Key, LastMarker Value)> InLogOrder => _byProducer.OldestFirst;

    public LastMarker? Find(long producerId) => _byProducer.Find(producerId);

    public IEnumerable<LastCommit> CommitsSince(long txnId) =>
        InLogOrder.Where(p => p.Value.CommittedTxnId >= Math.Max(txnId, 1)).Select(p => new LastCommit(p.Key, p.Value.CommittedTxnId));

    public IEnumerable<long> TxnIdsSince(long txnId) => InLogOrder.Select(p => p.Value.TxnId).Where(id => id >= txnId);

    /// <summary>A marker is in the log.</summary>
    public void Apply(long lsn, TransactionMarker marker, long lastLsn)
    {
        var known = Find(marker.ProducerId);
        if (known?.TxnId >= marker.TxnId)
        {
            return;
        }

        _byProducer.Put(marker.ProducerId, new(marker.TxnId, lastLsn, lsn, marker.Commit ? marker.TxnId : known?.CommittedTxnId ?? 0));
        _byProducer.RemoveOldest(_ => _byProducer.Count > producers, isPinned: _ => false);
    }

    /// <summary>Forgets the oldest markers below <paramref name="txnId"/>, unless their producer has an open transaction.</summary>
    public void Expire(long txnId, TransactionTable transactions) => _byProducer.RemoveOldest(m => m.TxnId < txnId, transactions.IsOpenFor);

    /// <summary>Forgets the markers behind <paramref name="lsn"/>, which are void.</summary>
    public void ForgetAfter(long lsn) => _byProducer.Rewrite(marker => marker.Lsn > lsn ? null : marker);

    public IEnumerable<string> Describe() => InLogOrder.Select(p => $"{p.Key}: {p.Value}");

    public void WriteTo(SnapshotWriter writer)
    {
        writer.Number(_byProducer.Count);
        foreach (var (producerId, marker) in InLogOrder)
        {
            writer.Number(producerId);
            writer.Number(marker.TxnId);
            writer.Number(marker.LastLsn);
            writer.Number(marker.Lsn);
            writer.Number(marker.CommittedTxnId);
        }
    }

    public void ReadFrom(ref SnapshotReader reader)
    {
        for (var left = reader.Count("markers"); left > 0; left--)
        {
            _byProducer.Put(
                reader.Number("producer id"),
                new(reader.Number("transaction id"), reader.Number("last LSN"), reader.Number("LSN"), reader.Number("last commit")));
        }
    }
}
