using System.Net;
using System.Runtime.ExceptionServices;

namespace Baton.TestLibrary;

/// <summary>Virtual time. It stands still while any code can run, and then jumps to the next scheduled event.</summary>
/// <remarks>
/// The programs queue work to the thread pool, which has one thread, and this clock shares it. When it is the clock's turn and the pool's
/// queue is empty, everybody waits. So no code may block. With several threads, the work of all events of an instant runs in parallel, and
/// the clock also waits until its own thread is the only busy one.
/// </remarks>
/// <param name="isExact">
/// Whether timers fire on time and reading the clock is free, so that a test can assert durations. If not, timers are a millisecond late
/// and a read takes a microsecond, as on a real machine.
/// </param>
internal sealed class VirtualClock(bool isExact)
{
    /// <summary>More turns than this at one instant are a loop that waits for nothing.</summary>
    private const int MaxTurnsPerInstant = 2_000_000;

    /// <summary>Task.Delay rounds down to milliseconds, and its caller may spin through the remainder, watching the clock.</summary>
    private const int MaxFreeReadsPerInstant = 100_000;

    public static readonly DateTimeOffset Start = new(2030, 1, 1, 8, 0, 0, TimeSpan.Zero);

    private static int _threads;

    private readonly Lock _lock = new();
    private readonly PriorityQueue<Action, (TimeSpan At, bool IsLast, long Order)> _events = new();
    private long _scheduled;
    private long _reads;
    private int _turns;
    private Exception? _failure;

    public static bool HasOneThread => _threads == 1;

    public TimeSpan Elapsed { get; private set; }

    public DateTimeOffset Now => Start + Elapsed;

    public TimeSpan TimerLag => TimeSpan.FromMilliseconds(isExact ? 0 : 1);

    /// <summary>A program that runs clocks calls this first.</summary>
    public static void LimitThreadPool(int threads)
    {
        ThreadPool.SetMinThreads(threads, 1);
        ThreadPool.SetMaxThreads(threads, 1);
        ThreadPool.GetMaxThreads(out _threads, out _);
        if (_threads != threads)
        {
            throw new InvalidOperationException($"The thread pool has {_threads} threads, and cannot be limited to {threads}.");
        }
    }

    /// <summary>Ends the limit. No clock can run afterwards.</summary>
    public static void ReleaseThreadPool(int minThreads)
    {
        _threads = 0;
        if (!ThreadPool.SetMaxThreads(short.MaxValue, short.MaxValue) || !ThreadPool.SetMinThreads(minThreads, 1))
        {
            throw new InvalidOperationException($"The thread pool cannot have {minThreads} threads.");
        }
    }

    /// <summary>The elapsed time, for code that may watch it in a loop.</summary>
    public TimeSpan Read()
    {
        lock (_lock)
        {
            // Kestrel's heartbeat thread reads the clock every real second, and must not move it.
            var isFree = !Thread.CurrentThread.IsThreadPoolThread || (isExact && ++_reads < MaxFreeReadsPerInstant);
            return isFree ? Elapsed : Elapsed += TimeSpan.FromMicroseconds(1);
        }
    }

    /// <summary>Events that are due at the same time run in the order in which they were scheduled.</summary>
    public void Schedule(TimeSpan delay, Action action) => Enqueue(delay, isLast: false, action);

    /// <summary>Completes after <paramref name="duration"/>, when all that is due by then has run and no code can run.</summary>
    public Task AdvanceAsync(TimeSpan duration)
    {
        var idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Enqueue(duration, isLast: true, idle.SetResult);
        return idle.Task;
    }

    /// <summary>Ends the run. Unlike an exception, the programs cannot catch it.</summary>
    public void Fail(Exception failure) => _failure ??= failure;

    /// <summary>Runs <paramref name="activity"/> in the background. Its failure ends the run.</summary>
    public void Watch(Task activity) => _ = WatchAsync(activity);

    /// <summary>Advances time until <paramref name="main"/> has ended, or something has failed.</summary>
    /// <param name="main">The test.</param>
    /// <param name="cleanUp">Runs afterwards in any case, with time standing still.</param>
    public async Task RunAsync(Func<Task> main, Action cleanUp)
    {
        if (_threads == 0)
        {
            throw new InvalidOperationException("Virtual time needs the thread pool to itself: add [assembly: VirtualTime].");
        }

        // Networks in virtual time are in memory, and do not have the real machine's proxy.
        HttpClient.DefaultProxy = new WebProxy();
        using var timers = RealTimers.Suspend();
        await Task.Run(async () =>
        {
            await RunEventsAsync(main());
            cleanUp();
            _turns = 0;
            await DrainAsync();
        });
        if (_failure is not null)
        {
            ExceptionDispatchInfo.Throw(_failure);
        }
    }

    private static bool AreOthersIdle()
    {
        ThreadPool.GetAvailableThreads(out var available, out _);
        return available == _threads - 1;
    }

    private void Enqueue(TimeSpan delay, bool isLast, Action action)
    {
        if (!Thread.CurrentThread.IsThreadPoolThread)
        {
            Fail(new InvalidOperationException($"A thread runs beside the virtual clock:\n{Environment.StackTrace}"));
        }

        lock (_lock)
        {
            _events.Enqueue(action, (Elapsed + delay, isLast, _scheduled++));
        }
    }

    private async Task RunEventsAsync(Task main)
    {
        Watch(main);
        while (true)
        {
            await DrainAsync();
            if (main.IsCompleted || _failure is not null)
            {
                return;
            }

            if (++_turns >= MaxTurnsPerInstant || TakeNext() is not { } action)
            {
                Fail(new InvalidOperationException($"Time cannot advance: code spins or waits for nothing, after {_turns} turns."));
                return;
            }

            try
            {
                action();
            }
            catch (Exception e)
            {
                // A timer's callback that throws would end a real process.
                Fail(e);
            }
        }
    }

    private Action? TakeNext()
    {
        lock (_lock)
        {
            if (_events.TryDequeue(out var action, out var due) && due.At > Elapsed)
            {
                (Elapsed, _turns, _reads) = (due.At, 0, 0);
            }

            while (_threads > 1 && _events.TryPeek(out _, out var next) && next.At <= Elapsed && !next.IsLast)
            {
                action += _events.Dequeue();
            }

            return action;
        }
    }

    private async ValueTask DrainAsync()
    {
        // Work that leaves the queue between two of these reads is seen by the next one.
        while (_threads > 1 && (ThreadPool.PendingWorkItemCount > 0 || !AreOthersIdle() || ThreadPool.PendingWorkItemCount > 0))
        {
            Thread.Yield();
        }

        while (_threads == 1 && ThreadPool.PendingWorkItemCount > 0 && ++_turns < MaxTurnsPerInstant)
        {
            await Task.Yield();
        }
    }

    private async Task WatchAsync(Task activity)
    {
        try
        {
            await activity;
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }
}
