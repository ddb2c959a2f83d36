using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Metadata;
using Baton.Functions.Monitoring;
using Baton.Functions.Pairs;
using Baton.Functions.Promotion.Witness;

namespace Baton.Functions;

/// <summary>
/// The only timer. It resumes work whose queue message was lost, runs the alerts' checks, and deletes expired data. A missed or
/// concurrent run is harmless.
/// </summary>
internal sealed class Backstop(
    OperationIndexBackfill operations,
    Sweep sweep,
    TopicHandover handover,
    WitnessReconciler witness,
    AlertChecks alerts,
    TombstoneSweep tombstones,
    DeletedLogSweep logs,
    HookDelivery hooks,
    RetentionSweep retention,
    TimeProvider time)
{
    [Function("Backstop")]
    public async Task RunAsync(
        [TimerTrigger("0 */5 * * * *")] TimerInfo timer, [DurableClient] DurableTaskClient client, CancellationToken cancellationToken)
    {
        // Deleted logs are collected hourly. The timer may fire slightly early.
        var isFullHour = time.GetUtcNow().AddMinutes(1).Minute < 5;
        Func<Task>[] parts =
        [
            () => operations.IndexAllAsync(cancellationToken),
            () => sweep.RunAsync(client, cancellationToken),
            () => handover.ResumeIfAbandonedAsync(cancellationToken),
            () => witness.RunAsync(client, reportedBy: null, cancellationToken),
            () => alerts.RunAsync(client, cancellationToken),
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
