namespace Baton.Core.Runtime.Time;

/// <summary>
/// The clock of a channel. It follows the wall clock, and never repeats or goes back, whatever the wall clock does. Each offset outside a
/// gap takes a tick, which every released version checks when it opens a log. See "Time" in docs/design/wal.md.
/// </summary>
public static class HybridClock
{
    /// <summary>The next tick after <paramref name="lastTick"/>: the wall clock's, or one more than the last where that is not later.</summary>
    public static long Next(long lastTick, DateTimeOffset now) => Math.Max(lastTick + 1, TimeTicks.FromInstant(now));

    /// <summary>The tick of a batch's last message. A batch that overflows its millisecond uses the ticks since the last record.</summary>
    /// <param name="lastTick">The log's last tick.</param>
    /// <param name="nextTick">The tick that a single message would get.</param>
    /// <param name="count">The batch's messages.</param>
    /// <param name="now">The wall clock.</param>
    public static long LastOfBatch(long lastTick, long nextTick, int count, DateTimeOffset now)
    {
        var nowMs = now.ToUnixTimeMilliseconds();
        if (MsOf(nextTick + count - 1) <= nowMs || MsOf(lastTick) > nowMs)
        {
            return nextTick + count - 1;
        }

        // It leaves a tick unused for IsByClock, and avoids the first tick by which LatestAppendMs knows a batch of 0.8.0.
        var tick = Math.Max(nextTick, lastTick + count + 1);
        return BeginsMillisecond(tick - count + 1) ? tick + 1 : tick;
    }

    internal static long MsOf(long tick) => tick / TimeTicks.PerMillisecond;

    internal static bool BeginsMillisecond(long tick) => tick % TimeTicks.PerMillisecond == 0;
}
