namespace Baton.TestLibrary;

/// <summary>
/// A process on a host, and its clock. Everything that could wake it goes through <see cref="Deliver"/>: timers, bytes and responses. So
/// a paused process runs no code until it resumes, and a killed one never again.
/// </summary>
internal sealed class VirtualProcess(VirtualClock clock, string host) : TimeProvider
{
    private readonly List<Action> _deferred = [];
    private readonly TaskCompletionSource _ended = new();
    private int _pauses;
    private int _timersCreated;

    /// <summary>Its host's name, such as <c>a-node1</c>.</summary>
    public string Host => host;

    /// <summary>The part of <see cref="Host"/> before the dash.</summary>
    public string Region { get; } = host.Split('-')[0];

    public bool IsAlive => !_ended.Task.IsCompleted;

    public bool IsPaused => _pauses > 0;

    public Task Ended => _ended.Task;

    public int TimersCreated => Volatile.Read(ref _timersCreated);

    /// <summary>How far its host's date is off. It affects neither timers nor timestamps.</summary>
    public TimeSpan Skew { get; set; }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>SIGKILL.</summary>
    public void Kill()
    {
        _deferred.Clear();
        _ended.TrySetResult();
    }

    /// <summary>SIGSTOP, and SIGCONT after <paramref name="duration"/>. Pauses may overlap.</summary>
    public void Pause(TimeSpan duration)
    {
        Interlocked.Increment(ref _pauses);
        clock.Schedule(duration, () =>
        {
            if (Interlocked.Decrement(ref _pauses) == 0)
            {
                _deferred.ForEach(action => Schedule(TimeSpan.Zero, action));
                _deferred.Clear();
            }
        });
    }

    public void Deliver(Action action)
    {
        if (!IsAlive)
        {
            return;
        }

        if (IsPaused)
        {
            _deferred.Add(action);
            return;
        }

        action();
    }

    public void Schedule(TimeSpan delay, Action action) => clock.Schedule(delay, () => Deliver(action));

    public Task SleepAsync(TimeSpan duration) => Task.Delay(duration, this);

    public override DateTimeOffset GetUtcNow() => clock.Now + Skew;

    // A real machine has been up for a while, and code may take a timestamp of 0 for "never".
    public override long GetTimestamp() => (TimeSpan.FromDays(1) + clock.Read()).Ticks;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Interlocked.Increment(ref _timersCreated);
        var timer = new VirtualTimer(this, clock.TimerLag, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    public override string ToString() => host;

    private sealed class VirtualTimer(VirtualProcess process, TimeSpan lag, TimerCallback callback, object? state) : ITimer
    {
        private Action? _callback = () => callback(state);
        private long _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = Interlocked.Increment(ref _version);
            if (_callback is not null && dueTime != Timeout.InfiniteTimeSpan)
            {
                process.Schedule(dueTime + lag, () => Fire(version, period));
            }

            return _callback is not null;
        }

        // Its event stays scheduled, and must not keep the callback's objects alive.
        public void Dispose() => _callback = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(long version, TimeSpan period)
        {
            if (version == _version && _callback is { } fire)
            {
                Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                fire();
            }
        }
    }
}
