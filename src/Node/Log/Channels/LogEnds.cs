using Baton.Core.Pairs.Cdc;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Restore.Copying;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Log.Channels;

/// <summary>Takes a led log's end from memory, and flushes the log. Any other log is replayed from its snapshot.</summary>
internal sealed class LogEnds(ChannelTable channels, WalStore store, IOptions<ClusterSettings> cluster, ILogger<LogEnds> logger) : ILogEnds
{
    public async Task<(long LastLsn, IReadOnlyList<LsnRange> Voids, long OpenBytes, IReadOnlyList<LsnRange> Gaps)> ReadAsync(
        string channel, CancellationToken ct)
    {
        if (channels.Find(channel)?.Log is not { } log)
        {
            var recovery = new ChannelRecovery(cluster.Value.Id, channel, logger);
            await store.ReplayAsync(channel, recovery.Replay, ct);
            return (recovery.Machine.LastLsn, recovery.Machine.Voids, recovery.PayloadBytes, recovery.Machine.Gaps);
        }

        var (lastLsn, voids, durable) = await log.LockedAsync(() => (log.Machine.LastLsn, log.Voids, log.Tail), ct: ct);
        await log.SettledAsync(durable);
        await log.ConfirmTermAsync(ct);
        if (lastLsn > 0)
        {
            await log.Storage.FlushToSegmentsAsync(ct);
        }

        return (lastLsn, voids, log.Storage.OpenSegment.LengthBytes ?? 0, log.Machine.Gaps);
    }
}
