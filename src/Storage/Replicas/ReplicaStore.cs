using Baton.Core.Log.Wal;
using Baton.Storage.Disks;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Unflushed;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Replicas;

/// <summary>
/// All replicas of a node, in shared files. A block has batches of any channels and takes one write. The store is disposable: whatever it
/// loses is fetched again, and what it loads is compared with the leader's log before it is used.
/// </summary>
/// <remarks>
/// <code>
/// a crash            leaves                              and loading
/// in a write         a torn block                        ends that file before it; a torn batch is found when it is read
/// before an fsync    files that lack their ends          keeps each replica's newest range without a gap
/// after a drop       a range that no block has recorded  has the records again, unerased unless Replicas:Fsync is Never
/// in an erasure      garbage                             finds it again
/// after an eviction  replicas without a batch            has their positions, since each file begins with the ranges of all
/// </code>
/// Files change under <c>_writing</c>, on the disk's threads. The index changes under <see cref="Index"/>, which no disk call holds.
/// </remarks>
public sealed partial class ReplicaStore(IReplicaDisk disk, ReplicaLogOptions options, TimeProvider time, ILogger logger) : IDisposable
{
    private readonly DiskCalls _calls = new(disk, time, logger);
    private readonly Lock _writing = new();

    // Fewer than the disk's threads, so that readers do not delay appends.
    private readonly SemaphoreSlim _reads = new(2);
    private readonly Dictionary<string, ReplicaLog> _logs = new(StringComparer.Ordinal);
    private readonly SortedList<int, BlockFile> _files = [];

    // Channels whose range the next block must record.
    private readonly HashSet<string> _changed = new(StringComparer.Ordinal);
    private bool _hasUnflushedDrops;
    private Task? _opening;
    private volatile bool _isDisposed;

    /// <summary>The other user of the disk. It may take half of the budget, and the store maintains and disposes of it.</summary>
    public SpillFiles? Spill { get; init; }

    /// <summary>All replicas; none until the store is open.</summary>
    public IReadOnlyList<ReplicaLog> Logs
    {
        get
        {
            lock (Index)
            {
                return IsOpen ? [.. _logs.Values] : [];
            }
        }
    }

    /// <summary>No call of the disk is overdue.</summary>
    public bool IsResponding => _calls.IsResponding;

    internal Lock Index { get; } = new();

    private bool IsOpen => _opening is { IsCompletedSuccessfully: true };

    /// <summary>Takes the folder and loads the index, once. After a failure the next call tries again.</summary>
    /// <remarks>It also fails while a write hangs. That may still add to a replica, so nobody should compare or reset one.</remarks>
    /// <exception cref="IOException">The disk failed, or another process has the folder.</exception>
    public Task OpenAsync()
    {
        if (_calls.IsHung)
        {
            return Task.FromException(new DiskTimeoutException());
        }

        lock (Index)
        {
            return _opening = _opening is null or { IsFaulted: true } ? WriteAsync(Load) : _opening;
        }
    }

    /// <summary>Opens the store if an earlier process may have left replicas. Returns whether it is open.</summary>
    /// <exception cref="IOException">The disk failed, or another process has the folder.</exception>
    public async Task<bool> OpenIfExistsAsync()
    {
        if (!IsOpen && !await _calls.RunAsync(() => disk.Exists).ConfigureAwait(false))
        {
            return false;
        }

        await OpenAsync().ConfigureAwait(false);
        return true;
    }

    /// <summary>A channel's replica, which is empty if it is new. The store must be open.</summary>
    public ReplicaLog Log(string channel)
    {
        lock (Index)
        {
            return _logs.GetValueOrDefault(channel) ?? (_logs[channel] = new ReplicaLog(this, channel));
        }
    }

    /// <summary>A channel's replica, if the store is open and has one.</summary>
    public ReplicaLog? Find(string channel)
    {
        lock (Index)
        {
            return IsOpen ? _logs.GetValueOrDefault(channel) : null;
        }
    }

    /// <summary>Drops a replica to which nobody appends any more.</summary>
    public void Delete(string channel)
    {
        lock (Index)
        {
            if (_logs.Remove(channel, out var log))
            {
                log.Reset(1);
                _changed.Add(channel);
            }
        }
    }

    /// <summary>Seals the open file, and releases the folder, unless the disk does not respond. Never fails.</summary>
    public async Task CloseAsync()
    {
        _isDisposed = true;
        try
        {
            await _calls.RunAsync(Close).ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            LogNotClosed(failure);
        }
    }

    /// <summary>As <see cref="CloseAsync"/>, if that was not called. It waits for the disk without a timeout.</summary>
    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            Close();
        }
    }

    /// <summary>With the index lock held: a replica's range has changed, and it no longer holds these batches.</summary>
    internal void Dropped(ReplicaLog log, IEnumerable<StoredBatch> batches)
    {
        _changed.Add(log.Channel);
        _hasUnflushedDrops = true;
        foreach (var batch in batches)
        {
            if (_files.TryGetValue(batch.File, out var file))
            {
                file.LiveBatches--;
                file.Discard(batch.Offset, batch.Length);
            }
        }
    }

    /// <summary>Reads batches up to the first that is not as it was written. If the log still holds that one, it has lost it.</summary>
    internal async Task<IReadOnlyList<WalRawBatch>> ReadAsync(ReplicaLog log, List<StoredBatch> wanted, CancellationToken ct)
    {
        if (wanted.Count == 0)
        {
            return [];
        }

        await _reads.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            var read = await _calls.ReadAsync(() => Read(wanted)).ConfigureAwait(false);
            if (read.Count < wanted.Count && log.Lose(wanted[read.Count].Equals))
            {
                logger.LogError("The replica of {Channel} is corrupt after LSN {Lsn}; fetching the rest again", log.Channel, log.LastLsn);
                _corruptFile = wanted[read.Count].File;
            }

            return read;
        }
        finally
        {
            _reads.Release();
        }
    }

    private static WalBatchExtent? ExtentOf(ReadOnlySpan<byte> batch)
    {
        try
        {
            return WalBatchExtent.Of(batch);
        }
        catch (WalFormatException)
        {
            return null;
        }
    }

    private bool Close()
    {
        lock (_writing)
        {
            try
            {
                if (IsOpen)
                {
                    WriteChanges();
                    Seal();
                    Flush();
                }
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                LogNotClosed(failure);
            }

            _opening = null;
            disk.Dispose();
            Spill?.Dispose();
            return true;
        }
    }

    private void LogNotClosed(Exception failure) =>
        logger.LogWarning(failure, "Failed to close the replicas' last file; the next start fetches what it lacks");

    private List<WalRawBatch> Read(List<StoredBatch> wanted)
    {
        var buffers = wanted.ConvertAll(batch => (Batch: batch, Bytes: new byte[batch.Length]));
        foreach (var file in buffers.GroupBy(b => b.Batch.File, b => (b.Batch.Offset, b.Bytes)))
        {
            disk.Read(file.Key, file);
        }

        var read = new List<WalRawBatch>();
        foreach (var (batch, bytes) in buffers)
        {
            if (ExtentOf(bytes) is not { } extent || (extent.LastLsn, extent.LastRecordCrc) != (batch.LastLsn, batch.Crc))
            {
                break;
            }

            read.Add(new WalRawBatch(batch.Term, extent.FirstLsn, extent.LastLsn, bytes));
        }

        return read;
    }

    private void Load()
    {
        disk.Acquire();

        // An earlier attempt may have loaded some.
        foreach (var (number, length) in disk.List().Where(f => f.Key > _lastFile).OrderBy(f => f.Key))
        {
            var file = new BlockFile(disk, number);
            var entries = file.Load(length);
            lock (Index)
            {
                _files.Add(_lastFile = number, file);
                entries.ForEach(Replay);
                _changed.Clear();
            }

            // The last process may have died before its fsync.
            ScheduleFlush(file);
        }

        _logs.Values.ToList().ForEach(log => log.Evict(file: 0));
        Measure();
    }

    private void Replay(BlockEntry entry)
    {
        var (log, batch) = (Log(entry.Channel), entry.Batch);
        if (batch.Length > 0)
        {
            if (entry.FirstLsn != log.LastLsn + 1)
            {
                log.Reset(entry.FirstLsn);
            }

            AddToIndex(log, entry);
        }
        else if (entry.FirstLsn == 0)
        {
            Delete(entry.Channel);
        }
        else
        {
            log.Retain(entry.FirstLsn, batch.LastLsn);
            if (entry.FirstLsn <= batch.LastLsn && log.Last != batch.Last)
            {
                // An earlier file is gone. An entry without a file stands for the gap, since a later truncation may remove that.
                log.Retain(1, Math.Min(log.LastLsn, batch.LastLsn - 1));
                log.Add(batch with { File = 0 });
            }
        }
    }

    private void AddToIndex(ReplicaLog log, BlockEntry entry)
    {
        var file = _files[entry.Batch.File];
        (file.Batches, file.LiveBatches) = (file.Batches + 1, file.LiveBatches + 1);
        if (entry.FirstLsn == log.LastLsn + 1 && _logs.GetValueOrDefault(log.Channel) == log)
        {
            log.Add(entry.Batch);
        }
        else
        {
            // It lost records during the write, or was deleted while the write hung.
            Dropped(log, [entry.Batch]);
        }
    }
}
