using Baton.Node.Recovery.Feed;
using Baton.Node.Runtime;
using Baton.Storage.Replicas;

namespace Baton.Node.Recovery;

/// <content>
/// Catching up. A replica that lacks more than its share of the disk skips to the records that fit. It drops its older ones once the first
/// new batch has arrived. A crash then leaves the old range, the new one or an empty replica, as after an eviction.
/// <para>
/// The share is the budget divided by the channels that the node leads or follows, or by an average node's replicas if those are more, and
/// at most <c>Replicas:RetainBytes</c>. So an empty disk is filled at most once, and a short log is replicated whole.
/// </para>
/// </content>
internal sealed partial class Follower
{
    /// <summary>Fetches durable batches through <paramref name="throughLsn"/> or to the end.</summary>
    private async Task FetchAsync(ReplicaLog log, Leader leader, long throughLsn, PullOrder? order, CancellationToken ct)
    {
        var share = loops.Store.Share;
        var (fromLsn, endLsn) = await PlanFetchAsync(log, leader, throughLsn, share.Bytes, ct);
        if (fromLsn > endLsn)
        {
            return;
        }

        // The store also bounds the number of batches, which the leader does not know. A short first read shows their size.
        var first = await FetchOnceAsync(log, leader, fromLsn, Math.Min(endLsn, fromLsn + (share.Batches / 4)), order, ct);
        fromLsn = log.LastLsn + 1;
        if (first.Batches > 0 && endLsn - fromLsn > share.Batches
            && first.Bytes / first.Batches * share.Batches is var roomBytes && roomBytes < share.Bytes)
        {
            (fromLsn, endLsn) = await PlanFetchAsync(log, leader, throughLsn, roomBytes, ct);
        }

        var bytes = 0L;
        var batches = 0L;
        while (fromLsn <= endLsn && await FetchOnceAsync(log, leader, fromLsn, throughLsn, order, ct) is { Batches: > 0 } read)
        {
            bytes += read.Bytes;
            batches += read.Batches;
            endLsn = read.EndLsn;

            // The plan is an estimate, and the log may grow faster than it is read.
            var isSpent = bytes >= 2 * share.Bytes || batches >= 2L * share.Batches;
            fromLsn = isSpent ? Math.Max(log.LastLsn + 1, endLsn) : log.LastLsn + 1;
        }
    }

    /// <summary>The LSNs to fetch. They include the last one if the replica lacks it: a session compares that record.</summary>
    private async Task<(long FromLsn, long EndLsn)> PlanFetchAsync(
        ReplicaLog log, Leader leader, long throughLsn, long roomBytes, CancellationToken ct)
    {
        var nextLsn = log.LastLsn + 1;
        var bounds = await leader.BoundsAsync(ct, nextLsn, roomBytes);
        var endLsn = Math.Min(bounds.LastLsn, throughLsn);
        Watermark.Raise(ref _durableLsn, endLsn);
        var fromLsn = bounds.FitsFromLsn;
        return (fromLsn > bounds.FirstLsn ? Math.Max(nextLsn, Math.Min(fromLsn, endLsn)) : nextLsn, endLsn);
    }

    private async Task<(long Bytes, int Batches, long EndLsn)> FetchOnceAsync(
        ReplicaLog log, Leader leader, long fromLsn, long throughLsn, PullOrder? order, CancellationToken ct)
    {
        var skips = fromLsn > log.LastLsn + 1;
        await leader.Loop.Reads.WaitAsync(ct);
        try
        {
            var read = await leader.QueryAsync(FeedCall.Read, ct, fromLsn, throughLsn);
            if (read.Batches is not [var first, ..])
            {
                return default;
            }

            if (skips && first.FirstLsn > log.LastLsn + 1)
            {
                LogSkips(loops.Log, Channel, log.LastLsn, first.FirstLsn);
                log.Reset(first.FirstLsn);
            }

            Watermark.Raise(ref _durableLsn, read.LastLsn);
            await log.AppendAsync(read.Batches);
            var bytes = read.Batches.Sum(batch => batch.Bytes.Length);
            order?.Took(bytes);
            RaiseKnownTerm(read.Batches[^1].Term);
            Appended(log.LastLsn);
            return (bytes, read.Batches.Count, read.LastLsn);
        }
        finally
        {
            leader.Loop.Reads.Release();
        }
    }

    [LoggerMessage(
        Level = LogLevel.Debug,
        Message = "The replica of channel {Channel} lacks more than its share of the disk, and skips from LSN {LastLsn} to {FirstLsn}")]
    private static partial void LogSkips(ILogger log, string channel, long lastLsn, long firstLsn);
}
