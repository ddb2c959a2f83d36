using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;
using Baton.Edge.StatusPage;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;
using Baton.Storage.Status;

namespace Baton.Functions.Monitoring;

/// <summary>The status page and its data. An open page keeps the app from scaling to zero; a gateway's page does not.</summary>
internal sealed class StatusRead(StatusReader reader, MirrorNodes nodes)
{
    /// <summary><c>GET /api/status</c>: the page.</summary>
    [Function("StatusPage")]
    public static Task<IResult> PageAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = MonitoringRoutes.OpenStatusPageOfControlPlanePath)]
        HttpRequest request) =>
        Task.FromResult(StatusPageFiles.Answer(request.HttpContext));

    /// <summary><c>GET /api/status/files/{name}</c>: the page's assets.</summary>
    [Function("StatusPageFile")]
    public static Task<IResult> FileAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = MonitoringRoutes.ReadStatusFileOfControlPlanePath)]
        HttpRequest request) =>
        Task.FromResult(StatusPageFiles.Answer(request.HttpContext, request.RouteId("name")));

    /// <summary><c>GET /api/status/cluster</c>: the cluster's status.</summary>
    [Function("StatusRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadStatusAtControlPlanePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        request.HttpContext.Response.Headers.CacheControl = "no-store";
        var status = await reader.ReadAsync(cancellationToken);
        var mirror = status.Role == ClusterRole.Standalone ? null : await nodes.StatusAsync(withPartitions: false, cancellationToken);
        return Results.Json(status with { Mirror = mirror?.Topics is null ? null : mirror }, BatonJson.Options);
    }
}
