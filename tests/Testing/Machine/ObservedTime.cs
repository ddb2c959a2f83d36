using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Testing;

/// <summary>A <see cref="FakeTimeProvider"/> that shows its timers, so that a test advances it only when the code is waiting.</summary>
internal sealed class ObservedTime : FakeTimeProvider
{
    private readonly ConcurrentDictionary<ITimer, DateTimeOffset> _dueAt = new();
    private readonly Channel<TimeSpan> _waits = Channel.CreateUnbounded<TimeSpan>();

    /// <summary>How many timers are set and have not fired yet.</summary>
    public int Waiting => Remaining().Count;

    /// <summary>The length of the next wait that begins. Each wait is returned once, in order.</summary>
    public Task<TimeSpan> NextWaitAsync() => _waits.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(120));

    /// <summary>Fires the next timer. False if there is none, or none within <paramref name="atMost"/>.</summary>
    public bool AdvanceToNextTimer(TimeSpan? atMost = null)
    {
        var remaining = Remaining();
        if (remaining.Count == 0 || remaining.Min() > atMost)
        {
            return false;
        }

        Advance(remaining.Min());
        return true;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new ObservedTimer(this, base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        timer.Change(dueTime, period);
        return timer;
    }

    private List<TimeSpan> Remaining()
    {
        var now = GetUtcNow();
        return [.. _dueAt.Values.Where(at => at > now).Select(at => at - now)];
    }

    private sealed class ObservedTimer(ObservedTime time, ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            time._dueAt.TryRemove(this, out _);
            var isChanged = timer.Change(dueTime, period);
            if (isChanged && dueTime != Timeout.InfiniteTimeSpan)
            {
                time._dueAt[this] = time.GetUtcNow() + dueTime;
                time._waits.Writer.TryWrite(dueTime);
            }

            return isChanged;
        }

        public void Dispose()
        {
            time._dueAt.TryRemove(this, out _);
            timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
