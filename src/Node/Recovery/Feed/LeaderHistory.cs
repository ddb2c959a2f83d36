using Baton.Core.Recovery;
using Baton.Node.Log;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Recovery.Feed;

/// <summary>A leader's log, as replicas and recovery sessions ask for it. The leader knows what others must read from the blobs.</summary>
internal sealed class LeaderHistory(ChannelLog log, LeaderFeed replicas, WalStore store)
{
    /// <summary>What the log retains, and how far it is durable.</summary>
    public WalHistory Bounds => log.Storage.History;

    /// <summary>What of the log is retained, and its record at <paramref name="lsn"/>.</summary>
    /// <param name="lsn">The record that is asked for; null for none.</param>
    /// <param name="verifySnapshot">Whether the newest snapshot is to be read and checked.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<ChannelHistoryResponse> DescribeAsync(long? lsn, bool verifySnapshot, CancellationToken ct)
    {
        log.ThrowIfEnded();

        // The log may still know the last trimmed record: a replica that ends with it need not be rebuilt.
        var record = lsn is { } wanted && wanted >= log.Storage.History.FirstLsn - 1 && wanted <= log.LastDurableLsn
            ? await FindAsync(wanted, ct)
            : null;
        var verified = verifySnapshot ? await store.FindSnapshotAsync(log.Name, ct) : null;

        // Read last: the log may have been trimmed meanwhile, and the response must be current.
        var history = log.Storage.History;
        return new ChannelHistoryResponse(
            log.Term, history.FirstLsn, history.HeadLsn, history.CommittedLsn, verified ?? history.SnapshotLsn, verified is > 0,
            record is { } r ? new ReplicaPositionResponse(r.Lsn, r.Term, r.Crc) : null);
    }

    private async Task<LogPosition?> FindAsync(long lsn, CancellationToken ct)
    {
        try
        {
            return replicas.KnownPosition(lsn) ?? await store.ReadPositionAsync(log.Name, lsn, ct);
        }
        catch (WalTrimmedException)
        {
            return null;
        }
    }
}
