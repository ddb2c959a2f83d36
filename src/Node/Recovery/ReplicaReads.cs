using Baton.Node.Log.Channels;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Cache;

namespace Baton.Node.Recovery;

/// <summary>Serves a leader's reads from the replica that this node kept while it followed the channel.</summary>
internal sealed partial class ReplicaReads(ReplicaTable replicas, ChannelTable channels, ILogger<ReplicaReads> log) : IReplicaReads
{
    public async ValueTask<IReadOnlyList<WalRawBatch>> ReadAsync(string channel, long fromLsn, int maxBytes, CancellationToken ct)
    {
        try
        {
            return replicas.Store.Find(channel) is { } replica && channels.Find(channel) is { } led
                && fromLsn >= led.Replicas.ErasedBelowLsn && IsPrefix(replica, led)
                    ? await replica.ReadBatchesAsync(fromLsn, maxBytes, ct)
                    : [];
        }
        catch (IOException e)
        {
            // A disk that hangs has been logged once, and fails every read.
            LogFailed(log, e is DiskTimeoutException ? LogLevel.Debug : LogLevel.Warning, e, channel);
            return [];
        }
    }

    // Without a storage call. A replica that missed the last blocks counts if the previous leader has verified it: only a repair changes
    // durable records, and that takes more than one term.
    private bool IsPrefix(ReplicaLog replica, LedChannel led) =>
        replica.Last is var last
        && (led.Replicas.KnownPosition(last.Lsn) is { } known ? known == last : replicas.VerifiedTerm(led.Name) == led.Term - 1);

    [LoggerMessage(Message = "Failed to read the replica of channel {Channel}; reading storage instead")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception exception, string channel);
}
