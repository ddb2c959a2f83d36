using System.Buffers;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Time;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Manifests;

/// <summary>Writes the output of one pass of compaction, and lists it in place of the previous one. One caller at a time.</summary>
/// <remarks>
/// <code>
/// stopped, or fenced …          leaves
/// while the blobs are written   the old log, and blobs that no manifest lists: swept at the next term or pass
/// at the listing                the old log or the new one, by one conditional update; both have the last record of every key
/// behind the listing            the new log, the replaced blobs for the sweep, and segments that the next trim deletes
/// </code>
/// A blob's name has the term and the pass, so it has one writer. A reader that misses an old blob reads the manifest again.
/// A pass may reuse segments, but always writes the last one: by that, the listing, the sweep and the caches tell passes apart.
/// </remarks>
public sealed class WalCompaction
{
    /// <summary>A read decodes whole batches.</summary>
    private const int BatchBytes = 64 * 1024;

    /// <summary>Batches that one call carries.</summary>
    private const int BlockBytes = 2 * 1024 * 1024;

    /// <summary>A new leader that is asked for a time in a segment reads it from its start.</summary>
    private const int SegmentBytes = 32 * 1024 * 1024;

    private readonly IWalStorage _storage;
    private readonly WalRetry _retry;
    private readonly WalFence _fence;
    private readonly VersionedManifest _from;
    private readonly long _pass;
    private readonly Action<VersionedManifest> _hold;
    private readonly TimeProvider _time;
    private readonly List<WalSegment> _segments = [];
    private readonly List<string> _unlistedBlobs = [];
    private readonly ArrayBufferWriter<byte> _records = new();
    private ArrayBufferWriter<byte> _block = new();
    private WalBlobAppender? _blob;
    private SegmentPlaces? _places;
    private WalTimes? _times;
    private long _batchLsn;
    private long _lastLsn;
    private long _firstReusedLsn = long.MaxValue;

    internal WalCompaction(
        IWalStorage storage,
        WalRetry retry,
        WalFence fence,
        VersionedManifest from,
        long pass,
        Action<VersionedManifest> hold,
        TimeProvider time) =>
        (_storage, _retry, _fence, _from, _pass, _hold, _time) = (storage, retry, fence, from, pass, hold, time);

    /// <summary>The manifest that the pass starts from, with its compacted segments unfolded.</summary>
    public WalManifest From { get; internal init; } = null!;

    /// <summary>Those segments.</summary>
    public IEnumerable<WalSegment> CompactedSegments => (From.Compacted?.Segments ?? []).Cast<WalSegment>();

    internal PageWriter Pages { private get; init; } = null!;

    /// <summary>The size of the segments that this pass has written and ended.</summary>
    public long WrittenBytes { get; private set; }

    /// <summary>The size of the segment that the next record would join.</summary>
    public long OpenSegmentBytes => (_blob?.Length ?? 0) + _block.WrittenCount + _records.WrittenCount;

    /// <summary>Adds the next record. Its payload is copied.</summary>
    /// <param name="lsn">Its LSN.</param>
    /// <param name="record">The record; a hole for those that were removed.</param>
    /// <param name="maxTimestamp">The highest timestamp of its messages.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async ValueTask AddAsync(long lsn, WalRecord record, long maxTimestamp, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(record);
        var (firstLsn, at) = (lsn - record.Positions + 1, record.TimeTick / TimeTicks.PerMillisecond);
        if (_lastLsn > 0 && firstLsn != _lastLsn + 1)
        {
            throw new ArgumentException($"A record from LSN {firstLsn} cannot follow LSN {_lastLsn}.", nameof(lsn));
        }

        if (_blob is null)
        {
            await BeginSegmentAsync(firstLsn, cancellationToken).ConfigureAwait(false);
        }

        WalBatchCodec.AppendRecord(_records, record);
        _lastLsn = lsn;
        _times = _times is { } times
            ? times with { LastAppendMs = Math.Max(times.LastAppendMs, at), MaxTimestamp = Math.Max(times.MaxTimestamp, maxTimestamp) }
            : new WalTimes(at, at, maxTimestamp);
        if (_records.WrittenCount >= BatchBytes)
        {
            EndBatch();
        }

        if (_block.WrittenCount >= BlockBytes)
        {
            await FlushAsync(isLast: false, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Adds a compacted segment of <see cref="From"/> as it is.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task ReuseAsync(WalSegment segment, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(segment);
        if (_lastLsn > 0 && segment.FirstLsn != _lastLsn + 1)
        {
            throw new ArgumentException($"A segment from LSN {segment.FirstLsn} cannot follow LSN {_lastLsn}.", nameof(segment));
        }

        await EndSegmentAsync(cancellationToken).ConfigureAwait(false);

        // Terms never fall along a log: verification reports that as damage.
        for (var i = _segments.Count - 1; i >= 0 && _segments[i].RecordTerm > segment.RecordTerm; i--)
        {
            _segments[i] = _segments[i] with { InheritedTerm = segment.RecordTerm };
        }

        _segments.Add(segment);
        _lastLsn = segment.LastLsn!.Value;
        _firstReusedLsn = Math.Min(_firstReusedLsn, segment.FirstLsn);
    }

    /// <summary>The next record begins a new segment.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task EndSegmentAsync(CancellationToken cancellationToken)
    {
        if (_blob is not null)
        {
            EndBatch();
            await FlushAsync(isLast: true, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Makes the added records the log's compacted beginning. <c>WalStore.SweepAsync</c> deletes the rest.</summary>
    /// <exception cref="WalFencedException">Another opener has the channel.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer: it is listed or not.</exception>
    public async Task ListAsync(
        IReadOnlyList<TombstoneMark> tombstones, long removedTombstoneLsn, long? unerasedSinceMs, CancellationToken cancellationToken)
    {
        if (_lastLsn < Math.Max(1, Math.Max(From.CompactedLsn, From.FirstLsn - 1)))
        {
            throw new InvalidOperationException(
                $"A compaction pass that ends at LSN {_lastLsn} would leave a gap in channel '{From.Channel}'.");
        }

        await EndSegmentAsync(cancellationToken).ConfigureAwait(false);
        if (_segments[^1] == From.Compacted?.Segments[^1])
        {
            throw new InvalidOperationException($"A compaction pass of channel '{From.Channel}' must write its last segment.");
        }

        // From here on the blobs may be the log, whatever this call is told.
        var compacted = new WalCompacted([.. _segments], tombstones) { UnerasedSinceMs = unerasedSinceMs };
        _unlistedBlobs.Clear();
        var change = await _fence
            .ChangeAsync(_from, List, cancellationToken, next => Pages.FoldAsync(next, SegmentList.Compacted, cancellationToken))
            .ConfigureAwait(false);
        _hold(change.Now);

        // A trim during the pass may have deleted a reused segment.
        WalManifest List(WalManifest there) => there.Compacted?.Segments[^1] switch
        {
            var last when last == compacted.Segments[^1] => there,
            var last when last == From.Compacted?.Segments[^1] && there.FirstLsn <= _lastLsn + 1
                && there.FirstStoredLsn <= _firstReusedLsn =>
                there with { Compacted = compacted, RemovedTombstoneLsn = Math.Max(there.RemovedTombstoneLsn, removedTombstoneLsn) },
            _ => throw new WalFaultedException($"The log of channel '{From.Channel}' changed during a compaction pass."),
        };
    }

    /// <summary>Deletes what a pass has written that will not be listed, so that failing passes do not pile up.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task AbandonAsync(CancellationToken cancellationToken)
    {
        foreach (var blob in _unlistedBlobs)
        {
            await _retry.RunAsync("delete a blob", token => _storage.Segments.DeleteAsync(blob, token), cancellationToken)
                .ConfigureAwait(false);
        }
    }

    private async Task BeginSegmentAsync(long firstLsn, CancellationToken cancellationToken)
    {
        var segment = new WalSegment(From.Term, firstLsn) { Pass = _pass, FormatVersion = WalSegmentHeader.CurrentVersion };
        var blob = segment.BlobName(From.Channel);
        _segments.Add(segment);
        _unlistedBlobs.Add(blob);
        await _retry.RunAsync("create a segment", token => _storage.Segments.CreateAsync(blob, token), cancellationToken)
            .ConfigureAwait(false);
        (_blob, _batchLsn, _times) = (new WalBlobAppender(_storage.Segments, _retry, blob), firstLsn, null);
        _places = new SegmentPlaces(firstLsn);
        var header = new WalSegmentHeader(From.Channel, From.Term, firstLsn, _time.GetUtcNow());
        _block.Write(header.Encode());
    }

    private void EndBatch()
    {
        if (_records.WrittenCount == 0)
        {
            return;
        }

        var size = WalBatchCodec.HeaderSizeBytes + _records.WrittenCount;
        var batch = _block.GetSpan(size)[..size];
        _records.WrittenSpan.CopyTo(batch[WalBatchCodec.HeaderSizeBytes..]);
        WalBatchCodec.WriteHeader(batch, _batchLsn, _lastLsn - _batchLsn + 1);
        _block.Advance(size);
        _records.ResetWrittenCount();
        _batchLsn = _lastLsn + 1;
        _places!.Note(new WalSegmentPlace(_batchLsn, _blob!.Length + _block.WrittenCount));
    }

    private async Task FlushAsync(bool isLast, CancellationToken cancellationToken)
    {
        if (_block.WrittenCount > 0
            && (await _blob!.AppendAsync(_block.WrittenMemory, cancellationToken).ConfigureAwait(false)).Outcome != AppendOutcome.Appended)
        {
            throw new WalFencedException(From.Channel, From.Term, "a later leader has deleted its compacted segment");
        }

        // A call that was given up may still be reading from the old buffer.
        _block = new ArrayBufferWriter<byte>();
        if (isLast || _blob!.Length >= SegmentBytes)
        {
            var places = _places!.Encode(_blob!.Length);
            _segments[^1] = _segments[^1] with { LastLsn = _lastLsn, LengthBytes = _blob.Length, Times = _times, Places = places };
            WrittenBytes += _blob.Length;
            _blob = null;
        }
    }
}
