using Baton.Core.Log.Wal;
using Baton.Storage.Disks;
using Baton.Storage.Wal;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Replicas;

/// <content>Appending blocks, and fsync.</content>
public sealed partial class ReplicaStore
{
    /// <summary>Bounds the entries that the open file keeps in memory.</summary>
    private const int MaxSummaryBytes = 4 * 1024 * 1024;

    private readonly HashSet<int> _unflushed = [];
    private BlockFile? _open;
    private int _lastFile;
    private bool _isFlushScheduled;
    private long _fsyncs;

    /// <summary>Blocks written by this process.</summary>
    public long Writes { get; private set; }

    /// <summary>Fsyncs by this process.</summary>
    public long Fsyncs => Volatile.Read(ref _fsyncs);

    // An eviction takes an eighth of the store at most, and offsets have 31 bits.
    private long FileBytes => Math.Min(options.SegmentBytes, Math.Min(BudgetBytes / 8, 1024 * 1024 * 1024));

    /// <summary>Appends batches as one block, or as several if they exceed a file. Records that a replica has are skipped.</summary>
    /// <returns>The replicas that have rejected a batch, and why. That does not affect the others.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public async Task<IReadOnlyDictionary<ReplicaLog, IOException>> AppendAsync(IReadOnlyList<(ReplicaLog Log, WalRawBatch Batch)> batches)
    {
        var rejections = new Dictionary<ReplicaLog, IOException>();
        await (batches.Count == 0 ? Task.CompletedTask : WriteAsync(() => Append(batches, rejections))).ConfigureAwait(false);
        return rejections;
    }

    /// <summary>Records now what the replicas have dropped. Otherwise the next block does, or <see cref="MaintainAsync"/>.</summary>
    public Task SaveAsync() => WriteAsync(WriteChanges);

    private Task<bool> WriteAsync(Action change) => _calls.RunAsync(() =>
    {
        lock (_writing)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            change();
            return options.Fsync == ReplicaFsync.Always && Flush();
        }
    });

    private void Append(IReadOnlyList<(ReplicaLog Log, WalRawBatch Batch)> batches, Dictionary<ReplicaLog, IOException> rejections)
    {
        var (block, blockBytes) = (new List<NewBatch>(), 0L);
        var ends = new Dictionary<ReplicaLog, (long Lsn, long Term)>();
        foreach (var (log, batch) in batches)
        {
            var (lsn, term) = ends.TryGetValue(log, out var end) ? end : (log.LastLsn, log.Last.Term);
            if (batch.LastLsn <= lsn)
            {
                continue;
            }

            var extent = ExtentOf(batch.Bytes.Span) ?? default;
            if (ProblemOf(batch, extent, lsn, term) is { } problem)
            {
                rejections.TryAdd(log, new($"The replica of channel '{log.Channel}' rejected a batch at LSN {batch.FirstLsn}: {problem}."));
                continue;
            }

            var bytes = batch.FirstLsn > lsn ? batch.Bytes : WalBatchExtent.Cut(batch.Bytes.Span, lsn + 1, batch.LastLsn);
            if ((blockBytes += bytes.Length) > FileBytes && block.Count > 0)
            {
                WriteBlock(block);
                (block, blockBytes) = ([], bytes.Length);
            }

            var stored = new StoredBatch(batch.LastLsn, batch.Term, extent.LastRecordCrc, Length: bytes.Length);
            block.Add(new NewBatch(log, new BlockEntry(log.Channel, lsn + 1, stored), bytes));
            ends[log] = (batch.LastLsn, batch.Term);
        }

        if (block.Count > 0)
        {
            WriteBlock(block);
        }
    }

    private string? ProblemOf(WalRawBatch batch, WalBatchExtent extent, long lastLsn, long lastTerm) =>
        (extent.FirstLsn, extent.LastLsn) != (batch.FirstLsn, batch.LastLsn) ? "it is corrupt"
        : batch.FirstLsn != lastLsn + 1 && WalBatchExtent.LastWhole(batch.Bytes.Span, lastLsn) != lastLsn ? $"LSN {lastLsn + 1} is next"
        : batch.Term < lastTerm ? $"its term {batch.Term} is below {lastTerm}"
        : batch.Bytes.Length > BudgetBytes / 2 ? NoRoomFor(batch.Bytes.Length)
        : null;

    private void WriteChanges()
    {
        if (_changed.Count > 0)
        {
            WriteBlock([]);
        }
    }

    private void WriteBlock(List<NewBatch> batches)
    {
        var bytes = batches.Sum(b => b.Bytes.Length);
        if (_open is { } full && ((full.Batches > 0 && full.Length + bytes > FileBytes) || full.SummaryBytes > MaxSummaryBytes))
        {
            Seal();
        }

        // Without an open file the next block has all ranges, so a failure below loses none.
        (var file, _open) = (_open, null);
        List<BlockEntry> entries = [.. TakeRanges(ofAll: file is null), .. batches.Select(b => b.Entry)];
        bytes += 2 * BlockFile.OverheadOf(entries);
        file ??= BeginFile();
        try
        {
            file.Append(MakeRoom(bytes, file) ? entries : throw new IOException(NoRoomFor(bytes)), batches.Select(b => b.Bytes));
        }
        catch
        {
            lock (Index)
            {
                file.Discard(file.Length, bytes);
            }

            throw;
        }

        (_open, Writes) = (file, Writes + 1);
        lock (Index)
        {
            foreach (var (batch, entry) in batches.Zip(entries.TakeLast(batches.Count)))
            {
                AddToIndex(batch.Log, entry);
            }
        }

        ScheduleFlush(file);
    }

    private List<BlockEntry> TakeRanges(bool ofAll)
    {
        lock (Index)
        {
            var ranges = (ofAll ? _changed.Union(_logs.Keys, StringComparer.Ordinal) : _changed)
                .Select(channel => _logs.TryGetValue(channel, out var log)
                    ? new BlockEntry(channel, log.FirstLsn, new StoredBatch(log.LastLsn, log.Last.Term, log.Last.Crc))
                    : new BlockEntry(channel, 0, default))
                .ToList();
            _changed.Clear();
            return ranges;
        }
    }

    private BlockFile BeginFile()
    {
        disk.Acquire();
        lock (Index)
        {
            var file = new BlockFile(disk, ++_lastFile);
            return _files[file.Number] = file;
        }
    }

    private void Seal()
    {
        if (_open is { } file)
        {
            _open = null;
            file.Seal();
            ScheduleFlush(file);
        }
    }

    private void ScheduleFlush(BlockFile file)
    {
        lock (Index)
        {
            if (options.Fsync != ReplicaFsync.Never && _unflushed.Add(file.Number)
                && options.Fsync == ReplicaFsync.Interval && !_isFlushScheduled)
            {
                _isFlushScheduled = true;
                _ = FlushLaterAsync();
            }
        }
    }

    // One at a time, beside appends, and only while something is written. Never fails.
    private async Task FlushLaterAsync()
    {
        for (var hasMore = true; hasMore;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(options.FsyncIntervalMs), time).ConfigureAwait(false);
            try
            {
                await _calls.RunAsync(Flush).ConfigureAwait(false);
            }
            catch (DiskTimeoutException)
            {
                // Files that it has not reached stay unflushed, for the next round.
            }
            catch (IOException failure)
            {
                logger.LogError(failure, "Failed to fsync the replicas; what is lost is fetched again when it is found");
            }

            lock (Index)
            {
                hasMore = _isFlushScheduled = _unflushed.Count > 0 && !_isDisposed;
            }
        }
    }

    /// <returns>Whether anything was unflushed.</returns>
    private bool Flush()
    {
        int[] files;
        lock (Index)
        {
            files = [.. _unflushed];
            _unflushed.Clear();
        }

        Array.ForEach(files, disk.Flush);
        Interlocked.Add(ref _fsyncs, files.Length);
        return files.Length > 0;
    }

    private sealed record NewBatch(ReplicaLog Log, BlockEntry Entry, ReadOnlyMemory<byte> Bytes);
}
