using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Recovery;

internal sealed record ReconcileInput(string OperationId);

/// <summary>
/// Makes the nodes follow the cluster state, and restores the replication factor. It changes no leader or term, so the next pass
/// finishes what a crash has left. After a concurrent failover its calls fail harmlessly on their old term.
/// <code>
/// step      who changes what                                            a crash leaves
/// Plan      PlanReconcile: nothing                                      nothing
/// Nodes     ReconcileNodes: opens channels; circuit breakers            some channels open; opening is idempotent
/// Replicas  RepairReplicas, concurrently: the state, conditionally      the old state or the new one
/// Report    ReportReconcile: timeline row                               at most a second row for the same pass
/// (end)     FinishOperation: head row, unless requested again           a running head: the next attempt makes a pass
/// </code>
/// <para>
/// After a failover, a pass waits up to about ten seconds while the new leaders open their channels or their clients wait, unless one of
/// them could not be told. Unresponsive nodes add 1.7 s, however many there are.
/// </para>
/// </summary>
internal static class ReconcileOrchestration
{
    public const string Name = "Reconcile";

    /// <summary>One pass per execution.</summary>
    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<ReconcileInput>()!;
        var plan = await context.CallActivityAsync<ReconcilePlan>(nameof(PlanReconcile), input, Backoff.Storage);
        var repairing = context.CallActivityAsync<ReplicasRepaired>(nameof(RepairReplicas), input, Backoff.Storage);
        var visiting = NodesToReconcile.Split(plan.NodeIds)
            .Select(nodes => context.CallActivityAsync<IReadOnlyList<NodeReconciled>>(nameof(ReconcileNodes), nodes, Backoff.Storage))
            .ToList();
        var visited = await Task.WhenAll(visiting);
        var pass = new ReconcileToReport(input.OperationId, context.NewGuid(), plan, [.. visited.SelectMany(n => n)], await repairing);
        await context.CallActivityAsync(nameof(ReportReconcile), pass, Backoff.Storage);
        var end = new OperationEnd(input.OperationId, context.InstanceId, RequestsServed: plan.Requests);
        if (!await context.CallActivityAsync<bool>(nameof(FinishOperation), end, Backoff.Storage))
        {
            context.ContinueAsNew(input);
        }
    }
}
