using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Jobs;

/// <summary>Runs one job.</summary>
/// <remarks>
/// <code>
/// the run                     its last failure    the next run
/// returns                     is forgotten        after the interval, or at a signal
/// throws or fails             is replaced         after the backoff, or at a signal
/// backs off                   is forgotten        after the backoff, or at a signal
/// is overtaken by its scope   is forgotten        when a scope is active
/// </code>
/// </remarks>
public sealed class JobLoop(Job job, TimeProvider time, Random random, ILogger log) : IDisposable
{
    private static readonly ExponentialBackoff DefaultBackoff = new(FirstMs: 1_000, MaxMs: 30_000);

    private readonly CancellationTokenSource _stop = new();
    private readonly JobLog _log = new(job, time, log);
    private bool _isDelayed = job.DelaysFirstRun;
    private bool _isFinished;
    private int _retries;

    /// <summary>What it runs.</summary>
    public Job Job => job;

    /// <summary>The job's last failure.</summary>
    public JobHealth Health { get; } = new(job.Name, job.Fix, time)
    {
        Grace = job.Grace,
        HungAfter = job.HungAfter,
        ForgetAfter = job.ForgetAfter,
        IsPublic = job.IsPublic,
    };

    /// <summary>Completes when the job has finished or stopped. It never fails.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Starts the job on the thread pool, and returns at once.</summary>
    public void Start()
    {
        var stopping = _stop.Token;
        Completion = Task.Run(() => LoopAsync(stopping), CancellationToken.None);
    }

    /// <summary>Cancels the job and waits for its end, or until <paramref name="timeout"/> is cancelled.</summary>
    public async Task StopAsync(CancellationToken timeout)
    {
        Cancel();
        await Completion.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Cancels the job without waiting.</summary>
    public void Dispose()
    {
        Cancel();
        _stop.Dispose();
    }

    /// <summary>Runs a step of the shutdown. Its failure must not keep the later steps from running.</summary>
    internal async Task ShutDownAsync(Func<Task?> step)
    {
        try
        {
            await (step() ?? Task.CompletedTask);
        }
        catch (Exception e)
        {
            _log.FailedToStop(e);
        }
    }

    private void Cancel()
    {
        if (!_stop.IsCancellationRequested)
        {
            _stop.Cancel();
        }
    }

    private async Task LoopAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            var (scope, wakers, delay) = (new JobScope(IsActive: true, Ended: null), Array.Empty<Task>(), Timeout.InfiniteTimeSpan);
            try
            {
                scope = job.Scope?.Invoke() ?? scope;
                wakers = scope.Ended is { } ended ? [ended] : [];
                if (scope.IsActive)
                {
                    wakers = job.Signals is null ? wakers : [.. wakers, .. job.Signals()];
                    delay = _isDelayed ? job.Interval : await RunAsync(scope.Ended, stopping);
                    _isDelayed = false;
                }
            }
            catch (Exception e)
            {
                delay = Failed(JobHealth.ReasonOf(e), e);
            }

            if (_isFinished)
            {
                return;
            }

            await WaitAsync(wakers, delay, stopping);
            if (scope.Ended is { IsCompleted: true })
            {
                Succeeded();
            }
        }

        await ShutDownAsync(() => job.OnStop?.Invoke());
    }

    /// <returns>The delay before the next run.</returns>
    private async Task<TimeSpan> RunAsync(Task? scopeEnded, CancellationToken stopping)
    {
        using var scoped = scopeEnded is null ? null : CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var run = new JobRun(Health, Succeeded, _retries, scoped?.Token ?? stopping);
        Exception? failure = null;
        Health.Began();
        try
        {
            var running = job.RunAsync(run);
            if (scoped is not null && await Task.WhenAny(running, scopeEnded!) != running)
            {
                await scoped.CancelAsync();
            }

            await running;
        }
        catch (Exception e)
        {
            failure = e;
            run.Fail(JobHealth.ReasonOf(e));
        }

        if (stopping.IsCancellationRequested || scopeEnded is { IsCompleted: true })
        {
            Health.Paused();
            return TimeSpan.Zero;
        }

        _isFinished = run.IsLast;
        var delay = Record(run, failure);
        return run.NextAfter ?? delay;
    }

    private TimeSpan Record(JobRun run, Exception? failure)
    {
        switch (run.Outcome)
        {
            case JobOutcome.Failed when run.IsLast:
                Health.Failed(run.Reason!, isFinal: true);
                _log.GaveUp(run.Reason!);
                return Timeout.InfiniteTimeSpan;
            case JobOutcome.Failed:
                return Failed(run.Reason!, failure);
            case JobOutcome.BackedOff:
                Health.Succeeded();
                if (run.Reason is { } reason)
                {
                    _log.Failed(reason, failure: null);
                }

                return NextBackoff();
            default:
                Succeeded();
                return job.Interval;
        }
    }

    private void Succeeded()
    {
        _retries = 0;
        Health.Succeeded();
        _log.Succeeded();
    }

    private TimeSpan Failed(string reason, Exception? failure)
    {
        Health.Failed(reason);
        _log.Failed(reason, failure);
        return NextBackoff();
    }

    private TimeSpan NextBackoff()
    {
        var delay = (job.Backoff ?? DefaultBackoff).Delay(_retries++, random);
        return job.Backoff is null && job.Interval > TimeSpan.Zero && job.Interval < delay ? job.Interval : delay;
    }

    // The timer is one of the tasks, so that a signal which never comes does not keep a continuation for each wait.
    private async Task WaitAsync(Task[] wakers, TimeSpan delay, CancellationToken stopping)
    {
        if ((delay != Timeout.InfiniteTimeSpan && delay < TimeSpan.FromMilliseconds(1)) || Array.Exists(wakers, w => w.IsCompleted))
        {
            // A job whose runs complete synchronously must not keep its thread.
            await Task.Yield();
            return;
        }

        using var over = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var timer = Task.Delay(delay, time, over.Token);
        if (await Task.WhenAny([.. wakers, timer]) != timer)
        {
            await over.CancelAsync();
        }
    }
}
