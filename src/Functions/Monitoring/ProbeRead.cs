using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/probes/{id}</c>.</summary>
internal sealed class ProbeRead(ProbeStore probes)
{
    /// <summary>Returns which parts have passed. The caller decides how long to wait for the others.</summary>
    [Function("ProbeRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = MonitoringRoutes.ReadProbePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var id = request.RouteInt64("id");
        return await probes.ReadAsync(id, cancellationToken) is { } probe
            ? Results.Json(probe, BatonJson.Options)
            : throw new ApiException(ApiErrorCode.NotFound, $"There is no probe {id}. POST /api/probes starts one.");
    }
}
