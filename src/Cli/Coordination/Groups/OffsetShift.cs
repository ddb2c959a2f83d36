using System.Globalization;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;

namespace Baton.Cli.Coordination.Groups;

/// <summary><c>--shift-by</c>. The leader counts the messages. Where it cannot, each offset outside the gaps counts as one.</summary>
internal sealed class OffsetShift(ClusterApi cluster)
{
    /// <summary>For each partition. The leader reads about 32 MiB for a request.</summary>
    private const int MaxRequests = 8;

    /// <summary>Beyond any log, and too small to overflow.</summary>
    private const long MaxCount = 1L << 60;

    private readonly CallRetries _retries = new(TimeSpan.FromMinutes(1));

    /// <summary>The shifted offset, with a note if it is an estimate. It lies outside the log if that has too few messages.</summary>
    public async Task<(long Offset, string? Note)> FindAsync(
        SelectedPartition partition, long committed, long count, FoundOffset start, long endLsn, CancellationToken ct)
    {
        var lsn = committed == CommittedOffset.LogStart.Offset ? start.Lsn : committed + 1;
        var remaining = Math.Clamp(count, -MaxCount, MaxCount);
        var gaps = start.Gaps ?? [];
        if (remaining < 0)
        {
            // After a promotion a group may be beyond the end, until the first new message.
            lsn = Math.Min(lsn, endLsn);
        }
        else if (lsn < start.Lsn)
        {
            // Deleted messages count. Otherwise a shift past a bad message that has just expired would skip a good one.
            (lsn, remaining) = (start.Lsn, remaining - LogGaps.Between(lsn, start.Lsn, gaps));
        }

        for (var requests = 0; ; requests++)
        {
            // The messages reach at least this far.
            var estimate = LogTail.Move(lsn, remaining, gaps);
            if (remaining == 0 || estimate < start.Lsn || estimate > endLsn)
            {
                return (Offsets.Of(estimate), null);
            }

            if (requests == MaxRequests || Math.Abs(remaining) > MessagePage.MaxShift)
            {
                return (Offsets.Of(estimate), "counted in offsets: too far to read");
            }

            var query = string.Create(CultureInfo.InvariantCulture, $"offset={Offsets.Of(lsn)}&shift={remaining}&max=0");
            try
            {
                var page = await _retries.RunAsync(end => PartitionPages.ReadAsync(cluster, partition, query, end), ct);
                (lsn, remaining) = (page.NextOffset + 1, page.RemainingShift ?? 0);
            }
            catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.CorruptMessage))
            {
                // Getting past the damage may be the purpose of the shift.
                return (Offsets.Of(estimate), "counted in offsets: the log is damaged");
            }
        }
    }
}
