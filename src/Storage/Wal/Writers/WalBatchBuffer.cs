using System.Buffers;
using Baton.Core.Log.Wal;

namespace Baton.Storage.Wal.Writers;

/// <summary>A batch being filled, in memory from the pool. Everything that is in it becomes durable at once, so all appends share one task.</summary>
/// <param name="firstLsn">LSN of its first record.</param>
/// <param name="likelyBytes">What it grows to at once, when it has to: each growth is a copy.</param>
internal sealed class WalBatchBuffer(long firstLsn, int likelyBytes) : IBufferWriter<byte>
{
    // Small, since a block of a thousand channels has more batches than the pool has arrays.
    private const int FirstSizeBytes = 2 * 1024;
    private readonly Lock _gate = new();
    private List<Action>? _unpublished = [];
    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(FirstSizeBytes);
    private bool _isComplete;

    /// <summary>LSN of the first record.</summary>
    public long FirstLsn { get; } = firstLsn;

    /// <summary>Records in it.</summary>
    public int Count { get; private set; }

    /// <summary>LSNs that they take.</summary>
    public long Positions { get; private set; }

    /// <summary>Bytes in it, the room for the header included.</summary>
    public int LengthBytes { get; private set; } = WalBatchCodec.HeaderSizeBytes;

    /// <summary>LSN of the last record.</summary>
    public long LastLsn => FirstLsn + Positions - 1;

    /// <summary>Completes when the storage has the batch, or fails with the writer.</summary>
    public TaskCompletionSource Durable { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Encodes <paramref name="records"/> into it, all or none.</summary>
    /// <param name="records">The records.</param>
    /// <param name="positions">LSNs that they take.</param>
    public void Add(IReadOnlyList<WalRecord> records, long positions)
    {
        var before = LengthBytes;
        var whole = false;
        try
        {
            for (var i = 0; i < records.Count; i++)
            {
                WalBatchCodec.AppendRecord(this, records[i]);
            }

            whole = true;
        }
        finally
        {
            LengthBytes = whole ? LengthBytes : before;
        }

        Count += records.Count;
        Positions += positions;
    }

    /// <summary>The whole batch, header written. Nothing may be added after this.</summary>
    public ReadOnlyMemory<byte> Complete()
    {
        if (!_isComplete)
        {
            WalBatchCodec.WriteHeader(_bytes.AsSpan(0, LengthBytes), FirstLsn, Positions);
            _isComplete = true;
        }

        return _bytes.AsMemory(0, LengthBytes);
    }

    /// <summary>Gives the memory back to the pool. Only when no call that was handed it can still be reading from it; otherwise leave it to the garbage collector.</summary>
    public void Release()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
    }

    /// <summary>See <see cref="WalAppend.OnDurable"/>.</summary>
    public void OnDurable(Action publish)
    {
        lock (_gate)
        {
            if (_unpublished is not null)
            {
                _unpublished.Add(publish);
                return;
            }
        }

        publish();
    }

    /// <summary>The storage has the batch: runs its appends' callbacks. If one fails, so do this batch's appends.</summary>
    public void Publish()
    {
        List<Action> callbacks;
        lock (_gate)
        {
            (callbacks, _unpublished) = (_unpublished!, null);
        }

        try
        {
            callbacks.ForEach(publish => publish());
        }
        catch (Exception failure)
        {
            Durable.SetException(failure);
        }
    }

    public void Advance(int count) => LengthBytes += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(LengthBytes);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(LengthBytes);
    }

    private void Reserve(int bytes)
    {
        if (_bytes.Length - LengthBytes >= Math.Max(bytes, 1))
        {
            return;
        }

        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(Math.Max(2 * _bytes.Length, likelyBytes), LengthBytes + bytes));
        _bytes.AsSpan(0, LengthBytes).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }
}
