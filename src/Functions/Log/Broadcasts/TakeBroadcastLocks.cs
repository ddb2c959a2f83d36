using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;

namespace Baton.Functions.Log.Broadcasts;

/// <summary>Who blocks the broadcast, or why it is rejected. With neither, it may be delivered.</summary>
internal sealed record BroadcastLocks(IReadOnlyList<string>? HeldBy = null, ApiError? Refused = null);

/// <summary>
/// Activity: takes a pending task's locks, then checks the cluster's role under them. On a secondary it keeps none, since they would block
/// a promotion. There an unsent broadcast is rejected, a half-delivered one waits, and a complete one runs its callback.
/// </summary>
internal sealed class TakeBroadcastLocks(
    BroadcastStore broadcasts, LockStore locks, ReplicateConfigurationStore configurations, ClusterOptions cluster, TimeProvider time)
{
    [Function(nameof(TakeBroadcastLocks))]
    public async Task<BroadcastLocks> RunAsync([ActivityTrigger] BroadcastInput input, CancellationToken cancellationToken)
    {
        var task = (await broadcasts.ReadUnlessCollectedAsync(input.BroadcastId, cancellationToken))?.Task;
        if (task is not { State: BroadcastState.Pending })
        {
            return new BroadcastLocks();
        }

        var keys = ResourceLocks.KeysOf(task.Message.ResourceKeys);
        if (await locks.TryAcquireAsync(input.OperationId, keys, cancellationToken) is { } heldBy)
        {
            return new BroadcastLocks(HeldBy: heldBy);
        }

        var stored = await configurations.ReadAsync(cancellationToken);
        if (ReplicateRoles.RoleOf(stored.Meta.Configuration, cluster.Id) != ClusterRole.Secondary)
        {
            return new BroadcastLocks();
        }

        if (task.Acks.Count > 0)
        {
            await locks.ReleaseAsync(input.OperationId, cancellationToken);
            return BroadcastRules.AllAcked(task)
                ? new BroadcastLocks()
                : new BroadcastLocks(HeldBy: ["this cluster to be a primary again, or to be promoted"]);
        }

        await broadcasts.UpdateAsync(input.BroadcastId, t => BroadcastRules.Refuse(t, time.GetUtcNow()), cancellationToken);
        return new BroadcastLocks(Refused: ApiError.ReplicateViolation("This cluster became a secondary before the broadcast started."));
    }
}
