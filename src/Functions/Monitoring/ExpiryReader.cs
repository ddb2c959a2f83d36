using Baton.Functions.Broadcasts;
using Baton.Functions.Moves;
using Baton.Functions.Operations;
using Baton.Functions.Replication;
using Baton.Functions.Topology;

namespace Baton.Functions.Monitoring;

/// <summary>
/// Collects the references from current state to operations. Only a running operation gains a reference, so one that appears after this
/// read belongs to an operation that is too young to expire.
/// </summary>
internal sealed class ExpiryReader(
    OperationStore operations,
    OlderOperations older,
    ReplicateConfigurationStore configurations,
    ClusterStateStore states,
    BroadcastStore broadcasts,
    LockStore locks,
    SwitchoverSchedule switchovers)
{
    /// <summary>What may be deleted of the history before <paramref name="cutoff"/>.</summary>
    public async Task<Expiry> ReadAsync(DateTimeOffset cutoff, CancellationToken cancellationToken)
    {
        // With a complete index, the listing also removes the index rows of finished runs. They must go before their ids are free again.
        await older.PlaceAllAsync(cancellationToken);
        var running = await operations.ListRunningAsync(cancellationToken);
        var configuration = await configurations.ReadAsync(cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        string?[] referenced =
        [
            // A repeated force update is answered with the promotion in force.
            configuration.ChangeId,

            // The notes of an abandoned handover decide whether writes resume.
            configuration.Role?.Handover?.OperationId,

            // A repeated removal is answered with the first one.
            .. state.Nodes.Where(n => n.Value.RemovedAt is not null).Select(n => SwitchoverOperationId.OfRemoval(n.Key)),

            // OrphanSweep would restart a failed broadcast that has no operation.
            .. (await broadcasts.ListIncompleteAsync(cancellationToken)).Select(t => BroadcastViews.OperationId(t.BroadcastId)),

            // A lock is released only when its owner is seen to have finished.
            .. (await locks.ListAsync(cancellationToken)).Select(l => l.Owner),
        ];
        return new Expiry(
            cutoff,
            running.ToDictionary(h => h.Id, StringComparer.Ordinal),
            referenced.OfType<string>().ToHashSet(StringComparer.Ordinal),
            configuration.Meta.Version,
            await switchovers.ReadAsync(cancellationToken));
    }
}
