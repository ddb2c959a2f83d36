using Baton.Core.Http.Routes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace Baton.Edge.Hosting;

/// <summary>Maps a route's definition: <c>routes.For(definition).Map("", handler)</c>.</summary>
public static class RouteMapping
{
    /// <summary>A group for one endpoint, which gets the method and the path of <paramref name="route"/>, and it as metadata.</summary>
    /// <param name="routes">The server's routes.</param>
    /// <param name="route">The definition.</param>
    /// <param name="isConstrained">False to match whatever a value of the path is, as a proxy does.</param>
    /// <remarks>
    /// The handler is no parameter, because ASP.NET generates a handler's binding code only where it sees the handler passed to
    /// <c>Map</c>. Otherwise each start would compile that code.
    /// </remarks>
    public static RouteGroupBuilder For(this IEndpointRouteBuilder routes, HttpRoute route, bool isConstrained = true)
    {
        ArgumentNullException.ThrowIfNull(route);
        var pattern = RoutePatternFactory.Parse(isConstrained ? route.Template : route.Path);
        var group = routes.MapGroup(pattern);
        ((IEndpointConventionBuilder)group).Add(endpoint =>
        {
            // A group would end the pattern's text with a slash.
            ((RouteEndpointBuilder)endpoint).RoutePattern = pattern;
            endpoint.Metadata.Add(new HttpMethodMetadata([route.Method.Method]));
            endpoint.Metadata.Add(route);
        });
        return group;
    }
}
