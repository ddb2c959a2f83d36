using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;
using Baton.Functions.Runtime;

namespace Baton.Functions.Failover;

/// <summary>
/// <c>POST /api/nodes/{nodeId}/failed</c>: a report that a node is gone, or that it cannot lead some of its channels, becomes one message
/// on the urgent queue. With <c>direct=true</c> it is handled here instead, and its sender repeats it after a crash.
/// </summary>
internal sealed class NodeFailed(
    ClusterAccess access,
    IMessageQueues queues,
    FailureReportHandler handler,
    ConditionalWrite conditional,
    TimeProvider time,
    IdSource ids)
{
    private const int MaxBodyBytes = 32 * 1024;

    /// <summary>Queues or handles the report, and responds with 202.</summary>
    [Function("NodeFailed")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = TopologyRoutes.ReportNodePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var nodeId = request.RouteId("nodeId");
        var report = await RequestBody.ReadAsync<NodeFailedRequest>(request, MaxBodyBytes, cancellationToken);
        return await AcceptAsync(request, nodeId, report, cancellationToken);
    }

    /// <summary><c>POST /api/gateway/nodes/{nodeId}/failed</c>: the same for a gateway, which may only report a suspicion.</summary>
    [Function("GatewayNodeFailed")]
    public async Task<IResult> FromGatewayAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = TopologyRoutes.ReportNodeAsGatewayPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireGateway(request);
        var nodeId = request.RouteId("nodeId");
        var report = await RequestBody.ReadAsync<NodeFailedRequest>(request, MaxBodyBytes, cancellationToken);
        return FailureReportHandler.KindOf(report.ObservedBy, report.Leaderships is not null) == FailureEvidenceKind.Suspicion
            ? await AcceptAsync(request, nodeId, report, cancellationToken)
            : throw new ApiException(
                ApiErrorCode.InvalidArgument,
                "A gateway can only report a node as unreachable: omit 'leaderships', and give the gateway's id as 'observedBy'.");
    }

    private async Task<IResult> AcceptAsync(HttpRequest request, string nodeId, NodeFailedRequest report, CancellationToken ct)
    {
        var message = FailureMessages.MessageOf(nodeId, report, time.GetUtcNow(), ids) with { Order = CommandAuthor.Current };
        if (request.QueryBoolean(InQuery.Direct.Name) != true)
        {
            await FailureMessages.EnqueueAsync(queues, message, ct);
        }
        else if (await conditional.RunAsync("the cluster state", token => handler.HandleAsync(message, isDirect: true, token), ct)
            == FailoverOutcome.UnknownNode)
        {
            throw new ApiException(ApiErrorCode.NotFound, $"There is no node '{nodeId}'.");
        }

        return Results.Json(new NodeFailedAccepted(message.EventId), BatonJson.Options, statusCode: StatusCodes.Status202Accepted);
    }
}
