using Baton.Core.Access;

namespace Baton.Gateway.Access.Quotas;

/// <summary>
/// By how many bytes the clients that share one quota have exceeded it. As in Kafka, a throttle time is that excess divided by the rate.
/// Kafka forgets bytes after eleven seconds, and grants ten seconds' worth in advance. Both give clients more than their quota, so here an
/// excess stays until it is worked off, and only <see cref="BurstSeconds"/> are granted.
/// </summary>
internal sealed class QuotaUsage(Quota quota, TimeProvider time)
{
    /// <summary>For so long clients may pause, as for a commit, and lose none of their quota.</summary>
    public const int BurstSeconds = 2;

    /// <summary>The longest throttle time. Clients give up on a request sooner.</summary>
    public static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(10);

    private const int MaxAbandoned = 128;

    private readonly Lock _lock = new();

    /// <summary>When the throttle times end whose connections have closed, as times since timestamp 0.</summary>
    private readonly Queue<TimeSpan> _abandoned = [];
    private volatile Quota _quota = quota;
    private double _excessBytes = -(double)BurstSeconds * quota.BytesPerSecond.GetValueOrDefault();
    private long _updatedAt = time.GetTimestamp();

    public Quota Quota => _quota;

    /// <summary>When its throttling was last logged, as a timestamp.</summary>
    public long? LoggedAt { get; set; }

    /// <summary>Whether a new one would do the same.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_lock)
            {
                return Excess() <= -BurstSeconds * Rate;
            }
        }
    }

    /// <summary>The time until the excess is worked off.</summary>
    public TimeSpan Delay => Record(0);

    private double Rate => _quota.BytesPerSecond.GetValueOrDefault();

    /// <summary>Keeps the excess, which is worked off at the new rate.</summary>
    public void Change(Quota changed)
    {
        lock (_lock)
        {
            if (changed != _quota)
            {
                Excess();
                _quota = changed;
                _abandoned.Clear();
            }
        }
    }

    /// <summary>Counts bytes, and returns the <see cref="Delay"/> with them. A negative number takes them back.</summary>
    public TimeSpan Record(long bytes)
    {
        lock (_lock)
        {
            _excessBytes = Excess() + bytes;
            return TimeFor(_excessBytes);
        }
    }

    /// <summary>Counts bytes unless the <see cref="Delay"/> is above <paramref name="tolerance"/>. Then it returns by how much.</summary>
    public TimeSpan? TryRecord(long bytes, TimeSpan tolerance)
    {
        lock (_lock)
        {
            var over = Excess() - (tolerance.TotalSeconds * Rate);
            _excessBytes += over > 0 ? 0 : bytes;
            return over > 0 ? TimeFor(over) : null;
        }
    }

    /// <summary>Keeps the rest of a closed connection's throttle time for <see cref="TakeAbandoned"/>.</summary>
    public void Abandon(TimeSpan left)
    {
        lock (_lock)
        {
            _abandoned.Enqueue(time.GetElapsedTime(0) + left);
            if (_abandoned.Count > MaxAbandoned)
            {
                _abandoned.Dequeue();
            }
        }
    }

    /// <summary>What is left of the oldest abandoned throttle time that still runs; null if there is none.</summary>
    public TimeSpan? TakeAbandoned()
    {
        lock (_lock)
        {
            while (_abandoned.TryDequeue(out var end))
            {
                if (end - time.GetElapsedTime(0) is { Ticks: > 0 } left)
                {
                    return left;
                }
            }

            return null;
        }
    }

    private double Excess()
    {
        var now = time.GetTimestamp();
        _excessBytes = Math.Max(-BurstSeconds * Rate, _excessBytes - (Rate * time.GetElapsedTime(_updatedAt, now).TotalSeconds));
        _updatedAt = now;
        return _excessBytes;
    }

    // A timer drops fractions of a millisecond.
    private TimeSpan TimeFor(double bytes) =>
        TimeSpan.FromMilliseconds(Math.Clamp(Math.Ceiling(bytes * 1_000 / Rate), 0, MaxDelay.TotalMilliseconds));
}
