using Baton.Core.Pairs.Configuration;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Moves;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Pairs;

namespace Baton.Functions.Monitoring;

/// <summary>What one sweep may delete: history from before the cutoff that no current state refers to.</summary>
/// <param name="Cutoff">Now, less the retention.</param>
/// <param name="Running">The operations that have not finished, by id.</param>
/// <param name="Referenced">Operations that current state names.</param>
/// <param name="ConfigurationVersion">The version of the replicate configuration in force.</param>
/// <param name="Switchover">The switchover that waits for its time.</param>
internal sealed record Expiry(
    DateTimeOffset Cutoff,
    IReadOnlyDictionary<string, OperationHead> Running,
    IReadOnlySet<string> Referenced,
    long ConfigurationVersion,
    ScheduledSwitchover? Switchover)
{
    /// <summary>
    /// Whether an operation stays whatever its age. The id of a configuration change holds the version that it starts from. While that
    /// version is in force, a repeated request resumes the failed change from its notes. Afterwards no request gets that id again.
    /// </summary>
    public bool IsReferenced(string operationId) =>
        Referenced.Contains(operationId)
        || operationId.StartsWith($"alter-{ConfigurationVersion}-", StringComparison.Ordinal)
        || operationId.StartsWith($"promote-{ConfigurationVersion}-", StringComparison.Ordinal);

    /// <summary>Whether the operation has finished before the cutoff, and nothing refers to it.</summary>
    public bool IsExpired(OperationHead head) => !head.Running && (head.FinishedAt ?? head.AttemptAt) < Cutoff && !IsReferenced(head.Id);

    /// <summary>Whether an old log entry stays with its operation. The entries of a reused id's earlier runs do not.</summary>
    public bool KeepsEntry(string operationId, DateTimeOffset at) =>
        IsReferenced(operationId) || (Running.TryGetValue(operationId, out var head) && (head.FirstAttempt == 1 || at >= head.StartedAt));
}

/// <summary>
/// Collects the references from current state to operations. Only a running operation gains a reference, so one that appears after this
/// read belongs to an operation that is too young to expire.
/// </summary>
internal sealed class ExpiryReader(
    OperationStore operations,
    OperationIndexBackfill older,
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
        await older.IndexAllAsync(cancellationToken);
        var running = await operations.ListRunningAsync(cancellationToken);
        var configuration = await configurations.ReadAsync(cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        string?[] referenced =
        [
            // A repeated force update returns the current promotion.
            configuration.ChangeId,

            // The notes of an abandoned handover decide whether writes resume.
            configuration.Role?.Handover?.OperationId,

            // A repeated removal returns the first one.
            .. state.Nodes.Where(n => n.Value.RemovedAt is not null).Select(n => MoveOperationId.OfRemoval(n.Key)),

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
