using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;

namespace Baton.Functions.Monitoring;

/// <summary>The metadata leader's reports on topics and groups, for the control plane's status page.</summary>
internal sealed class LeaderReports(ClusterStateStore states, NodeClient nodes)
{
    /// <summary>What is passed on. A query may also have the function key.</summary>
    private static readonly string[] QueryNames = ["name", "search", "sort", "skip", "max"];

    /// <summary><c>GET /api/status/lag</c>: consumer lag.</summary>
    [Function("LagRead")]
    public Task<IResult> LagAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadLagAtControlPlanePath)] HttpRequest request,
        CancellationToken ct) =>
        ReadAsync(request, StatusRoutes.ReadLag, "lag", ct);

    /// <summary><c>GET /api/status/topics</c>: a page of topics.</summary>
    [Function("TopicsReport")]
    public Task<IResult> TopicsAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadTopicsReportAtControlPlanePath)] HttpRequest request,
        CancellationToken ct) =>
        ReadAsync(request, StatusRoutes.ReadTopicsReport, "topics", ct);

    /// <summary><c>GET /api/status/topic</c>: one topic.</summary>
    [Function("TopicReport")]
    public Task<IResult> TopicAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadTopicReportAtControlPlanePath)] HttpRequest request,
        CancellationToken ct) =>
        ReadAsync(request, StatusRoutes.ReadTopicReport, "topic", ct);

    /// <summary><c>GET /api/status/groups</c>: a page of groups.</summary>
    [Function("GroupsReport")]
    public Task<IResult> GroupsAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadGroupsReportAtControlPlanePath)] HttpRequest request,
        CancellationToken ct) =>
        ReadAsync(request, StatusRoutes.ReadGroupsReport, "groups", ct);

    /// <summary><c>GET /api/status/group</c>: one group.</summary>
    [Function("GroupReport")]
    public Task<IResult> GroupAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadGroupReportAtControlPlanePath)] HttpRequest request,
        CancellationToken ct) =>
        ReadAsync(request, StatusRoutes.ReadGroupReport, "group", ct);

    private async Task<IResult> ReadAsync<T>(HttpRequest request, HttpRoute<T> route, string report, CancellationToken ct)
    {
        request.HttpContext.Response.Headers.CacheControl = "no-store";
        var leader = MetadataChannel.LeaderIn((await states.ReadAsync(ct)).State)
            ?? throw new ApiException(ApiErrorCode.Unavailable, "the metadata has no leader");
        var query = QueryString.Create(request.Query.Where(q => QueryNames.Contains(q.Key, StringComparer.OrdinalIgnoreCase)));
        try
        {
            return Results.Json(await nodes.CallAsync(leader.Endpoint, route.WithQuery(query.Value), ct), BatonJson.Options);
        }
        catch (NodeCallException e)
        {
            var code = e.Status switch
            {
                StatusCodes.Status400BadRequest => ApiErrorCode.InvalidArgument,
                StatusCodes.Status404NotFound => ApiErrorCode.NotFound,
                _ => ApiErrorCode.Unavailable,
            };
            throw new ApiException(code, code != ApiErrorCode.Unavailable && e.Problem is { } problem
                ? problem.Detail
                : $"the metadata leader, node {leader.NodeId}, reported no {report}: {e.Message}");
        }
    }
}
