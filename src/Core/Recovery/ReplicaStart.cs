using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Mirroring;

namespace Baton.Core.Recovery;

/// <summary>Where a replica starts that has room for only the end of a log.</summary>
public static class ReplicaStart
{
    /// <summary>The LSN from which the log has about <paramref name="bytes"/>. It may lie inside a batch.</summary>
    /// <param name="ranges">The log's time index. The records of a range are taken to be of one size.</param>
    /// <param name="end">The log's durable end and its gaps.</param>
    /// <param name="nextLsn">The first LSN that the replica lacks. The result is not below it.</param>
    /// <param name="bytes">The replica's room.</param>
    public static long Find(IReadOnlyList<TimeRange> ranges, LogEnd end, long nextLsn, long bytes)
    {
        ArgumentNullException.ThrowIfNull(ranges);
        ArgumentNullException.ThrowIfNull(end);
        for (var i = ranges.Count - 1; i >= 0 && ranges[i].LastLsn >= nextLsn; i--)
        {
            var range = ranges[i];
            if (range.Bytes > bytes)
            {
                var positions = end.PositionsAfter(range.FirstLsn - 1) - end.PositionsAfter(range.LastLsn);
                var lsn = range.LastLsn + 1 - (long)((Int128)positions * bytes / range.Bytes);
                return Math.Max(nextLsn, Math.Min(lsn, end.Lsn));
            }

            bytes -= range.Bytes;
        }

        return nextLsn;
    }
}
