using Baton.Functions.Broadcasts;
using Baton.Functions.ForcedPromotion;
using Baton.Functions.Monitoring;
using Baton.Functions.Operations;
using Baton.Functions.Replication;
using Baton.Functions.Topics;

namespace Baton.Functions;

/// <summary>
/// The one timer: finds work that nobody looks after because a message was lost, and collects what nobody needs any more. A run that is
/// lost, and two at once, leave what the next run goes on with.
/// </summary>
internal sealed class Backstop(
    OlderOperations operations,
    Sweep look,
    TopicHandover handover,
    WitnessReconciler witness,
    TombstoneSweep tombstones,
    DeletedLogSweep logs,
    HookDelivery hooks,
    RetentionSweep retention,
    TimeProvider time)
{
    /// <summary>One run.</summary>
    [Function("Backstop")]
    public async Task RunAsync(
        [TimerTrigger("0 */5 * * * *")] TimerInfo timer, [DurableClient] DurableTaskClient client, CancellationToken cancellationToken)
    {
        // Once an hour: that is how exact the retention of logs is. A timer may go off a moment early.
        var isFullHour = time.GetUtcNow().AddMinutes(1).Minute < 5;
        Func<Task>[] parts =
        [
            () => operations.PlaceRunningAsync(cancellationToken),
            () => look.RunAsync(client, cancellationToken),
            () => handover.ResumeIfAbandonedAsync(cancellationToken),
            () => witness.RunAsync(client, reportedBy: null, cancellationToken),
            () => tombstones.RunAsync(cancellationToken),
            () => hooks.RunAsync(cancellationToken),
            () => retention.RunAsync(client, cancellationToken),
            () => isFullHour ? logs.RunAsync(cancellationToken) : Task.CompletedTask,
        ];
        var failures = new List<Exception>();
        foreach (var part in parts)
        {
            try
            {
                await part();
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested)
            {
                failures.Add(e);
            }
        }

        if (failures.Count > 0)
        {
            throw new AggregateException(failures);
        }
    }
}
