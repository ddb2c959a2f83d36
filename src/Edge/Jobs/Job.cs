using Baton.Core.Runtime;

namespace Baton.Edge.Jobs;

/// <summary>Declares background work. The <see cref="JobRunner"/> runs it again and again, one run at a time.</summary>
/// <param name="Name">Names it in status, logs and metrics, such as <c>idle-expiry</c>. Parallel copies share a name.</param>
/// <param name="Fix">The operator's next step if it keeps failing, as a sentence.</param>
/// <param name="RunAsync">One run. It has failed if it throws, or calls <see cref="JobRun.Fail"/>.</param>
public sealed record Job(string Name, string Fix, Func<JobRun, Task> RunAsync)
{
    /// <summary>From the end of a run to the next. By default only <see cref="Signals"/> start another.</summary>
    public TimeSpan Interval { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>The first run waits for the interval too.</summary>
    public bool DelaysFirstRun { get; init; }

    /// <summary>Tasks that end the interval or the backoff early. They are taken before each run, so no change is missed.</summary>
    public Func<Task[]>? Signals { get; init; }

    /// <summary>When it runs; null for as long as the process does.</summary>
    public Func<JobScope>? Scope { get; init; }

    /// <summary>After a failed run. The default is 1 to 30 s, and no longer than the interval.</summary>
    public ExponentialBackoff? Backoff { get; init; }

    /// <summary>How long it may keep failing before status shows it. The default outlasts a failover or a restart.</summary>
    public TimeSpan Grace { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Status shows a run that has made no <see cref="JobRun.Progress"/> for this long; null for never.</summary>
    public TimeSpan? HungAfter { get; init; } = TimeSpan.FromMinutes(2);

    /// <inheritdoc cref="Core.Monitoring.Status.JobHealth.ForgetAfter"/>
    public TimeSpan? ForgetAfter { get; init; }

    /// <inheritdoc cref="Core.Monitoring.Status.JobHealth.IsPublic"/>
    public bool IsPublic { get; init; }

    /// <summary>Runs first at shutdown, while the listeners are open and all jobs run. Its token is the shutdown timeout.</summary>
    public Func<CancellationToken, Task>? BeforeShutdown { get; init; }

    /// <summary>Runs after the last run, before the jobs that were registered earlier are stopped.</summary>
    public Func<Task>? OnStop { get; init; }

    /// <summary>Runs when all jobs have stopped.</summary>
    public Func<Task>? AfterShutdown { get; init; }
}
