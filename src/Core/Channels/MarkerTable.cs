using Baton.Core.Transactions;

namespace Baton.Core.Channels;

/// <summary>A Kafka producer's last marker in a partition.</summary>
/// <param name="TxnId">Its transaction. No batch of that or of an earlier one is accepted any more.</param>
/// <param name="LastLsn">The transaction's last record; 0 if it had none here.</param>
/// <param name="Lsn">The marker.</param>
/// <param name="CommittedTxnId">The last transaction with a commit marker; 0 for none.</param>
internal sealed record LastMarker(long TxnId, long LastLsn, long Lsn, long CommittedTxnId);

/// <summary>The last marker of each of the producers that had one last.</summary>
internal sealed class MarkerTable(int producers)
{
    private readonly Dictionary<long, LastMarker> _byProducer = [];

    public bool IsEmpty => _byProducer.Count == 0;

    private IEnumerable<KeyValuePair<long, LastMarker>> InLogOrder => _byProducer.OrderBy(p => p.Value.Lsn);

    public LastMarker? Find(long producerId) => _byProducer.GetValueOrDefault(producerId);

    public IEnumerable<LastCommit> CommitsSince(long txnId) =>
        InLogOrder.Where(p => p.Value.CommittedTxnId >= Math.Max(txnId, 1)).Select(p => new LastCommit(p.Key, p.Value.CommittedTxnId));

    /// <summary>A marker is in the log.</summary>
    public void Apply(long lsn, TransactionMarker marker, long lastLsn)
    {
        var known = Find(marker.ProducerId);
        if (known?.TxnId >= marker.TxnId)
        {
            return;
        }

        _byProducer[marker.ProducerId] = new(marker.TxnId, lastLsn, lsn, marker.Commit ? marker.TxnId : known?.CommittedTxnId ?? 0);
        if (_byProducer.Count > producers)
        {
            _byProducer.Remove(_byProducer.MinBy(p => p.Value.Lsn).Key);
        }
    }

    /// <summary>Forgets the markers behind <paramref name="lsn"/>, which are void.</summary>
    public void ForgetAfter(long lsn)
    {
        foreach (var (producerId, _) in _byProducer.Where(p => p.Value.Lsn > lsn))
        {
            _byProducer.Remove(producerId);
        }
    }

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
            _byProducer[reader.Number("producer id")] =
                new(reader.Number("transaction id"), reader.Number("last LSN"), reader.Number("LSN"), reader.Number("last commit"));
        }
    }
}
