using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Telemetry;
using Baton.Functions.Runtime;

namespace Baton.Functions.Failover;

/// <summary>
/// <c>POST /api/nodes/{nodeId}/heartbeat</c>: a stopping node asks for its channels to be moved. The failover's fast path runs within this
/// request. After a crash the node retries. If the state was already written, the retry changes nothing and gets the same response.
/// </summary>
internal sealed class NodeLeave(ClusterAccess access, FastPath fastPath, ConditionalWrite conditional)
{
    private const int MaxBodyBytes = 8 * 1024 * 1024;

    [Function("NodeLeave")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = TopologyRoutes.LeavePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var nodeId = request.RouteId("nodeId");
        var heartbeat = await RequestBody.ReadAsync<HeartbeatRequest>(request, MaxBodyBytes, cancellationToken);
        if (!heartbeat.Leaving)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'leaving' must be true: nodes write other heartbeats to table Nodes.");
        }

        using var span = FailoverTrace.Begin(FastPath.Span)?.SetTag("baton.node", nodeId);
        var evidence = new FailureEvidence(nodeId, FailureEvidenceKind.Leaving, heartbeat.Incarnation);

        // No queue redelivers this report, and nodes that stop together conflict more than once.
        var plan = await conditional.RunAsync(
            "the cluster state",
            ct => fastPath.RunAsync(evidence, $"leaving-{heartbeat.Incarnation}-{nodeId}", "it is stopping", observedAt: null, ct),
            cancellationToken);
        return Results.Json(Assignments.AnswerLeaving(plan.State, nodeId, heartbeat), BatonJson.Options);
    }
}
