using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Baton.Core.Wal;
using Baton.Node.Channels;

namespace Baton.Node.Replicas.Feed;

/// <summary>What a follower does next with its own log.</summary>
/// <param name="Batch">A batch to append, which is durable; else null.</param>
/// <param name="FetchThroughLsn">Else, when above 0: what to fetch, since it is durable and was not pushed or not kept.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct FeedStep(ReadOnlyMemory<byte>? Batch, long FetchThroughLsn);

/// <summary>
/// What a leader has pushed, until it is durable. Filled by the task that reads the stream, emptied by the one that owns the replica's log. Batches that
/// are not durable when the stream ends go with this object: a replica must not have them. Over its bound it drops all it holds. Over the
/// node's budget it drops the new batch. What is missing then shows as a gap, which is fetched once it is durable.
/// </summary>
internal sealed class FeedBuffer(long durableLsn, int maxBytes, FeedBudget? budget = null)
{
    private readonly Lock _gate = new();
    private readonly Queue<Held> _held = new();
    private readonly DurableProgress _progress = new();
    private long _durableLsn = durableLsn;
    private long _bytes;
    private long _lastLsn;
    private long _firstLsn;
    private bool _ended;
    private bool _closed;
    private Exception? _failure;

    /// <summary>Completes at the next change, or when the leader says that there is none. Take it before <see cref="Next"/>.</summary>
    public Task Moved => _progress.Moved;

    /// <summary>The last LSN that the leader has called durable.</summary>
    public long DurableLsn
    {
        get
        {
            lock (_gate)
            {
                return _durableLsn;
            }
        }
    }

    /// <summary>Where the leader's segments begin; 0 where it has not said so.</summary>
    public long FirstLsn => Volatile.Read(ref _firstLsn);

    /// <summary>The leader's segments begin at <paramref name="lsn"/>.</summary>
    public void Trimmed(long lsn)
    {
        Volatile.Write(ref _firstLsn, lsn);
        _progress.Pulse();
    }

    /// <summary>The leader has pushed a batch.</summary>
    /// <exception cref="FeedException">It does not follow the one before.</exception>
    public void Add(ReadOnlyMemory<byte> batch)
    {
        var first = BinaryPrimitives.ReadInt64LittleEndian(batch.Span[WalBatchCodec.PrefixSizeBytes..]);
        var count = WalBatchCodec.PositionsOf(batch.Span);
        lock (_gate)
        {
            if (first < 1 || count < 1 || first > long.MaxValue - count || (_lastLsn > 0 && first != _lastLsn + 1))
            {
                throw new FeedException($"the leader pushed {count} records from LSN {first}, which do not follow LSN {_lastLsn}");
            }

            _lastLsn = first + count - 1;
            if (_bytes + batch.Length > maxBytes)
            {
                Clear();
            }

            if (!_closed && budget?.TryTake(batch.Length) != false)
            {
                _held.Enqueue(new Held(first, _lastLsn, batch));
                _bytes += batch.Length;
            }
        }
    }

    /// <summary>Nobody reads it any more: it returns its bytes to the budget, and keeps no more.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _closed = true;
            Clear();
        }
    }

    /// <summary>Everything through <paramref name="lsn"/> is durable.</summary>
    public void Durable(long lsn)
    {
        lock (_gate)
        {
            _durableLsn = Math.Max(_durableLsn, lsn);
        }

        _progress.Pulse();
    }

    /// <summary>The leader is there and has nothing new: what it called durable last is its end still.</summary>
    public void Idle() => _progress.Pulse();

    /// <summary>The stream is over.</summary>
    /// <param name="failure">What it broke with; null when the leader ended it.</param>
    public void End(Exception? failure)
    {
        lock (_gate)
        {
            (_ended, _failure) = (true, failure);
        }

        _progress.Pulse();
    }

    /// <summary>Whether the stream is over, and what it broke with.</summary>
    public bool Ended(out Exception? failure)
    {
        lock (_gate)
        {
            failure = _failure;
            return _ended;
        }
    }

    /// <summary>What comes next for a log that ends at <paramref name="lastLsn"/>. Nothing until <see cref="Moved"/> when it is neither.</summary>
    public FeedStep Next(long lastLsn)
    {
        lock (_gate)
        {
            while (_held.TryPeek(out var old) && old.LastLsn <= lastLsn)
            {
                Take();
            }

            if (_durableLsn <= lastLsn)
            {
                return default;
            }

            if (!_held.TryPeek(out var next))
            {
                return new FeedStep(null, _durableLsn);
            }

            if (next.FirstLsn > lastLsn + 1)
            {
                return new FeedStep(null, Math.Min(_durableLsn, next.FirstLsn - 1));
            }

            return next.LastLsn <= _durableLsn ? new FeedStep(Take(), 0) : default;
        }
    }

    private void Clear()
    {
        _held.Clear();
        budget?.Return(_bytes);
        _bytes = 0;
    }

    private ReadOnlyMemory<byte> Take()
    {
        var batch = _held.Dequeue().Batch;
        _bytes -= batch.Length;
        budget?.Return(batch.Length);
        return batch;
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Held(long FirstLsn, long LastLsn, ReadOnlyMemory<byte> Batch);
}
