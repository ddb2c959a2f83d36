using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>
/// Bounds the memory of the node responses in flight. A response to an HTTP client that finds no room is streamed. A Kafka fetch cannot be
/// streamed, so a batch that exceeds its share waits for room. Small batches overtake large ones, but not for ever.
/// </summary>
internal sealed class AnswerMemory
{
    /// <summary>With a smaller share, a consumer that is behind spends its time on round trips.</summary>
    private const int UsefulShareBytes = 256 * 1024;

    private readonly Lock _lock = new();
    private readonly long _maxBytes;
    private readonly BudgetWaiters _waiters;
    private long _takenBytes;
    private bool _hasCutRead;

    public AnswerMemory(long maxBytes, TimeProvider time)
    {
        _maxBytes = maxBytes;
        Waits = new WaitMeter(time);
        _waiters = new BudgetWaiters(_lock, TryTakeForBatch, Waits);
    }

    public Limit Limit => new(
        "response_bytes_in_flight",
        Math.Max(1, _maxBytes),
        "Look for consumers that read slowly. Add gateways, or raise their memory and Gateway:MaxAnswerBytesInFlight.");

    public WaitMeter Waits { get; }

    public long TakenBytes => Volatile.Read(ref _takenBytes);

    /// <summary>Half is taken. A fetch then does not hold records to wait for more.</summary>
    public bool IsScarce => TakenBytes > _maxBytes / 2;

    /// <summary>A sixteenth of what is free, so that slow consumers make the responses of others smaller instead of late.</summary>
    public long ShareBytes
    {
        get
        {
            lock (_lock)
            {
                return _waiters.IsEmpty ? (_maxBytes - _takenBytes) / 16 : 0;
            }
        }
    }

    /// <summary>A fetch waits for room, or has had to leave records behind for lack of a useful share.</summary>
    public bool IsExhausted
    {
        get
        {
            lock (_lock)
            {
                return !_waiters.IsEmpty || _hasCutRead;
            }
        }
    }

    private bool HasUsefulShare => !IsScarce || ShareBytes >= UsefulShareBytes;

    /// <summary>A read has found more records than its share had room for.</summary>
    public void OnReadCut()
    {
        lock (_lock)
        {
            _hasCutRead = !HasUsefulShare;
        }
    }

    /// <summary>Takes <see cref="ShareBytes"/> for a read of unknown size, without waiting.</summary>
    public int TakeShare(int mostBytes, int leastBytes)
    {
        lock (_lock)
        {
            var bytes = (int)Math.Clamp(ShareBytes, leastBytes, mostBytes);
            _takenBytes += bytes;
            return bytes;
        }
    }

    /// <summary>
    /// Takes <paramref name="bytes"/> for a response that could also be streamed. Half of the budget stays free, so HTTP clients that do
    /// not read cannot keep out fetches.
    /// </summary>
    public bool TryTake(int bytes)
    {
        lock (_lock)
        {
            var fits = _waiters.IsEmpty && _takenBytes + bytes <= _maxBytes / 2;
            _takenBytes += fits ? bytes : 0;
            return fits;
        }
    }

    /// <summary>Counts <paramref name="bytes"/> whether or not there is room.</summary>
    public void Take(int bytes)
    {
        lock (_lock)
        {
            _takenBytes += bytes;
        }
    }

    /// <summary>
    /// Waits for room and takes <paramref name="bytes"/>; false where <paramref name="giveUp"/> came first. More than the whole budget is
    /// granted when nothing else is taken, so that every batch can be read.
    /// </summary>
    public Task<bool> TakeAsync(int bytes, CancellationToken giveUp) => _waiters.TakeAsync(bytes, giveUp).AsTask();

    /// <summary>Gives back what was taken. A negative number counts what was used beyond that.</summary>
    public void GiveBack(int bytes)
    {
        if (bytes != 0)
        {
            lock (_lock)
            {
                _takenBytes -= bytes;
                _waiters.Grant();
                _hasCutRead &= !HasUsefulShare;
            }
        }
    }

    private bool TryTakeForBatch(int bytes)
    {
        var fits = _takenBytes == 0 || _takenBytes + bytes <= _maxBytes;
        _takenBytes += fits ? bytes : 0;
        return fits;
    }
}
