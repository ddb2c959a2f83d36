using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Cache;

/// <summary>A log as its leader reads it: from memory, then from this node's disk, then from storage.</summary>
/// <remarks>
/// Loads belong to no reader: all that miss the same range wait for one, and it goes on when they give up. Nothing here is stored.
/// <code>
/// after                                  nothing stale is served, because
/// a new term, a repair, a deleted log    the writer has ended, and the next one has its own instance
/// a pass of compaction                   each pass has its own batches, apart from those as they were written
/// retention, erasure                     every read follows the writer's manifest first
/// DeleteRecords, a void tail             no batch changes: the callers hide those records, as they do for storage
/// </code>
/// </remarks>
internal sealed class CachedLog(ILedLog writer, IJournalledReads journalled, BlockCache cache, RangeSource ranges)
{
    /// <summary>A Kafka fetch takes 1 MiB of a partition, and looks at one more batch.</summary>
    private const int MaxExpectedBytes = 1536 * 1024;

    private const int MinAheadBytes = 1024 * 1024;
    private const int MaxLoadsAhead = 3;
    private const int MaxLoads = 16;

    private readonly Lock _gate = new();
    private readonly List<Pending> _loads = [];
    private readonly long _openedLsn = writer.LastDurableLsn;
    private WalManifest _manifest = writer.Manifest;
    private CachedBatches _compacted = new(cache);
    private bool _isClosed;

    // The last segment that was found in a page, so that reading through it needs the page once.
    private PagedSegment? _paged;

    public string Channel => writer.Channel;

    public ILedLog Writer => writer;

    public IJournalledReads Journalled => journalled;

    /// <summary>The batches as they were written.</summary>
    public CachedBatches Batches { get; } = new(cache);

    /// <summary>The log's own segments reach at least this far.</summary>
    public long StoredLsn => Journalled.FlushedLsn;

    /// <summary>What the last read that missed took in all. The next one probably takes as much.</summary>
    public long LastReadBytes { get; set; }

    /// <summary>The batch that holds <paramref name="lsn"/>, if it is in memory.</summary>
    public WalRawBatch? Find(long lsn, bool compacted)
    {
        // In this order, since a flush moves batches from the one to the other.
        if (Journalled.Find(lsn) is { } unflushed)
        {
            return unflushed;
        }

        lock (_gate)
        {
            var (batch, origin) = BatchesAt(lsn, compacted).Find(lsn);
            ReadAhead(origin, compacted);
            return batch;
        }
    }

    /// <summary>Batches, of which one holds <paramref name="lsn"/>. None if only a read without the cache can tell what is there.</summary>
    /// <param name="lsn">A durable LSN.</param>
    /// <param name="throughLsn">Where the caller stops at the latest.</param>
    /// <param name="compacted">Compacted LSNs come from the compacted segments.</param>
    /// <param name="readBytes">What the caller has read so far.</param>
    /// <param name="ct">Ends the wait, not the load.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<IReadOnlyList<WalRawBatch>> LoadAsync(long lsn, long throughLsn, bool compacted, long readBytes, CancellationToken ct)
    {
        for (var hasWaited = false; ; hasWaited = true)
        {
            Pending? pending;
            Task room;
            var paged = await FindPagedAsync(lsn, compacted, ct).ConfigureAwait(false);
            lock (_gate)
            {
                var batches = BatchesAt(lsn, compacted);
                if (batches.Find(lsn).Batch is { } cached)
                {
                    return [cached];
                }

                if (lsn < (compacted ? _manifest.FirstStoredLsn : _manifest.FirstLsn))
                {
                    return [];
                }

                _paged = paged ?? _paged;
                var segment = SegmentAt(lsn, batches);
                if (segment is WalPage)
                {
                    return [];
                }

                // A load of unknown end is waited for once only, or a reader could wait behind another through a whole segment.
                pending = _loads.Find(p => p.Target == batches && p.Load.FirstLsn <= lsn
                    && (p.Load.FirstLsn == lsn || (p.Load.NextLsn is { } next ? lsn < next : !hasWaited && p.Load.Segment == segment)));
                pending ??= BeginOnDemand(batches, lsn, throughLsn, readBytes);
                room = pending is null && _loads.Count >= MaxLoads ? Task.WhenAny(_loads.Select(p => p.Result)) : Task.CompletedTask;
            }

            await room.WaitAsync(ct).ConfigureAwait(false);
            var loaded = pending is null ? [] : await pending.Result.WaitAsync(ct).ConfigureAwait(false);
            if (loaded.Any(b => b.Holds(lsn)))
            {
                ReadAhead(pending!.Load, compacted);
                return loaded;
            }

            if (pending?.Load.FirstLsn == lsn)
            {
                return [];
            }
        }
    }

    /// <summary>Drops what the writer's manifest no longer lists.</summary>
    public void FollowManifest()
    {
        lock (_gate)
        {
            var now = writer.Manifest;
            if (ReferenceEquals(now, _manifest))
            {
                return;
            }

            if (now.Compacted?.Segments[^1] != _manifest.Compacted?.Segments[^1])
            {
                _compacted.DropBelow(long.MaxValue);
                _compacted = new CachedBatches(cache);
            }

            _manifest = now;
            _compacted.DropBelow(_isClosed ? long.MaxValue : now.FirstStoredLsn);
            Batches.DropBelow(now.FirstLsn);
        }
    }

    /// <summary>Frees its memory, and keeps nothing from now on.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _compacted.DropBelow(long.MaxValue);
            Batches.DropBelow(long.MaxValue);
        }
    }

    private CachedBatches BatchesAt(long lsn, bool compacted)
    {
        FollowManifest();
        return compacted && lsn <= _manifest.CompactedLsn ? _compacted : Batches;
    }

    /// <summary>A page if the segment is not known yet; null if the LSN is not flushed.</summary>
    private WalExtent? SegmentAt(long lsn, CachedBatches batches)
    {
        if (lsn > StoredLsn && !Journalled.HasLeftJournal(lsn))
        {
            return null;
        }

        return _paged is { Segment: var paged } && _paged.Target == batches && Holds(paged)
            ? paged
            : ListOf(batches).Of(_manifest).LastOrDefault(Holds);

        bool Holds(WalExtent segment) => segment.FirstLsn <= lsn && !(segment.LastLsn < lsn);
    }

    private SegmentList ListOf(CachedBatches batches) => batches == Batches ? SegmentList.Written : SegmentList.Compacted;

    private async ValueTask<PagedSegment?> FindPagedAsync(long lsn, bool compacted, CancellationToken ct)
    {
        CachedBatches batches;
        WalManifest manifest;
        lock (_gate)
        {
            batches = BatchesAt(lsn, compacted);
            manifest = _manifest;
            if (SegmentAt(lsn, batches) is not WalPage)
            {
                return _paged;
            }
        }

        return await ranges.Pages.FindAsync(manifest, ListOf(batches), lsn, ct).ConfigureAwait(false) is { } segment
            ? new PagedSegment(segment, batches)
            : null;
    }

    // It loads what this read will take, and more only while there is room to keep that until the next read.
    private Pending? BeginOnDemand(CachedBatches batches, long lsn, long throughLsn, long readBytes)
    {
        var runBytes = batches.Find(lsn - 1).Origin?.RunBytes ?? 0;
        var expected = readBytes < LastReadBytes ? LastReadBytes - readBytes : 3 * (readBytes - LastReadBytes);
        var bytes = Math.Max(Math.Min(expected, MaxExpectedBytes), Math.Min(runBytes, cache.ShareOf(Channel)));
        return Begin(batches, lsn, throughLsn, bytes + WalRangeReader.FirstRangeBytes, runBytes, isContinued: readBytes > 0);
    }

    // A reader may stop anywhere, so it gets no more ahead than half of what was read in sequence.
    private void ReadAhead(RangeLoad? reached, bool compacted)
    {
        lock (_gate)
        {
            if (reached is not { IsReached: false })
            {
                return;
            }

            var room = Math.Min(reached.RunBytes / 2, cache.ShareOf(Channel));
            var (load, bytes) = ((RangeLoad?)reached, Math.Min(room, ranges.MaxBytes));
            var left = room < MinAheadBytes || _isClosed ? 0 : Math.Min(MaxLoadsAhead, room / bytes);
            while (left-- > 0 && load?.NextLsn is { } lsn && lsn <= StoredLsn)
            {
                load = load.Next ??= _loads.Find(p => p.Load.FirstLsn == lsn)?.Load
                    ?? Begin(BatchesAt(lsn, compacted), lsn, StoredLsn, bytes, load.RunBytes, isContinued: true)?.Load;
            }

            (reached.IsReached, reached.Next) = (true, null);
        }
    }

    /// <summary>Null if the LSN is cached or needs a page, or too many loads are in flight.</summary>
    private Pending? Begin(CachedBatches batches, long lsn, long throughLsn, long bytes, long runBytes, bool isContinued)
    {
        (throughLsn, bytes) = (Math.Min(throughLsn, batches.MissingThrough(lsn)), Math.Min(bytes, ranges.MaxBytes));
        var extent = SegmentAt(lsn, batches);
        if (throughLsn < lsn || _loads.Count >= MaxLoads || extent is WalPage)
        {
            return null;
        }

        // A replica has no compacted records, stopped when this node began to lead, and may have records that a repair gave up.
        var asksReplica = batches == Batches && lsn <= _openedLsn && _manifest.RepairGaps is null;
        var load = new RangeLoad(ranges, Channel, (WalSegment?)extent, lsn, throughLsn, (int)bytes) { RunBytes = runBytes + bytes };
        _loads.Add(new Pending(load, batches, RunAsync(load, batches, asksReplica, isContinued)));
        return _loads[^1];
    }

    private async Task<IReadOnlyList<WalRawBatch>> RunAsync(RangeLoad load, CachedBatches target, bool asksReplica, bool isContinued)
    {
        // Leaves the caller's lock.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        IReadOnlyList<WalRawBatch> loaded = [];
        try
        {
            if (asksReplica && cache.Replicas?.Value is { } replicas)
            {
                var found = await replicas.ReadAsync(Channel, load.FirstLsn, load.Bytes, CancellationToken.None).ConfigureAwait(false);
                loaded = [.. found.TakeWhile(b => b.LastLsn <= _openedLsn)];
            }

            var read = loaded.Count > 0 ? null
                : load.Segment is null ? Journalled.ReadAsync(load.FirstLsn, load.ThroughLsn, load.Bytes, isContinued)
                : load.ReadAsync();
            loaded = read is null ? loaded : await read.ConfigureAwait(false);
            return loaded;
        }
        finally
        {
            lock (_gate)
            {
                load.NextLsn = loaded is [.., var last] ? last.LastLsn + 1 : null;
                load.RunBytes += loaded.Sum(b => (long)b.Bytes.Length) - load.Bytes;
                target.Add(loaded, isWritten: false, load);
                _loads.RemoveAll(p => p.Load == load);
            }
        }
    }

    private sealed record PagedSegment(WalSegment Segment, CachedBatches Target);

    private sealed record Pending(RangeLoad Load, CachedBatches Target, Task<IReadOnlyList<WalRawBatch>> Result);
}
