using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Log;
using Baton.Storage.Wal.Removals;

namespace Baton.Node.Restore.Copying;

/// <summary>
/// Decides whether a log's time ticks tell where it ended at a time. They do not while they were ahead of the clock, as after a large
/// restore or import by 0.8.0: a record that is dated after that time may then have been acknowledged before it.
/// </summary>
/// <param name="past">The log.</param>
/// <param name="log">Its records that are not void.</param>
/// <param name="lastLsn">Its end now.</param>
/// <param name="findByTickAsync">Finds the last record that is dated at or before a Unix time in milliseconds.</param>
internal sealed class AppendTimes(PastLog past, ReadLog log, long lastLsn, Func<long, Task<long>> findByTickAsync)
{
    /// <summary>The last record that was appended by <paramref name="at"/>.</summary>
    /// <exception cref="ApiException">Conflict: the ticks do not tell. It names a later time for which they do.</exception>
    public async Task<long> EndAtAsync(DateTimeOffset at, CancellationToken ct) =>
        await TryFindEndAsync(at.ToUnixTimeMilliseconds(), ct) ?? throw new ApiException(
            ApiErrorCode.Conflict,
            $"channel {past.Manifest.Channel} cannot be restored to that time: its append times were ahead of the clock, as after a large "
            + "restore or import by Baton 0.8.0 or older, so later messages cannot be told from earlier ones. "
            + $"The next possible time is {InWords.Time(await FindNextAsync(at, ct))}.");

    private async Task<long?> TryFindEndAsync(long atMs, CancellationToken ct)
    {
        var endLsn = await findByTickAsync(atMs);
        if (endLsn == lastLsn)
        {
            return endLsn;
        }

        long? previousTick = null;
        var followsGap = false;
        await foreach (var (lsn, _, record) in log(Math.Max(endLsn, past.Start.Lsn), lastLsn, ct))
        {
            if (lsn > endLsn && record.Type != WalRecordType.Gap)
            {
                if (RecordTimes.LatestAppendMs(record) > atMs)
                {
                    // A repair's gap takes the tick just before the next record, which says nothing about that record's clock.
                    var isByClock = RecordTimes.IsByClock(record, previousTick) || (followsGap && RecordTimes.IsByClock(record, null));
                    return isByClock ? endLsn : null;
                }

                endLsn = lsn;
            }

            previousTick = record.TimeTick;
            followsGap = record.Type == WalRecordType.Gap;
        }

        return endLsn;
    }

    /// <summary>Doubles the distance until a second is possible, and then bisects. Any time after the log's last tick is.</summary>
    private async Task<DateTimeOffset> FindNextAsync(DateTimeOffset refusedAt, CancellationToken ct)
    {
        var (refused, step) = (refusedAt.ToUnixTimeSeconds(), 1L);
        while (!await IsPossibleAsync(refused + step))
        {
            (refused, step) = (refused + step, step * 2);
        }

        while ((step /= 2) > 0)
        {
            refused += await IsPossibleAsync(refused + step) ? 0 : step;
        }

        return DateTimeOffset.FromUnixTimeSeconds(refused + 1);

        async Task<bool> IsPossibleAsync(long seconds) => await TryFindEndAsync(seconds * 1_000, ct) is not null;
    }
}
