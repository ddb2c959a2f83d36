using Baton.Functions.Cluster;

namespace Baton.Functions.Recovery;

internal sealed record NodesToReconcile(IReadOnlyList<string> NodeIds)
{
    /// <summary>An activity for each node would fill the host's 16 activity slots with dead nodes, and delay a promotion.</summary>
    public const int MaxActivities = 4;

    private const int NodesPerActivity = 16;

    /// <summary>Splits nodes evenly among activities.</summary>
    public static IReadOnlyList<NodesToReconcile> Split(IReadOnlyList<string> nodeIds)
    {
        var groups = Math.Clamp((nodeIds.Count + NodesPerActivity - 1) / NodesPerActivity, 0, MaxActivities);
        return [.. Enumerable.Range(0, groups).Select(group => new NodesToReconcile([.. nodeIds.Where((_, i) => i % groups == group)]))];
    }
}

/// <summary>Activity: reconciles nodes concurrently, so that many dead nodes cost no more time than one.</summary>
internal sealed class ReconcileNodes(ClusterStateStore states, NodeReconciler reconciler)
{
    [Function(nameof(ReconcileNodes))]
    public async Task<IReadOnlyList<NodeReconciled>> RunAsync([ActivityTrigger] NodesToReconcile nodes, CancellationToken cancellationToken)
    {
        var state = (await states.ReadAsync(cancellationToken)).State;
        return await Task.WhenAll(
            nodes.NodeIds.Where(state.Nodes.ContainsKey).Select(n => reconciler.RunAsync(state, n, cancellationToken)));
    }
}
