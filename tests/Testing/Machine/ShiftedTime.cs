namespace Baton.Testing;

/// <summary>
/// The system's clock, with a date and an uptime that a test moves separately. Timers are real. It is for whole nodes and control planes,
/// whose loops and storage calls must keep running; other tests use <c>FakeTimeProvider</c>.
/// </summary>
internal sealed class ShiftedTime : TimeProvider
{
    /// <summary>The default date of a <see cref="Frozen"/> clock: 2027-01-15T08:00:00Z.</summary>
    public const long FrozenMs = 1_800_000_000_000;

    private long _shiftTicks;
    private long _skippedTicks;
    private volatile ObservedTime? _stopped;

    /// <summary>Timers of this length or longer never fire.</summary>
    public TimeSpan? HoldsTimersFrom { get; init; }

    /// <summary>The date in Unix milliseconds. Setting it, in either direction, does not change the uptime.</summary>
    public long DateMs
    {
        get => GetUtcNow().ToUnixTimeMilliseconds();
        set => Advance(TimeSpan.FromMilliseconds(value - DateMs));
    }

    /// <summary>The clock that has the date and the timers since <see cref="Stop"/>.</summary>
    public ObservedTime Stopped => _stopped ?? throw new InvalidOperationException("The clock has not been stopped.");

    private DateTimeOffset? FrozenAt { get; init; }

    /// <summary>A clock whose date and uptime move only when the test moves them. Its timers are still real.</summary>
    public static ShiftedTime Frozen(long dateMs = FrozenMs) => new() { FrozenAt = DateTimeOffset.FromUnixTimeMilliseconds(dateMs) };

    /// <summary>From now on, only <see cref="Advance"/> moves the date and fires new timers.</summary>
    public void Stop()
    {
        var stopped = new ObservedTime();
        stopped.SetUtcNow(GetUtcNow());
        _stopped = stopped;
    }

    /// <summary>Sets how far the date is from the system's.</summary>
    public void Set(TimeSpan shift) => Interlocked.Exchange(ref _shiftTicks, shift.Ticks);

    /// <summary>Moves the date only.</summary>
    public void Advance(TimeSpan by)
    {
        Interlocked.Add(ref _shiftTicks, by.Ticks);
        _stopped?.Advance(by);
    }

    /// <summary>Moves the uptime only.</summary>
    public void Skip(TimeSpan by) => Interlocked.Add(ref _skippedTicks, by.Ticks);

    /// <summary>Moves both, as for a process that was suspended.</summary>
    public void Pass(TimeSpan by)
    {
        Skip(by);
        Advance(by);
    }

    public override long TimestampFrequency => FrozenAt is null ? base.TimestampFrequency : TimeSpan.TicksPerSecond;

    public override long GetTimestamp() =>
        (FrozenAt is null ? base.GetTimestamp() : 0)
        + (Interlocked.Read(ref _skippedTicks) * (TimestampFrequency / TimeSpan.TicksPerSecond));

    public override DateTimeOffset GetUtcNow() =>
        _stopped?.GetUtcNow() ?? (FrozenAt ?? base.GetUtcNow()).AddTicks(Interlocked.Read(ref _shiftTicks));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _stopped?.CreateTimer(callback, state, dueTime, period)
        ?? base.CreateTimer(callback, state, dueTime >= HoldsTimersFrom ? Timeout.InfiniteTimeSpan : dueTime, period);
}
