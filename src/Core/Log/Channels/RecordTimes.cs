using Baton.Core.Log.Wal;
using static Baton.Core.Runtime.Time.HybridClock;

namespace Baton.Core.Log.Channels;

/// <summary>How records' time ticks relate to the wall clock. See "Time" in docs/design/wal.md.</summary>
public static class RecordTimes
{
    /// <summary>
    /// How long a write must wait, so that its offsets do not take the log ahead of the clock. If the log is ahead already, the write
    /// waits only for its own ticks: the lead then does not grow, and no clock can stall a partition.
    /// </summary>
    public static TimeSpan WaitFor(long lastTick, IReadOnlyList<WalRecord> records, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(records);
        var waitMs = records is [.., var last] ? MsOf(last.TimeTick) - Math.Max(MsOf(lastTick), now.ToUnixTimeMilliseconds()) : 0;

        // While a transaction is open, the TickClock may have jumped ahead of both.
        return TimeSpan.FromMilliseconds(waitMs <= 0 ? 0 : Math.Min(waitMs, MsOf(records.Sum(record => record.Positions)) + 2));
    }

    /// <summary>The record was appended by this Unix time. Up to 0.8.0, the clock's tick went to a batch's first message.</summary>
    public static long LatestAppendMs(WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        var firstTick = record.TimeTick - record.Positions + 1;
        return MsOf(record.Type == WalRecordType.KafkaBatch && BeginsMillisecond(firstTick) ? firstTick : record.TimeTick);
    }

    /// <summary>Whether a record got its tick from the wall clock. If it only counts on, it may have been appended much earlier.</summary>
    /// <param name="record">Any record but a gap.</param>
    /// <param name="previousTick">The tick of the record before it; null if there is none, or it is deleted.</param>
    public static bool IsByClock(WalRecord record, long? previousTick)
    {
        ArgumentNullException.ThrowIfNull(record);
        var (tick, firstTick) = (record.TimeTick, record.TimeTick - record.Positions + 1);
        return previousTick is { } previous
            ? firstTick > previous + 1
            : BeginsMillisecond(firstTick) || BeginsMillisecond(tick) || (BeginsMillisecond(firstTick - 1) && BeginsMillisecond(tick - 1));
    }
}
