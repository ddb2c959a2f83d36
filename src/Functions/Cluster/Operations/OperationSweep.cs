using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// Starts the next attempt of each operation whose current one is lost. Activities are idempotent, so it resumes where the last stopped.
/// <code>
/// the attempt's instance        cause                                         the sweep
/// is missing                    a crash between the head row and the start    starts the next attempt after a grace period
/// has run recently              it is working                                 does nothing
/// has stalled                   a slow activity; or a host died with its      terminates it, since it would resume beside the next
///                               message, which stays invisible for a minute   attempt; then as below
/// ended, but not the operation  exhausted retries, an operator, this sweep    starts the next attempt
/// </code>
/// A crash leaves a terminated instance or, once the next attempt is claimed, a missing one. The next sweep finds either. Of two concurrent
/// sweeps, the conditional write lets one start the attempt.
/// </summary>
internal sealed class OperationSweep(
    OperationStore operations,
    OperationStarter starter,
    LockStore locks,
    TimelineStore timeline,
    IEnumerable<IAbandonedOperation> cleanups,
    TimeProvider time,
    ILogger<OperationSweep> logger)
{
    /// <summary>After this many attempts the operation fails (<see cref="IAbandonedOperation"/>). A new request reopens it.</summary>
    public const int MaxAttempts = 20;

    /// <summary>How long an attempt may lack its instance, which is about to be started. It is short: a second start is harmless.</summary>
    public static readonly TimeSpan StartGrace = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long the first attempt's orchestrator may go without running. Durable timers and activities' timeouts are shorter. It doubles
    /// with each attempt, so that new attempts do not further delay work that is only slow.
    /// </summary>
    public static readonly TimeSpan FirstStallTimeout = TimeSpan.FromSeconds(15);

    public static readonly TimeSpan MaxStallTimeout = TimeSpan.FromMinutes(4);

    /// <summary>Stored data may have a running operation of this kind, which has no orchestration any more.</summary>
    private const string RemovedKind = "RecoverySession";

    /// <summary>Returns whether any operation was running.</summary>
    public async Task<bool> RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var failures = new List<Exception>();
        var running = await operations.ListRunningAsync(cancellationToken);
        foreach (var head in running)
        {
            try
            {
                await SweepAsync(client, head, cancellationToken);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                // One failure must not block the other operations.
                failures.Add(new InvalidOperationException($"Operation {head.Id} could not be swept: {e.Message}", e));
            }
        }

        await locks.ReleaseFinishedAsync(IsFinishedAsync, cancellationToken);
        if (failures.Count > 0)
        {
            throw new AggregateException(failures);
        }

        return running.Count > 0;
    }

    private async Task<bool> IsFinishedAsync(string operationId, CancellationToken cancellationToken) =>
        await operations.ReadHeadAsync(operationId, cancellationToken) is { Running: false };

    private async Task SweepAsync(DurableTaskClient client, OperationHead head, CancellationToken cancellationToken)
    {
        if (head.Kind == RemovedKind)
        {
            var error = new ApiError(ApiErrorCode.Unavailable, "The upgrade has ended it. A new session recovers the replica.");
            await operations.FinishAsync(new OperationEnd(head.Id, head.InstanceId, error), cancellationToken);
            return;
        }

        var instance = await client.GetInstanceAsync(head.InstanceId, getInputsAndOutputs: true, cancellationToken);
        var lost = instance is null
            ? time.GetUtcNow() - head.AttemptAt >= StartGrace ? "its orchestration is missing" : null
            : instance.RuntimeStatus switch
            {
                OrchestrationRuntimeStatus.Failed => $"its orchestration failed: {instance.SerializedOutput ?? "no details"}",
                OrchestrationRuntimeStatus.Terminated => "its orchestration was terminated",
                OrchestrationRuntimeStatus.Completed => "its orchestration completed without finishing the operation",
                OrchestrationRuntimeStatus.Running or OrchestrationRuntimeStatus.Pending
                    when time.GetUtcNow() - instance.LastUpdatedAt >= StallTimeoutOf(head) => "its orchestration stalled",
                _ => null,
            };
        if (lost is null)
        {
            return;
        }

        // The list is older than the instance's status, so the instance may have finished its operation since.
        if (await operations.ReadHeadAsync(head.Id, cancellationToken) is not { Running: true } current || current.Attempt != head.Attempt)
        {
            return;
        }

        if (instance is { IsCompleted: false })
        {
            await client.TerminateInstanceAsync(head.InstanceId, lost, cancellationToken);
        }

        if (current.Attempt - current.FirstAttempt + 1 >= MaxAttempts)
        {
            await AbandonAsync(current, lost, cancellationToken);
            return;
        }

        if (await operations.NextAttemptAsync(current, lost, cancellationToken) is { } next)
        {
            logger.LogWarning(
                "Operation {OperationId}: attempt {Attempt} failed ({Reason}); starting attempt {NextAttempt}",
                head.Id,
                head.Attempt,
                lost,
                next.Attempt);
            await starter.StartAgainAsync(client, next, cancellationToken);
        }
    }

    private static TimeSpan StallTimeoutOf(OperationHead head) =>
        new ExponentialBackoff(FirstStallTimeout.TotalMilliseconds, MaxStallTimeout.TotalMilliseconds)
            .Step(head.Attempt - head.FirstAttempt);

    private async Task AbandonAsync(OperationHead head, string lost, CancellationToken cancellationToken)
    {
        var cleanup = cleanups.FirstOrDefault(c => c.Kind == head.Kind);
        var outcome = cleanup is null ? null : await cleanup.UndoAsync(head.Id, cancellationToken);
        var reason =
            $"Failed after {MaxAttempts} attempts; the last one failed because {lost}. "
            + $"{(outcome is null ? string.Empty : $"{outcome} ")}Repeat the request to continue.";
        logger.LogError("Operation {OperationId}: {Reason}", head.Id, reason);
        await timeline.AddAsync(
            new TimelineEntry(
                $"{head.InstanceId}-failed", TimelineKinds.OperationFailed, head.AttemptAt, $"{head.Kind} {head.Id}: {reason}", head.Id)
                .RequestedBy(head.Order),
            cancellationToken);
        await operations.FinishAsync(
            new OperationEnd(head.Id, head.InstanceId, new ApiError(ApiErrorCode.Unavailable, reason)), cancellationToken);
    }
}
