using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Gateway.Access;
using Baton.Gateway.Access.Quotas;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Http;

/// <summary><c>GET /status/throttled</c>. Gateways do not know of each other, so each lists only its own clients.</summary>
internal static class ThrottledEndpoint
{
    public static void MapThrottled(this IEndpointRouteBuilder routes) => routes.For(StatusRoutes.ReadThrottled).Map("", ListAsync);

    private static async Task<IResult> ListAsync(
        HttpContext context, ThrottledClients throttled, QuotaCache quotas, IOptions<GatewaySettings> settings)
    {
        await context.RequireAsync(RequiredRight.OnCluster(AclOperation.DescribeConfigs));
        QueryNames.Check(context);
        context.Response.Headers.CacheControl = "no-store";
        return Results.Json(throttled.ViewOf(settings.Value.Id, quotas.Current), BatonJson.Options);
    }
}
