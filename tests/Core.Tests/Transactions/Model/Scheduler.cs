using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;

namespace Baton.Core.Tests.Transactions.Model;

/// <summary>Runs the model's activities on one thread, in simulated time and in an order that only the seed decides.</summary>
internal sealed class Scheduler(int seed)
{
    private const int CallTimeout = 30;

    private readonly List<Wait> _waits = [];
    private readonly List<Task> _activities = [];

    public Random Random { get; } = new(seed);

    public long Now { get; private set; }

    /// <summary>Of 100 messages so many are lost, as many repeated, and as many very late.</summary>
    public int FaultPercent { get; set; }

    /// <summary>Requests that have not arrived yet.</summary>
    public int InFlight { get; private set; }

    public bool Chance(int percent) => Random.Next(100) < percent;

    public T Pick<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    /// <summary>Runs until <paramref name="main"/> ends or any activity fails.</summary>
    public void Run(Func<Task> main)
    {
        // Without the test runner's context a task's continuation runs inline.
        Exception? failure = null;
        var thread = new Thread(() => failure = Record.Exception(() => Loop(main())));
        thread.Start();
        thread.Join();
        if (failure is not null)
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    public void Start(Task activity) => _activities.Add(activity);

    /// <summary>Its result is whether the condition holds.</summary>
    public Wait Until(Func<bool> condition, long timeout = int.MaxValue) => new(this, condition, Now + timeout);

    public Wait Sleep(int least, int most) => new(this, null, Now + Random.Next(least, most + 1));

    /// <summary>One attempt over the network; null if it has no response in time. It may still arrive, also twice.</summary>
    public async Task<T?> CallAsync<T>(Func<Task<T?>> serveAsync)
        where T : class
    {
        var (response, hasEnded) = (default(T), false);
        for (var copies = Chance(FaultPercent) ? 0 : Chance(FaultPercent) ? 2 : 1; copies > 0; copies--)
        {
            Start(DeliverAsync(isLate: copies == 2 || Chance(FaultPercent)));
        }

        await Until(() => hasEnded, CallTimeout);
        return response;

        async Task DeliverAsync(bool isLate)
        {
            InFlight++;
            await Sleep(1, !isLate ? 2 : Chance(80) ? 120 : 1_500);
            InFlight--;
            var served = await serveAsync();
            if (!hasEnded && !Chance(FaultPercent))
            {
                (response, hasEnded) = (served, true);
            }
        }
    }

    private void Loop(Task main)
    {
        Start(main);
        while (!main.IsCompleted)
        {
            if (TakeReady() is { } wait)
            {
                wait.Continuation!();
                continue;
            }

            EndActivities();
            Now = _waits.Min(w => w.Deadline);
        }

        EndActivities();
    }

    private void EndActivities()
    {
        if (_activities.Find(a => a.IsFaulted) is { Exception.InnerException: { } failure })
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        _activities.RemoveAll(a => a.IsCompleted);
    }

    private Wait? TakeReady()
    {
        for (int first = Random.Next(_waits.Count), i = 0; i < _waits.Count; i++)
        {
            var at = (first + i) % _waits.Count;
            if (_waits[at] is var wait && (wait.Deadline <= Now || wait.GetResult()))
            {
                _waits.RemoveAt(at);
                return wait;
            }
        }

        return null;
    }

    internal sealed class Wait(Scheduler scheduler, Func<bool>? condition, long deadline) : INotifyCompletion
    {
        public long Deadline => deadline;

        public Action? Continuation { get; private set; }

        public bool IsCompleted => GetResult();

        public Wait GetAwaiter() => this;

        public bool GetResult() => condition?.Invoke() == true;

        public void OnCompleted(Action continuation)
        {
            Continuation = continuation;
            scheduler._waits.Add(this);
        }
    }
}
