using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/timeline?last=100</c>: what happened, newest first.</summary>
internal sealed class TimelineRead(TimelineStore timeline)
{
    [Function("TimelineRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadTimelinePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var last = request.QueryInt32("last", byDefault: 100, min: 1, max: TimelineStore.MaxEntries);
        return Results.Json(await timeline.ReadAsync(last, cancellationToken), BatonJson.Options);
    }
}
