using Baton.Core.Cluster;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Recovery;

/// <summary>Why a pass does not call a node.</summary>
internal enum SkipReason
{
    /// <summary>It is marked failed, and has not joined again.</summary>
    Failed,

    /// <summary>An operator has removed it.</summary>
    Removed,

    /// <summary>Its heartbeat has timed out.</summary>
    Silent,

    /// <summary>Recent calls have failed, and its backoff has not ended.</summary>
    CircuitOpen,
}

internal sealed record SkippedNode(string NodeId, SkipReason Reason);

/// <summary>The nodes of a pass. <paramref name="Requests"/> is the operation's request count before the state was read.</summary>
internal sealed record ReconcilePlan(
    long Requests, DateTimeOffset StartedAt, IReadOnlyList<string> NodeIds, IReadOnlyList<SkippedNode> Skipped);

/// <summary>Activity: chooses the nodes that a pass calls, and skips those that would not respond.</summary>
internal sealed class PlanReconcile(
    OperationStore operations,
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    CircuitStore circuits,
    FailoverOptions options,
    TimeProvider time)
{
    [Function(nameof(PlanReconcile))]
    public async Task<ReconcilePlan> RunAsync([ActivityTrigger] ReconcileInput input, CancellationToken cancellationToken)
    {
        var startedAt = time.GetUtcNow();
        await operations.RecordStepAsync(input.OperationId, 1, "Plan", null, cancellationToken);

        // Before the state: this pass does not serve a later request.
        var head = await operations.ReadHeadAsync(input.OperationId, cancellationToken)
            ?? throw new InvalidOperationException($"There is no operation {input.OperationId}.");
        var state = (await states.ReadAsync(cancellationToken)).State;
        var lastHeard = await heartbeats.ReadAllAsync(cancellationToken);
        var known = await circuits.ReadAllAsync(cancellationToken);
        var now = time.GetUtcNow();
        var nodes = state.Nodes
            .OrderBy(n => n.Key, StringComparer.Ordinal)
            .Select(n => (
                Id: n.Key,
                Skip: Skip(n.Value, lastHeard.TryGetValue(n.Key, out var at) ? at : null, known.GetValueOrDefault(n.Key), now)))
            .ToList();
        var plan = new ReconcilePlan(
            head.Requests,
            startedAt,
            [.. nodes.Where(n => n.Skip is null).Select(n => n.Id)],
            [.. nodes.Where(n => n.Skip is not null).Select(n => new SkippedNode(n.Id, n.Skip!.Value))]);
        await operations.RecordStepAsync(
            input.OperationId, 2, "Nodes", $"{plan.NodeIds.Count} nodes, {plan.Skipped.Count} skipped", cancellationToken);
        return plan;
    }

    private SkipReason? Skip(NodeState node, DateTimeOffset? lastHeard, NodeCircuit? circuit, DateTimeOffset now) =>
        node.RemovedAt is not null ? SkipReason.Removed
        : node.Failed ? SkipReason.Failed
        : lastHeard is not { } at || now - at >= options.HeartbeatTimeout ? SkipReason.Silent
        : circuit?.Allows(now) == false ? SkipReason.CircuitOpen
        : null;
}
