using System.Runtime.InteropServices;
using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;

namespace Baton.Core.Monitoring.Lag;

/// <summary>The messages of one record that a consumer gets.</summary>
/// <param name="LastLsn">The last of them.</param>
/// <param name="Count">How many they are.</param>
/// <param name="AppendMs">When they were appended, in Unix milliseconds.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct MessageRun(long LastLsn, long Count, long AppendMs);

/// <summary>
/// The last messages of a partition. Subtracting offsets would count markers and aborted records, and a group that has read everything
/// would never reach 0. So lag is counted within the tail, and subtracted only before it, where reading would cost too much.
/// </summary>
/// <param name="FromLsn">The first LSN that it covers.</param>
/// <param name="EndLsn">The LSN after its last.</param>
/// <param name="Runs">Every message between them, in order.</param>
public sealed record LogTail(long FromLsn, long EndLsn, IReadOnlyList<MessageRun> Runs)
{
    /// <summary>Records that are kept, and LSNs before the end within which lag is exact.</summary>
    public const int MaxRuns = 100;

    /// <summary>LSNs of one read in the search for the last message.</summary>
    private const int MaxStep = 65_536;

    /// <summary>A tail of which nothing is read yet.</summary>
    public static LogTail At(long endLsn) => new(endLsn, endLsn, []);

    /// <summary>Where the read of the part before it must start, for positions from <paramref name="lowestLsn"/>; null if none.</summary>
    public long? ReadBackFrom(long lowestLsn, IReadOnlyList<LsnRange> gaps)
    {
        var covered = LogGaps.Between(FromLsn, EndLsn, gaps);
        var from = Math.Max(lowestLsn, FromLsn - (Runs.Count == 0 ? Math.Clamp(covered, MaxRuns, MaxStep) : MaxRuns - covered));
        return from < FromLsn ? from : null;
    }

    /// <summary>With the part that follows it.</summary>
    public LogTail Join(LogTail later)
    {
        ArgumentNullException.ThrowIfNull(later);

        // Both have the record that spans their border.
        MessageRun[] runs = [.. Runs.Concat(later.Runs).Distinct()];
        return runs.Length <= MaxRuns
            ? new(FromLsn, later.EndLsn, runs)
            : new(runs[^(MaxRuns + 1)].LastLsn + 1, later.EndLsn, runs[^MaxRuns..]);
    }

    /// <summary>Extended over the gaps in which it begins. They hold no message.</summary>
    public LogTail Over(IReadOnlyList<LsnRange> gaps) => this with
    {
        FromLsn = gaps.Reverse().Aggregate(FromLsn, (from, gap) => IsIn(gap, from - 1) ? gap.FirstLsn : from),
    };

    /// <summary>The lag of a consumer whose next LSN is <paramref name="lsn"/>, which is not below the log's start.</summary>
    /// <param name="lsn">The position.</param>
    /// <param name="gaps">See <see cref="LogGaps.Of"/>.</param>
    /// <param name="index">The ranges of its time index.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    public ConsumerLag LagAt(long lsn, IReadOnlyList<LsnRange> gaps, IReadOnlyList<TimeRange> index, long nowMs)
    {
        var from = Math.Max(lsn, FromLsn);
        var unread = Runs.Where(r => r.LastLsn >= from).ToList();
        if (unread is not [var first, ..])
        {
            return new ConsumerLag(0, 0);
        }

        var counted = unread.Sum(r => Math.Min(r.Count, r.LastLsn - from + 1));

        // In a log with markers a group that had caught up stands on one, which may be much older than the next message.
        var next = counted < EndLsn - from ? lsn + 1 : lsn;
        next = gaps.Aggregate(next, (at, gap) => IsIn(gap, at) ? gap.LastLsn + 1 : at);
        var appendMs = next < from ? Math.Min(Estimate(next, index) ?? first.AppendMs, first.AppendMs) : first.AppendMs;
        return new ConsumerLag(counted + LogGaps.Between(lsn, from, gaps), Math.Max(0, nowMs - appendMs));
    }

    /// <summary>Moves a position by a number of LSNs outside the gaps; back if that is negative.</summary>
    public static long Move(long lsn, long count, IReadOnlyList<LsnRange> gaps) => count >= 0
        ? gaps.Where(gap => gap.LastLsn >= lsn).Select(gap => gap with { FirstLsn = Math.Max(gap.FirstLsn, lsn) })
            .Aggregate(lsn + count, (to, gap) => gap.FirstLsn < to ? to + LengthOf(gap) : to)
        : gaps.Where(gap => gap.FirstLsn < lsn).Select(gap => gap with { LastLsn = Math.Min(gap.LastLsn, lsn - 1) }).Reverse()
            .Aggregate(lsn + count, (to, gap) => gap.LastLsn >= to ? to - LengthOf(gap) : to);

    private static long LengthOf(LsnRange gap) => gap.LastLsn - gap.FirstLsn + 1;

    private static bool IsIn(LsnRange gap, long lsn) => gap.FirstLsn <= lsn && lsn <= gap.LastLsn;

    private static long? Estimate(long lsn, IReadOnlyList<TimeRange> index)
    {
        var range = index.FirstOrDefault(r => r.LastLsn >= lsn && r.MaxTimestamp != TimeIndex.NoTimestamp);
        var share = (double)Math.Max(0, lsn - range.FirstLsn) / Math.Max(1, range.LastLsn - range.FirstLsn);

        // Of a segment that was never indexed, only the time of its end is known.
        return range.LastAppendMs == 0 ? null
            : range.FirstAppendMs == 0 ? range.LastAppendMs
            : range.FirstAppendMs + (long)(share * (range.LastAppendMs - range.FirstAppendMs));
    }
}
