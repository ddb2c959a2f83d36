using Baton.Storage.Wal;
using Baton.Storage.Wal.Manifests;

namespace Baton.Node.Log.Partitions.Compaction;

/// <summary>
/// Stores what a pass leaves. It skips the records of a reusable segment, and lists that segment again at its end. If the segment loses a
/// record before that, the skipped ones are read again, so no segment is held in memory.
/// </summary>
/// <param name="output">The new compacted log.</param>
/// <param name="reusable">The pass marks a change here before it gives the changed record.</param>
/// <param name="log">The log before the pass.</param>
/// <param name="dirtyBytes">The size of the records that the pass compacts for the first time.</param>
internal sealed class PassWriter(WalCompaction output, ReusableSegments reusable, ReadLog log, long dirtyBytes)
{
    /// <summary>
    /// New records are the likeliest to be replaced. Behind this many old bytes they begin their own segment, or one busy key would have
    /// every pass rewrite those bytes.
    /// </summary>
    private readonly long _separatedBytes = Math.Max(1024 * 1024, 4 * dirtyBytes);

    private long? _skippedFromLsn;

    /// <summary>The next record of the pass.</summary>
    public async ValueTask AddAsync(WalEntry entry, CancellationToken ct)
    {
        // A segment in which the log now starts is not skipped from its first record, and so is written.
        if (reusable.At(entry.Lsn) is { } segment && segment.FirstLsn == (_skippedFromLsn ?? entry.FirstLsn))
        {
            _skippedFromLsn = segment.FirstLsn;
            if (entry.Lsn == segment.LastLsn)
            {
                await output.ReuseAsync(segment, ct);
                _skippedFromLsn = null;
            }

            return;
        }

        if (_skippedFromLsn is { } fromLsn)
        {
            await foreach (var skipped in log(fromLsn, entry.FirstLsn - 1, ct))
            {
                await WriteAsync(skipped, ct);
            }

            _skippedFromLsn = null;
        }

        var firstDirtyLsn = output.From.CompactedLsn + 1;
        if (entry.FirstLsn <= firstDirtyLsn && firstDirtyLsn <= entry.Lsn && output.OpenSegmentBytes >= _separatedBytes)
        {
            await output.EndSegmentAsync(ct);
        }

        await WriteAsync(entry, ct);
    }

    private ValueTask WriteAsync(WalEntry entry, CancellationToken ct) =>
        output.AddAsync(entry.Lsn, entry.Record, MessageTimes.Max(entry.Record), ct);
}
