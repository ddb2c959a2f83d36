using System.Runtime.CompilerServices;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Reads;

namespace Baton.Storage.Wal.Removals;

/// <summary>
/// A log without the removals since a time: a result of compaction from before that time, and all later records as they were written.
/// It holds no blob. A read fails if cleanup has moved on, and the caller then opens it again.
/// </summary>
public sealed class PastLog
{
    private readonly WalLogReader _reader;
    private readonly IReadOnlyList<KeptSegment> _compacted;
    private readonly KeptSegment[] _written;

    internal PastLog(WalLogReader reader, WalManifest manifest, KeptSegment[] compacted, WalRemovals removals, long atMs)
    {
        var generation = removals.Generations.FirstOrDefault(g => g.Until.AtMs >= atMs);
        _reader = reader;
        _compacted = generation?.Segments ?? compacted;
        Manifest = manifest;
        Earliest = DateTimeOffset.FromUnixTimeMilliseconds(removals.SinceMs);
        Start = removals.Starts.FirstOrDefault(s => s.Until.AtMs >= atMs)?.Start ?? manifest.Start;
        CompactedLsn = generation?.LastLsn ?? manifest.CompactedLsn;
        _written = [.. removals.Segments.Where(s => s.LastLsn > CompactedLsn && s.LastLsn < manifest.FirstLsn)];
    }

    /// <summary>The current manifest.</summary>
    public WalManifest Manifest { get; }

    /// <summary>For an earlier time, this log lacks records.</summary>
    public DateTimeOffset Earliest { get; }

    /// <summary>Its start at that time.</summary>
    public LogStart Start { get; }

    /// <summary>Its last compacted LSN. All records through it were appended before that time.</summary>
    public long CompactedLsn { get; }

    /// <summary>Where the segments without a seek index begin. A read elsewhere in one of them scans it from there.</summary>
    public IEnumerable<long> UnindexedLsns => _written.Select(s => s.FirstLsn);

    /// <summary>False if cleanup has moved or replaced segments between the two.</summary>
    public bool HasSameSegments(PastLog later) =>
        Manifest.FirstLsn == later.Manifest.FirstLsn && _compacted.SequenceEqual(later._compacted);

    /// <summary>The size of the sealed segments from its start through an LSN, for progress reports.</summary>
    public long EstimateBytes(long throughLsn)
    {
        var fromLsn = Math.Max(Start.Lsn, CompactedLsn + 1);
        var listed = Manifest.Segments.Sum(s => s.EstimateBytesBelow(throughLsn + 1) - s.EstimateBytesBelow(fromLsn));
        var kept = _compacted.Concat(_written).Where(s => s.LastLsn >= Start.Lsn && s.FirstLsn <= throughLsn);
        return Math.Max(0, listed) + kept.Sum(s => s.Bytes);
    }

    /// <summary>The records that hold any LSN of a durable range.</summary>
    /// <exception cref="WalTrimmedException">The next one is not listed.</exception>
    /// <exception cref="WalDamagedException">The next one cannot be read.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async IAsyncEnumerable<WalEntry> ReadAsync(long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        while (fromLsn <= throughLsn)
        {
            var firstLsn = fromLsn;
            await foreach (var batch in BatchesAsync(firstLsn, throughLsn, ct).ConfigureAwait(false))
            {
                foreach (var (lsn, record) in WalBatchCodec.RecordsFrom(batch.Bytes, fromLsn))
                {
                    yield return new WalEntry(lsn, batch.Term, record);
                    fromLsn = lsn + 1;
                    if (fromLsn > throughLsn)
                    {
                        yield break;
                    }
                }
            }

            if (fromLsn == firstLsn)
            {
                throw new WalTrimmedException(Manifest.Channel, fromLsn, throughLsn + 1);
            }
        }
    }

    private IAsyncEnumerable<WalRawBatch> BatchesAsync(long fromLsn, long throughLsn, CancellationToken ct)
    {
        if (fromLsn > CompactedLsn && fromLsn >= Manifest.FirstLsn)
        {
            return _reader.BatchesAsync(WalReadKind.Records, Manifest.Channel, fromLsn, throughLsn, ct);
        }

        var segment = (fromLsn <= CompactedLsn ? _compacted : _written).LastOrDefault(s => s.FirstLsn <= fromLsn);
        return segment.LastLsn >= fromLsn
            ? _reader.SegmentAsync(WalReadKind.Records, Manifest.Channel, segment.ToSegment(), fromLsn, ct)
            : throw new WalTrimmedException(Manifest.Channel, fromLsn, Manifest.FirstLsn);
    }
}
