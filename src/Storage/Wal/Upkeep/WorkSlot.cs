using Baton.Core.Log.Journals;
using Baton.Storage.Wal.Journals;

namespace Baton.Storage.Wal.Upkeep;

/// <summary>The <see cref="WorkState"/> of one piece of background work. Only the upkeep's loop uses it.</summary>
internal sealed class WorkSlot(TimeProvider time)
{
    private Task<Outcome> _last = Task.FromResult(new Outcome(HasFailed: false, time.GetTimestamp()));

    /// <summary>Completes when nothing is in flight. Never fails.</summary>
    public Task Ended => _last;

    public WorkState State => Last switch
    {
        null => WorkState.Running,
        { HasFailed: true } when SinceEnd < JournalBudget.Backoff => WorkState.BackingOff,
        _ => WorkState.Idle,
    };

    /// <summary>Zero while it runs.</summary>
    public TimeSpan SinceEnd => Last is { } last ? time.GetElapsedTime(last.At) : TimeSpan.Zero;

    private Outcome? Last => _last is { IsCompleted: true, Result: var outcome } ? outcome : null;

    /// <summary>Starts the work.</summary>
    /// <param name="work">The work.</param>
    /// <param name="failed">Reports its failure.</param>
    /// <param name="ended">Is set when <see cref="State"/> shows its end.</param>
    public void Start(Func<Task> work, Action<Exception> failed, Wakeup ended)
    {
        _last = RunAsync();
        _ = _last.ContinueWith(_ => ended.Set(), CancellationToken.None, TaskContinuationOptions.None, TaskScheduler.Default);

        async Task<Outcome> RunAsync()
        {
            try
            {
                await work().ConfigureAwait(false);
                return new Outcome(HasFailed: false, time.GetTimestamp());
            }
            catch (Exception failure)
            {
                failed(failure);
                return new Outcome(HasFailed: true, time.GetTimestamp());
            }
        }
    }

    private sealed record Outcome(bool HasFailed, long At);
}
