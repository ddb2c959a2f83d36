using System.Runtime.CompilerServices;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal;

namespace Baton.Storage.Replicas;

/// <summary>One channel's part of a <see cref="ReplicaStore"/>: the index of a range of its log without a gap. Thread-safe.</summary>
public sealed class ReplicaLog
{
    private const int ReadBytes = 256 * 1024;

    private readonly ReplicaStore _store;

    // These change under the store's index lock.
    private readonly List<StoredBatch> _batches = [];
    private volatile TaskCompletionSource _lost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _firstLsn = 1;
    private long _lastLsn;

    internal ReplicaLog(ReplicaStore store, string channel) => (_store, Channel) = (store, channel);

    /// <summary>The channel.</summary>
    public string Channel { get; }

    /// <summary>The first LSN that it holds, or takes next if it is empty.</summary>
    public long FirstLsn => Volatile.Read(ref _firstLsn);

    /// <summary>The last LSN written; <c>FirstLsn - 1</c> if it is empty.</summary>
    public long LastLsn => Volatile.Read(ref _lastLsn);

    /// <summary>Its last record; the default if it is empty, which an eviction can make it at any moment.</summary>
    public LogPosition Last
    {
        get
        {
            lock (_store.Index)
            {
                return _batches.Count == 0 ? default : _batches[^1].Last;
            }
        }
    }

    /// <summary>Completes when records are next found missing or corrupt. The log then ends before them.</summary>
    public Task Lost => _lost.Task;

    /// <summary>How far the background check has read it.</summary>
    internal long CheckedLsn { get; set; }

    /// <summary>Appends one batch, as it stands in a segment.</summary>
    /// <exception cref="IOException">The disk failed, or the batch was rejected.</exception>
    public Task AppendAsync(long term, ReadOnlyMemory<byte> batch)
    {
        var extent = WalBatchExtent.Of(batch.Span);
        return AppendAsync([new WalRawBatch(term, extent.FirstLsn, extent.LastLsn, batch)]);
    }

    /// <summary>As <see cref="ReplicaStore.AppendAsync"/>, for this channel alone.</summary>
    /// <exception cref="IOException">The disk failed, or a batch was rejected.</exception>
    public async Task AppendAsync(IEnumerable<WalRawBatch> batches)
    {
        if ((await _store.AppendAsync([.. batches.Select(b => (this, b))]).ConfigureAwait(false)).TryGetValue(this, out var rejection))
        {
            throw rejection;
        }
    }

    /// <summary>Drops everything. The next append begins at <paramref name="nextLsn"/>.</summary>
    public void Reset(long nextLsn) => Retain(nextLsn, nextLsn - 1);

    /// <summary>Drops the batches that have a record below <paramref name="lsn"/>. <see cref="LastLsn"/> stays.</summary>
    public void EraseBelow(long lsn)
    {
        lock (_store.Index)
        {
            Retain(lsn, _lastLsn);
        }
    }

    /// <summary>Drops the records above <paramref name="lsn"/>. One that spans it is dropped whole, so the log may end sooner.</summary>
    /// <exception cref="IOException">The disk failed. The log may end at the batch before.</exception>
    public async Task TruncateAsync(long lsn)
    {
        var read = await ReadBatchesAsync(lsn, maxBytes: 0, CancellationToken.None).ConfigureAwait(false);
        Retain(1, Math.Min(lsn, LastLsn));
        if (read is [var batch] && WalBatchExtent.LastWhole(batch.Bytes.Span, lsn) is var whole && whole > LastLsn)
        {
            await AppendAsync(batch.Term, WalBatchExtent.Cut(batch.Bytes.Span, batch.FirstLsn, whole)).ConfigureAwait(false);
        }
    }

    /// <summary>A record's term and checksum; null if it is not held.</summary>
    public async Task<LogPosition?> PositionAsync(long lsn, CancellationToken ct) =>
        await ReadBatchesAsync(lsn, maxBytes: 0, ct).ConfigureAwait(false) is [var batch]
            ? new LogPosition(lsn, batch.Term, WalBatchExtent.RecordCrc(batch.Bytes.Span, lsn))
            : null;

    /// <summary>The records of a range, as far as the log goes when the read begins.</summary>
    /// <exception cref="WalTrimmedException">The next record is below the first one held.</exception>
    /// <exception cref="IOException">The next record cannot be read, or was truncated meanwhile.</exception>
    public async IAsyncEnumerable<WalEntry> ReadAsync(long fromLsn, long throughLsn, [EnumeratorCancellation] CancellationToken ct)
    {
        for (var endLsn = Math.Min(throughLsn, LastLsn); fromLsn <= endLsn;)
        {
            var batches = await ReadBatchesAsync(fromLsn, ReadBytes, ct).ConfigureAwait(false);
            foreach (var entry in batches.SelectMany(b => WalBatchCodec.Decode(b.Bytes).Between(fromLsn, endLsn, b.Term)))
            {
                yield return entry;
            }

            fromLsn = batches is [.., var last] ? last.LastLsn + 1
                : fromLsn < FirstLsn ? throw new WalTrimmedException(Channel, fromLsn, FirstLsn)
                : throw new IOException($"The replica of channel '{Channel}' no longer has LSN {fromLsn}.");
        }
    }

    /// <summary>Checked batches from the one that holds an LSN, within a size unless the first is larger. None if it is not held.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public Task<IReadOnlyList<WalRawBatch>> ReadBatchesAsync(long fromLsn, int maxBytes, CancellationToken ct) =>
        _store.ReadAsync(this, Locate(fromLsn, maxBytes, maxBatches: 1024), ct);

    internal List<StoredBatch> Locate(long fromLsn, int maxBytes, int maxBatches)
    {
        lock (_store.Index)
        {
            var bytes = 0L;
            return fromLsn < _firstLsn
                ? []
                : [.. _batches.Skip(IndexOf(fromLsn)).Take(maxBatches).TakeWhile((b, i) => (bytes += b.Length) <= maxBytes || i == 0)];
        }
    }

    /// <summary>With the index lock held.</summary>
    internal void Add(StoredBatch batch)
    {
        _batches.Add(batch);
        Volatile.Write(ref _lastLsn, batch.LastLsn);
    }

    /// <summary>While nothing appends: drops everything up to its last batch in a file.</summary>
    internal void Evict(int file) => EraseBelow(_batches.FindLast(b => b.File == file).LastLsn + 1);

    /// <summary>Ends the log before the first batch that is lost. False if it holds none.</summary>
    internal bool Lose(Predicate<StoredBatch> isLost)
    {
        lock (_store.Index)
        {
            var at = _batches.FindIndex(isLost);
            if (at >= 0)
            {
                Retain(1, FirstLsnOf(at) - 1);
                Interlocked.Exchange(ref _lost, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
            }

            return at >= 0;
        }
    }

    /// <summary>Keeps the batches that are wholly within a range. An empty range moves the log to its end.</summary>
    internal void Retain(long firstLsn, long lastLsn)
    {
        lock (_store.Index)
        {
            if (lastLsn == _lastLsn && (firstLsn <= _firstLsn || _batches.Count == 0))
            {
                return;
            }

            var end = IndexOf(lastLsn + 1);
            var start = Math.Min(end, firstLsn <= _firstLsn ? 0 : IndexOf(firstLsn - 1) + 1);
            var nextLsn = firstLsn > lastLsn ? lastLsn + 1 : Math.Min(lastLsn + 1, FirstLsnOf(end));
            _store.Dropped(this, _batches.Take(start).Concat(_batches.Skip(end)));
            Volatile.Write(ref _firstLsn, start < end ? FirstLsnOf(start) : nextLsn);
            Volatile.Write(ref _lastLsn, nextLsn - 1);
            _batches.RemoveRange(end, _batches.Count - end);
            _batches.RemoveRange(0, start);
            _batches.Capacity = Math.Min(_batches.Capacity, 2 * _batches.Count);
        }
    }

    private long FirstLsnOf(int index) => index == 0 ? _firstLsn : _batches[index - 1].LastLsn + 1;

    /// <summary>The first batch that ends at <paramref name="lsn"/> or later.</summary>
    private int IndexOf(long lsn) => _batches.CountBelow(lsn, static b => b.LastLsn);
}
