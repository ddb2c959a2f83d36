using System.Diagnostics.CodeAnalysis;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Segments;

namespace Baton.Storage.Wal.Writers;

/// <summary>
/// What waits for the storage, already encoded into the batches in which it will be written: while one call is in flight, the next batch fills. Gives each
/// append its LSNs, and bounds what waits. No append allocates; a batch does.
/// </summary>
/// <remarks>
/// At most one taker runs. It is told to start by the append that finds none running, and has stopped when <see cref="TryTake"/> has given it nothing: an idle channel has no
/// task, no timer and no buffer.
/// </remarks>
internal sealed class WalAppendQueue(string channel, WalOptions options, TimeProvider time, long nextLsn)
{
    private readonly Lock _gate = new();
    private readonly Queue<WalBatchBuffer> _full = new();
    private WalBatchBuffer? _filling;
    private TaskCompletionSource? _room;
    private long _nextLsn = nextLsn;
    private long _waitingBytes;
    private int _likelyBytes;
    private bool _taking;
    private Func<Exception>? _closed;

    /// <summary>A batch of this size takes no more appends, although it is not full.</summary>
    public Func<int>? EnoughBytes { get; init; }

    /// <summary>The last LSN that was given; 0 when none ever was.</summary>
    public long LastLsn => Volatile.Read(ref _nextLsn) - 1;

    /// <summary>Bytes that wait, those on their way to the storage among them.</summary>
    public long WaitingBytes => Volatile.Read(ref _waitingBytes);

    /// <summary>The size of the batch that would be taken next; 0 if there is none.</summary>
    public long NextBatchBytes
    {
        get
        {
            lock (_gate)
            {
                return (_full.TryPeek(out var next) ? next : _filling)?.LengthBytes ?? 0;
            }
        }
    }

    /// <summary>Queues records as one unit.</summary>
    /// <param name="records">The records.</param>
    /// <param name="maxBatchBytes">The largest batch that the storage takes.</param>
    /// <param name="sizeBytes">Their encoded size.</param>
    /// <param name="start">No taker runs, and the caller must start one.</param>
    /// <exception cref="ArgumentException">No records, or too many bytes for one batch.</exception>
    /// <exception cref="WalOverloadedException">Too much is waiting.</exception>
    public WalAppend Append(IReadOnlyList<WalRecord> records, int maxBatchBytes, out int sizeBytes, out bool start)
    {
        ArgumentNullException.ThrowIfNull(records);
        if (records.Count == 0)
        {
            throw new ArgumentException("An append has at least one record.", nameof(records));
        }

        var (size, positions) = (0L, 0L);
        for (var i = 0; i < records.Count; i++)
        {
            positions += records[i].Positions;
            size += WalBatchCodec.RecordSize(records[i]);
        }

        if (size > maxBatchBytes - WalBatchCodec.HeaderSizeBytes)
        {
            throw new ArgumentException($"An append of {size} bytes does not fit a batch of {maxBatchBytes}.", nameof(records));
        }

        sizeBytes = (int)size;
        lock (_gate)
        {
            ThrowIfClosedInside();
            if (_waitingBytes >= options.MaxQueuedBytes)
            {
                throw new WalOverloadedException(channel, _waitingBytes);
            }

            var batch = BatchFor(records.Count, sizeBytes);
            var firstLsn = _nextLsn;
            batch.Add(records, positions);
            Volatile.Write(ref _nextLsn, firstLsn + positions);
            _waitingBytes += sizeBytes;
            start = !_taking;
            _taking = true;
            return new WalAppend(firstLsn, firstLsn + positions - 1, batch.Durable.Task) { Batch = batch };
        }
    }

    /// <summary>The next batch to write, the oldest first. False when nothing waits: the taker has then stopped, and is the last one if the queue is <paramref name="closed"/>.</summary>
    public bool TryTake([NotNullWhen(true)] out WalBatchBuffer? batch, out bool closed)
    {
        lock (_gate)
        {
            closed = _closed is not null;
            if (!_full.TryDequeue(out batch))
            {
                (batch, _filling) = (_filling is { Count: > 0 } ? _filling : null, null);
            }

            // The largest of the last few.
            _likelyBytes = Math.Max(Math.Min(batch?.LengthBytes ?? 0, options.MaxBatchBytes), _likelyBytes - (_likelyBytes / 4));
            _taking = batch is not null;
            return _taking;
        }
    }

    /// <summary>The same, but a batch above <paramref name="maxBytes"/> stays queued: the result is then true, without a batch.</summary>
    public bool TryTakeUpTo(long maxBytes, out WalBatchBuffer? batch, out bool closed)
    {
        lock (_gate)
        {
            (batch, closed) = (null, _closed is not null);
            return NextBatchBytes > maxBytes || TryTake(out batch, out closed);
        }
    }

    /// <summary>Stops the taker if nothing waits, as <see cref="TryTake"/> would. Takes nothing.</summary>
    public bool TryStop(out bool closed)
    {
        lock (_gate)
        {
            closed = _closed is not null;
            return _full.Count == 0 && _filling is not { Count: > 0 } && !TryTake(out _, out _);
        }
    }

    /// <summary>Bytes of <paramref name="batch"/> wait no longer.</summary>
    public void Settled(WalBatchBuffer batch)
    {
        lock (_gate)
        {
            _waitingBytes -= batch.LengthBytes - WalBatchCodec.HeaderSizeBytes;
            if (_waitingBytes < options.MaxQueuedBytes)
            {
                _room?.TrySetResult();
                _room = null;
            }
        }
    }

    /// <summary>Waits while too many bytes are queued, for <see cref="WalOptions.QueueWaitMs"/> at most.</summary>
    /// <exception cref="WalOverloadedException">There was no room in that time.</exception>
    public ValueTask WaitForRoomAsync(CancellationToken cancellationToken) =>
        HasRoom(out var room) ? ValueTask.CompletedTask : WaitAsync(room, cancellationToken);

    /// <summary>Whether an append would be taken now, or refused for good; else what completes when it is worth trying again.</summary>
    public bool HasRoom(out Task room)
    {
        lock (_gate)
        {
            if (_closed is not null || _waitingBytes < options.MaxQueuedBytes)
            {
                room = Task.CompletedTask;
                return true;
            }

            _room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            room = _room.Task;
            return false;
        }
    }

    /// <summary>Throws what an append would throw because the queue is closed.</summary>
    public void ThrowIfClosed()
    {
        lock (_gate)
        {
            ThrowIfClosedInside();
        }
    }

    /// <summary>From now on every append fails with <paramref name="refusal"/>; what was queued before stays. <paramref name="start"/>: as with <see cref="Append"/>.</summary>
    public void Close(Func<Exception> refusal, out bool start)
    {
        lock (_gate)
        {
            _closed = refusal;
            _room?.TrySetResult();
            _room = null;
            start = !_taking;
            _taking = true;
        }
    }

    /// <summary>Everything that waits, to be failed: a taker that fails takes no more.</summary>
    public IReadOnlyList<WalBatchBuffer> Drain()
    {
        lock (_gate)
        {
            var left = _filling is { Count: > 0 } filling ? _full.Append(filling) : _full;
            WalBatchBuffer[] drained = [.. left];
            _full.Clear();
            _filling = null;
            return drained;
        }
    }

    private async ValueTask WaitAsync(Task room, CancellationToken cancellationToken)
    {
        var limit = TimeSpan.FromMilliseconds(options.QueueWaitMs);
        var since = time.GetTimestamp();
        do
        {
            try
            {
                var left = limit - time.GetElapsedTime(since);
                await room.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time, cancellationToken).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                throw new WalOverloadedException(channel, options.MaxQueuedBytes);
            }
        }
        while (!HasRoom(out room));
    }

    private void ThrowIfClosedInside()
    {
        if (_closed is not null)
        {
            throw _closed();
        }
    }

    // An append is never split, and one that is larger than a batch goes alone.
    private WalBatchBuffer BatchFor(int count, int sizeBytes)
    {
        var maxBytes = Math.Min(options.MaxBatchBytes, WalSegmentAppender.MaxBodyBytes(options));
        if (_filling is { Count: > 0 } filling
            && (filling.Count + (long)count > options.MaxBatchRecords || filling.LengthBytes + (long)sizeBytes > maxBytes
                || filling.LengthBytes >= EnoughBytes?.Invoke()))
        {
            // Its checksum now, and not between two calls while the storage waits.
            filling.Complete();
            _full.Enqueue(filling);
            _filling = null;
        }

        return _filling ??= new WalBatchBuffer(_nextLsn, _likelyBytes);
    }
}
