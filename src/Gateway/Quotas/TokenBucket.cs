using Baton.Core.Users;

namespace Baton.Gateway.Quotas;

/// <summary>
/// The bytes of the clients that share one quota. It saves up one second's worth. A request of any size passes while there is no debt, and
/// the others wait in order. So no period has more than its quota, one second's worth and one request, however many connections send.
/// </summary>
internal sealed class TokenBucket(Quota quota, TimeProvider time)
{
    /// <summary>The longest throttle time and wait. Clients give up on a request sooner.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly LinkedList<Waiter> _queue = [];
    private volatile Quota _quota = quota;
    private double _balance = quota.BytesPerSecond.GetValueOrDefault();
    private long _filledAt = time.GetTimestamp();
    private long _queuedBytes;

    public Quota Quota => _quota;

    /// <summary>When its throttling was last logged, as a timestamp.</summary>
    public long? LoggedAt { get; set; }

    /// <summary>One second's bytes, divided among the caller and those who wait.</summary>
    public int ShareBytes => (int)Math.Clamp(Rate / (1 + _queue.Count), 1, int.MaxValue);

    /// <summary>Whether a new bucket would do the same.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_lock)
            {
                return Fill() >= Rate && _queue.Count == 0;
            }
        }
    }

    /// <summary>How long a request would wait that came now.</summary>
    public TimeSpan Delay
    {
        get
        {
            lock (_lock)
            {
                return TimeFor(_queuedBytes - Fill());
            }
        }
    }

    private double Rate => _quota.BytesPerSecond.GetValueOrDefault();

    /// <summary>Keeps the debt, which is repaid at the new rate.</summary>
    public void Change(Quota changed)
    {
        lock (_lock)
        {
            Fill();
            _quota = changed;
        }
    }

    /// <summary>Counts bytes that have passed. A negative number returns them.</summary>
    public void Charge(long bytes)
    {
        lock (_lock)
        {
            _balance = Fill() - bytes;
        }
    }

    /// <summary>Charges if there is no debt, and nobody waits ahead of <paramref name="place"/>.</summary>
    public bool TryCharge(long bytes, LinkedListNode<Waiter>? place = null)
    {
        lock (_lock)
        {
            var passes = Fill() >= 0 && _queue.First == place;
            _balance -= passes ? bytes : 0;
            return passes;
        }
    }

    /// <summary>Takes a place in the queue, which the caller must <see cref="Leave"/>.</summary>
    public LinkedListNode<Waiter> Enqueue(long bytes)
    {
        lock (_lock)
        {
            _queuedBytes += bytes;
            return _queue.AddLast(new Waiter(bytes));
        }
    }

    /// <summary>Completes when <paramref name="place"/> becomes the first or may pass. It may fail when the timeout is over.</summary>
    public Task WaitAsync(LinkedListNode<Waiter> place, TimeSpan timeout, CancellationToken ct)
    {
        lock (_lock)
        {
            return _queue.First == place
                ? Task.Delay(TimeFor(-Fill()) is var debt && debt < timeout ? debt : timeout, time, ct)
                : place.Value.IsFirst.Task.WaitAsync(timeout, time, ct);
        }
    }

    public void Leave(LinkedListNode<Waiter> place)
    {
        lock (_lock)
        {
            _queuedBytes -= place.Value.Bytes;
            _queue.Remove(place);
            _queue.First?.Value.IsFirst.TrySetResult();
        }
    }

    private double Fill()
    {
        var now = time.GetTimestamp();
        _balance = Math.Min(Rate, _balance + (Rate * time.GetElapsedTime(_filledAt, now).TotalSeconds));
        _filledAt = now;
        return _balance;
    }

    // A timer drops fractions of a millisecond.
    private TimeSpan TimeFor(double bytes) =>
        TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling(bytes * 1_000 / Rate), 0, MaxDelay.TotalMilliseconds));

    internal sealed record Waiter(long Bytes)
    {
        public TaskCompletionSource IsFirst { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
