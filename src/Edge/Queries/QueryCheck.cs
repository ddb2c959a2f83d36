using Baton.Core.Http.Routes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Baton.Edge.Queries;

/// <summary>
/// <see cref="QueryNames"/> for all endpoints of a server. Their definitions have the names that they accept.
/// </summary>
public static class QueryCheck
{
    /// <summary>Middleware; goes behind routing and the check of secrets.</summary>
    public static IApplicationBuilder UseQueryCheck(this IApplicationBuilder app) => app.Use((context, next) =>
    {
        // Routing's own answers, such as 405, are no endpoints of this server and have no route.
        if (context.GetEndpoint() is RouteEndpoint endpoint)
        {
            QueryNames.Check(context, endpoint.Metadata.GetRequiredMetadata<HttpRoute>().QueryNames);
        }

        return next(context);
    });
}
