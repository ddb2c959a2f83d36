using Baton.Core.Monitoring.Status;

namespace Baton.Edge.Jobs;

/// <summary>What one run of a <see cref="Job"/> knows, and can tell the runner. A run that just returns has succeeded.</summary>
public sealed class JobRun
{
    private readonly JobHealth _health;
    private readonly Action _succeeded;

    internal JobRun(JobHealth health, Action succeeded, int retries, CancellationToken token) =>
        (_health, _succeeded, Retries, Token) = (health, succeeded, retries, token);

    /// <summary>Cancelled when the job stops or its scope ends. Without a scope it stays valid after the run.</summary>
    public CancellationToken Token { get; }

    /// <summary>How many runs in a row have failed or backed off before this one.</summary>
    public int Retries { get; }

    /// <summary>Replaces the interval or the backoff after this run.</summary>
    public TimeSpan? NextAfter { get; set; }

    internal JobOutcome Outcome { get; private set; }

    internal string? Reason { get; private set; }

    internal bool IsLast { get; private set; }

    /// <summary>A long run has done a part of its work. That counts as a success.</summary>
    public void Progress()
    {
        _succeeded();
        _health.Began();
    }

    /// <summary>Waits for work. The run does not count as hung meanwhile.</summary>
    public async Task IdleAsync(Task work)
    {
        _health.Paused();
        await work.WaitAsync(Token);
        _health.Began();
    }

    /// <summary>The run has failed, although it returns.</summary>
    /// <param name="reason">Why, for operators.</param>
    public void Fail(string reason) => (Outcome, Reason) = (JobOutcome.Failed, reason.TrimEnd('.'));

    /// <summary>The next run waits for the backoff, but status shows no failure: it is not this job's, or is reported elsewhere.</summary>
    /// <param name="reason">What to log; null for nothing.</param>
    public void BackOff(string? reason = null) => (Outcome, Reason) = (JobOutcome.BackedOff, reason?.TrimEnd('.'));

    /// <summary>No run follows. If this one fails, status shows that until the process ends.</summary>
    public void Finish() => IsLast = true;
}

/// <summary>How a run ended.</summary>
internal enum JobOutcome
{
    Succeeded,
    BackedOff,
    Failed,
}
