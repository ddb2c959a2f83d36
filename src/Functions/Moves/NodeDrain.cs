using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Topology;
using Rules = Baton.Core.Cluster.Switchover;

namespace Baton.Functions.Moves;

/// <summary>
/// <c>POST /api/nodes/{nodeId}/drain</c>: others lead what a node leads, and it is given nothing more
/// (<see cref="NodeDrainOrchestration"/>).
/// </summary>
internal sealed class NodeDrain(ClusterStateStore states, OperationStarter starter, PlacementOptions placement)
{
    /// <summary>Starts it, or joins the same one.</summary>
    [Function("NodeDrain")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "nodes/{nodeId}/drain")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var nodeId = request.RouteId("nodeId");
        if (Rules.Drain((await states.ReadAsync(cancellationToken)).State, nodeId, placement.LeaderPolicy).Error is { } refused)
        {
            throw refused.ToException();
        }

        // From here on the caller's disconnect changes nothing.
        var id = SwitchoverOperationId.OfDrain(nodeId);
        var input = new DrainInput(id, nodeId);
        var head = await starter.RequestAsync(
            client, id, NodeDrainOrchestration.Name, input, OperationStarter.Always, CancellationToken.None);
        return Accepted.Of(request, head);
    }
}

/// <summary>
/// <c>DELETE /api/nodes/{nodeId}/drain</c>: the node may be given channels again. What has moved stays where it is until a rebalance.
/// </summary>
internal sealed class NodeUndrain(ClusterStateStore states, OperationStore operations, TimelineStore timeline, TimeProvider time)
{
    /// <summary>Takes the draining back. Done again, it changes nothing.</summary>
    [Function("NodeUndrain")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = "nodes/{nodeId}/drain")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var nodeId = request.RouteId("nodeId");
        foreach (var id in new[] { SwitchoverOperationId.OfRemoval(nodeId), SwitchoverOperationId.OfDrain(nodeId) })
        {
            if (await operations.ReadHeadAsync(id, cancellationToken) is { Running: true })
            {
                throw new ApiException(
                    ApiErrorCode.Conflict, $"Node '{nodeId}' is being drained: wait for operation {id} to finish.");
            }
        }

        SwitchoverResult result = null!;
        await states.UpdateAsync(
            s =>
            {
                result = Rules.Undrain(s, nodeId);
                return result.State;
            },
            cancellationToken);
        if (result.Error is { } refused)
        {
            throw refused.ToException();
        }

        if (result.Changed)
        {
            var id = $"undrained-{result.State.Version}-{nodeId}";
            var entry = new TimelineEntry(
                id, TimelineKinds.NodeDrained, time.GetUtcNow(), $"Node {nodeId} is eligible for leadership again.");
            await timeline.AddAsync(entry.OrderedBy(CommandAuthor.Present), cancellationToken);
        }

        return Results.Json(new NodeUndrained(nodeId, result.Changed), BatonJson.Options);
    }
}
