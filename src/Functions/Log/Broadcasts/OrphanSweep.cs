using Baton.Core.Log.Broadcasts;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>Starts broadcasts whose process died between storing the task and starting the operation.</summary>
internal sealed class OrphanSweep(
    BroadcastStore broadcasts, OperationStore operations, OperationStarter starter, TimeProvider time, ILogger<OrphanSweep> logger)
{
    /// <summary>A younger task is left to the process that stored it. A second start is harmless.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    private const int MaxPerRun = 1_000;

    /// <summary>Returns whether another sweep is needed: a task is too young, or was just started.</summary>
    public async Task<bool> RunAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var isMore = false;

        // A configuration change has its operation before its task.
        var pending = await broadcasts.ListAsync(BroadcastState.Pending, MaxPerRun, cancellationToken);
        foreach (var task in pending.Where(t => !BroadcastRules.IsConfigChange(t.Message)))
        {
            if (now - task.CreatedAt < Grace)
            {
                isMore = true;
                continue;
            }

            if (await operations.ReadHeadAsync(BroadcastViews.OperationId(task.BroadcastId), cancellationToken) is null)
            {
                logger.LogWarning("Broadcast {BroadcastId} was stored but never started; starting it now", task.BroadcastId);
                await BroadcastOrchestration.StartAsync(starter, client, task.BroadcastId, cancellationToken);
                isMore = true;
            }
        }

        return isMore;
    }
}
