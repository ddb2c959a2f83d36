namespace Baton.Storage.Wal.Cache;

/// <summary>The replicas on this node's disk, from which a new leader serves consumers that are behind.</summary>
public interface IReplicaReads
{
    /// <summary>
    /// Contiguous batches from the one that holds <paramref name="fromLsn"/>. Their CRCs are checked, and they are known to be durable in
    /// the log that this node leads now. None if the replica lacks that LSN or cannot be read: the caller then reads storage.
    /// </summary>
    /// <param name="channel">The channel.</param>
    /// <param name="fromLsn">The first LSN wanted.</param>
    /// <param name="maxBytes">Their size together, unless the first alone is larger.</param>
    /// <param name="ct">Gives up.</param>
    public ValueTask<IReadOnlyList<WalRawBatch>> ReadAsync(string channel, long fromLsn, int maxBytes, CancellationToken ct);
}
