using Baton.Core.Runtime.Time;

namespace Baton.Simulation.Tests.Runtime;

/// <summary>A simulated process and its clock. A dead actor's waits never end, and a paused actor's waits end after the pause.</summary>
internal sealed class Actor(Scheduler scheduler, string name, int clockOffsetMs = 0) : TimeProvider
{
    public const int MsPerTick = 10;

    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch.AddDays(20_000);

    /// <summary>The same after a restart. It begins with the id of the actor's region.</summary>
    public string Name => name;

    public bool IsDead { get; private set; }

    /// <summary>The process is dead, and its host refuses connections. A dead host is silent.</summary>
    public bool Refuses { get; private set; }

    public long PausedUntil { get; set; }

    public bool IsRunning => !IsDead && PausedUntil <= scheduler.Now;

    public TimeSpan Uptime => Ticks(scheduler.Now);

    public Moment Now => new(GetUtcNow(), Uptime);

    public override long TimestampFrequency => 1_000;

    public static TimeSpan Ticks(long ticks) => TimeSpan.FromMilliseconds(ticks * MsPerTick);

    public void Kill(bool refuses) => (IsDead, Refuses) = (true, refuses);

    public Scheduler.Wait Until(Func<bool> condition, long timeout = int.MaxValue) =>
        new(scheduler, this, condition, scheduler.Now + timeout);

    public Scheduler.Wait Sleep(int ticks) => new(scheduler, this, null, scheduler.Now + ticks);

    public Scheduler.Wait Sleep(int least, int most) => Sleep(scheduler.Random.Next(least, most + 1));

    public override DateTimeOffset GetUtcNow() => Start + Uptime + TimeSpan.FromMilliseconds(clockOffsetMs);

    public override long GetTimestamp() => scheduler.Now * MsPerTick;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ActorTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    public override string ToString() => name;

    private sealed class ActorTimer(Actor actor, Action callback) : ITimer
    {
        private Scheduler.Wait? _wait;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Dispose();
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                _wait = actor.Sleep((int)Math.Ceiling(dueTime.TotalMilliseconds / MsPerTick));
                _wait.OnCompleted(() =>
                {
                    Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                    callback();
                });
            }

            return true;
        }

        public void Dispose() => _wait?.Continuation = null;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
