using Baton.Core.Http.Routes;
using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Repair;

/// <summary><c>POST /api/nodes/{nodeId}/repair</c>: one call to a node's job, for a caller that polls it without an operation.</summary>
internal sealed class NodeRepair(ClusterStateStore states, RepairCalls calls)
{
    private const int MaxBodyBytes = 4 * 1024 * 1024;

    /// <summary>Starts a step of a repair job, or tells how far it is.</summary>
    [Function("NodeRepair")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = RecoveryRoutes.RepairNodePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var nodeId = request.RouteId("nodeId");
        var body = await RequestBody.ReadAsync<RepairRequest>(request, MaxBodyBytes, cancellationToken);
        var state = (await states.ReadAsync(cancellationToken)).State;
        if (!state.Nodes.ContainsKey(nodeId))
        {
            throw new ApiException(ApiErrorCode.NotFound, $"There is no node '{nodeId}'.");
        }

        try
        {
            var call = new RepairCall(nodeId, body, body.Scan, CommandAuthor.Current, OperationId: null);
            return Results.Json(await calls.SendAsync(state, call, cancellationToken), BatonJson.Options);
        }
        catch (NodeCallException e)
        {
            throw e switch
            {
                { Status: 404 } when body.Scan is not null =>
                    new ApiException(ApiErrorCode.Conflict, $"Node '{nodeId}' runs a version without repairs. Upgrade it first."),
                { Status: 400, Problem: { } problem } => new ApiException(ApiErrorCode.InvalidArgument, problem.Detail),
                { Status: 404 or 409, Problem: { } problem } => new ApiException(ApiErrorCode.Conflict, problem.Detail),
                _ => new ApiException(ApiErrorCode.Unavailable, $"Node '{nodeId}' did not accept the repair request: {e.Message}"),
            };
        }
    }
}
