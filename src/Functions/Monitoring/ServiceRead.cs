using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Baton.Storage;
using Baton.Storage.Status;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/status/service</c>: what the cluster cannot serve. It needs neither a gateway nor a metadata leader.</summary>
internal sealed class ServiceRead(BatonStorage storage, ClusterOptions cluster, NodeClient nodes, QueueHealth queues, TimeProvider time)
{
    [Function("ServiceRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.CheckServiceAtControlPlanePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        request.HttpContext.Response.Headers.CacheControl = "no-store";
        var reading = new ServiceReader(storage, cluster.Id, time).ReadAsync(AskAsync, cancellationToken);
        var checking = queues.CheckAsync(cancellationToken);
        await Task.WhenAll(reading, checking);
        var report = await reading;

        // Without the storage, the queues' functions cannot complete their messages either.
        var ofQueues = report.IsStorageDown ? [] : await checking;
        return Results.Json(report with { Problems = [.. report.Problems, .. ofQueues] }, BatonJson.Options);

        async Task<NodeProblems> AskAsync(string nodeId, Uri endpoint)
        {
            try
            {
                return new NodeProblems(nodeId, await nodes.ProblemsAsync(endpoint, cancellationToken));
            }
            catch (NodeCallException e)
            {
                return new NodeProblems(nodeId, null, e.Status == StatusCodes.Status404NotFound ? null : e.Message);
            }
        }
    }
}
