using Baton.Core.Runtime;

namespace Baton.Functions.Cluster.Operations;

/// <summary>An orchestrator's exponential backoff, on durable timers.</summary>
internal sealed record Backoff(TimeSpan First, TimeSpan Longest)
{
    /// <summary>Rounds before an orchestrator calls ContinueAsNew. Each step replays the whole history, so it must stay short.</summary>
    public const int RoundsPerExecution = 50;

    /// <summary>After a failed append.</summary>
    public static Backoff Append { get; } = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(5));

    /// <summary>While another operation holds a lock.</summary>
    public static Backoff HeldLock { get; } = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1));

    /// <summary>Until a configuration arrives by replication.</summary>
    public static Backoff Arrival { get; } = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2));

    /// <summary>While a replica or its leader does not respond.</summary>
    public static Backoff Replica { get; } = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5));

    /// <summary>While a replica fetches. It is short because the activity has already waited.</summary>
    public static Backoff Transfer { get; } = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(50));

    /// <summary>Until new leaders confirm that they lead.</summary>
    public static Backoff Confirmation { get; } = new(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(2));

    /// <summary>Until replicas are in sync. Each poll reads the cluster state, which can be large.</summary>
    public static Backoff CatchUp { get; } = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(2));

    /// <summary>
    /// Retries for activities that only use storage, to outlast throttling or a restart. After the last one the instance fails, and the
    /// operation continues with its next attempt.
    /// </summary>
    public static TaskOptions Storage { get; } = TaskOptions.FromRetryPolicy(new RetryPolicy(
        maxNumberOfAttempts: 6,
        firstRetryInterval: TimeSpan.FromMilliseconds(100),
        backoffCoefficient: 2,
        maxRetryInterval: TimeSpan.FromSeconds(5)));

    /// <summary>Waits after round <paramref name="round"/>, counted from 0.</summary>
    public Task WaitAsync(TaskOrchestrationContext context, int round) =>
        context.CreateTimer(new ExponentialBackoff(First.TotalMilliseconds, Longest.TotalMilliseconds).Step(round), CancellationToken.None);
}
