using Baton.Core.Api;
using Baton.Core.Retries;
using Baton.Functions.Hosting;

namespace Baton.Functions.Operations;

/// <summary>
/// Finds operations whose present attempt is lost and starts the next one. Attempts pick up where the last stopped, because every activity
/// is idempotent.
/// <code>
/// the attempt's instance           what left it so                                       the sweep
/// none                             a crash between the head row and the start            starts the next attempt, after a grace
/// has had a turn lately            nothing: it is at work                                leaves it alone
/// runs, but had no turn for long   a host that died with its next message, which stays   ends it: it would go on beside the next
///                                  hidden for a minute; or an activity that takes long   attempt when its message is back; then as below
/// failed, terminated, or over      a fault that no retry got over, an operator, this     starts the next attempt
/// without ending the operation     sweep
/// </code>
/// A crash after an instance was ended leaves a terminated one, a crash after the next attempt was decided a missing one: the next sweep
/// finds either. Two sweeps at once: the conditional write of the attempt lets one of them start it.
/// </summary>
internal sealed class OperationSweep(
    OperationStore operations,
    OperationStarter starter,
    LockStore locks,
    TimelineStore timeline,
    IEnumerable<IAbandonedOperation> givenUp,
    TimeProvider time,
    ILogger<OperationSweep> logger)
{
    /// <summary>
    /// After so many attempts an operation is given up with its reason, and what it left half done is taken back (<see cref="IAbandonedOperation"/>);
    /// asking for it again reopens it.
    /// </summary>
    public const int MaxAttempts = 20;

    /// <summary>
    /// How long an attempt may be without an instance before it counts as lost: whoever decided it is about to start it. One that is
    /// started twice does no harm, so this need not be generous.
    /// </summary>
    public static readonly TimeSpan StartGrace = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long the first attempt may be without a turn. No orchestration waits that long for anything but an activity, and activities
    /// have shorter limits. Each further attempt has twice the time of the one before, up to <see cref="LongestSilence"/>: where work is
    /// slow and not lost, new attempts must not make it slower.
    /// </summary>
    public static readonly TimeSpan FirstSilence = TimeSpan.FromSeconds(15);

    /// <summary>No attempt is waited for longer.</summary>
    public static readonly TimeSpan LongestSilence = TimeSpan.FromMinutes(4);

    /// <summary>One sweep.</summary>
    /// <returns>Whether any operation was running.</returns>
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
                // One operation that cannot be looked at must not keep the others from their next attempt.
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
        var instance = await client.GetInstanceAsync(head.InstanceId, getInputsAndOutputs: true, cancellationToken);
        var lost = instance is null
            ? time.GetUtcNow() - head.AttemptAt >= StartGrace ? "its orchestration is missing" : null
            : instance.RuntimeStatus switch
            {
                OrchestrationRuntimeStatus.Failed => $"its orchestration failed: {instance.SerializedOutput ?? "no details"}",
                OrchestrationRuntimeStatus.Terminated => "its orchestration was terminated",
                OrchestrationRuntimeStatus.Completed => "its orchestration completed without finishing the operation",
                OrchestrationRuntimeStatus.Running or OrchestrationRuntimeStatus.Pending
                    when time.GetUtcNow() - instance.LastUpdatedAt >= SilenceOf(head) => "its orchestration stalled",
                _ => null,
            };
        if (lost is null)
        {
            return;
        }

        // An instance that ended just now may have ended its operation just before: the list is older than that.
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
            await GiveUpAsync(current, lost, cancellationToken);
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

    private static TimeSpan SilenceOf(OperationHead head) =>
        new ExponentialBackoff(FirstSilence.TotalMilliseconds, LongestSilence.TotalMilliseconds).Step(head.Attempt - head.FirstAttempt);

    private async Task GiveUpAsync(OperationHead head, string lost, CancellationToken cancellationToken)
    {
        var standing = givenUp.FirstOrDefault(g => g.Kind == head.Kind) is { } work ? await work.TakeBackAsync(head.Id, cancellationToken) : null;
        var reason =
            $"Failed after {MaxAttempts} attempts; the last one failed because {lost}. "
            + $"{(standing is null ? string.Empty : $"{standing} ")}Repeat the request to continue.";
        logger.LogError("Operation {OperationId}: {Reason}", head.Id, reason);
        await timeline.AddAsync(
            new TimelineEntry(
                $"{head.InstanceId}-failed", TimelineKinds.OperationFailed, head.AttemptAt, $"{head.Kind} {head.Id}: {reason}", head.Id)
                .OrderedBy(head.Order),
            cancellationToken);
        await operations.FinishAsync(new OperationEnd(head.Id, head.InstanceId, new ApiError(ApiErrorCode.Unavailable, reason)), cancellationToken);
    }
}
