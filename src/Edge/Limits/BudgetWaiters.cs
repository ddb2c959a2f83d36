using Baton.Core.Log.Fairness;

namespace Baton.Edge.Limits;

/// <summary>The requests that wait for bytes of a budget. Small ones overtake large ones, but not for ever.</summary>
/// <param name="gate">The budget's lock, which also guards this.</param>
/// <param name="tryTake">Takes so many bytes if the budget has room. It is called under the lock.</param>
/// <param name="waits">Is told of every wait.</param>
public sealed class BudgetWaiters(Lock gate, Func<int, bool> tryTake, WaitMeter waits)
{
    private readonly FairScheduler<(int Bytes, TaskCompletionSource Granted)> _waiting = new();
    private long _lastFlow;

    /// <summary>Nobody waits. Read it under the lock.</summary>
    public bool IsEmpty => _waiting.Count == 0;

    /// <summary>Waits for room and takes it. False if <paramref name="giveUp"/> came first: then nothing was taken.</summary>
    public async ValueTask<bool> TakeAsync(int bytes, CancellationToken giveUp)
    {
        TaskCompletionSource granted;
        long flow;
        lock (gate)
        {
            if (IsEmpty && tryTake(bytes))
            {
                return true;
            }

            granted = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            flow = ++_lastFlow;
            _waiting.Enqueue((bytes, granted), flow, bytes);
            Grant();
        }

        waits.Enter();
        await granted.Task.WaitAsync(giveUp).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        waits.Leave();
        lock (gate)
        {
            if (!granted.Task.IsCompleted)
            {
                _waiting.Remove((bytes, granted), flow, bytes);
                Grant();
            }

            return granted.Task.IsCompleted;
        }
    }

    /// <summary>Serves the next requests for as long as they fit. Call it under the lock, whenever bytes were given back.</summary>
    public void Grant()
    {
        while (_waiting.TryPeek(out var next) && tryTake(next.Bytes))
        {
            _waiting.Dequeue().Granted.SetResult();
        }
    }
}
