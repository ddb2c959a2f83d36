using Baton.Core.Api;
using Baton.Core.Users;
using Baton.Edge.Access;
using Baton.Gateway.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Access;

/// <summary>
/// Accepts the client secret and named users, and rejects anyone else before the body is read. The nodes check a user's rights.
/// </summary>
internal static class ClientAccess
{
    /// <summary>Anyone may call the endpoints of <paramref name="builder"/>.</summary>
    public static TBuilder TakesAnyone<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder => builder.WithMetadata(Anyone.Instance);

    /// <summary>Named users may call the endpoints of <paramref name="builder"/>, which must leave the response to a node.</summary>
    public static TBuilder TakesUsers<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder => builder.WithMetadata(new AuthorizedByNodes());

    /// <summary>Middleware; goes behind routing. An endpoint that does not say that it takes anyone takes clients.</summary>
    public static IApplicationBuilder UseClientAccess(this IApplicationBuilder app)
    {
        var cluster = app.ApplicationServices.GetRequiredService<IOptions<ClusterSettings>>().Value;
        var secret = new BearerSecret(cluster.ClientSecret, cluster.AlternateClientSecret);
        return app.Use((context, next) =>
        {
            // Routing's own answers, such as 405, are no endpoints of the gateway and have no route.
            if (context.GetEndpoint() is RouteEndpoint endpoint
                && endpoint.Metadata.GetMetadata<Anyone>() is null
                && !secret.Is(BearerSecret.DigestOf(context.Request.Headers.Authorization)))
            {
                return context.Request.UserAuthorization() is { } header
                    ? ServeUserAsync(context, header, next)
                    : throw new ApiException(
                        ApiErrorCode.Unauthorized,
                        "this path requires the cluster's client secret as a bearer token, or a user's password");
            }

            return next(context);
        });
    }

    /// <summary>The Authorization header of a named user; null for any other caller.</summary>
    public static string? UserAuthorization(this HttpRequest request) =>
        request.Headers.Authorization.ToString() is var header && BasicAuthenticator.IsBasic(header) ? header : null;

    private static async Task ServeUserAsync(HttpContext context, string header, RequestDelegate next)
    {
        var users = context.RequestServices.GetRequiredService<UserCache>();
        var user = await context.RequestServices.GetRequiredService<BasicAuthenticator>()
            .AuthenticateAsync(header, users.Current, users.ReadAsync, context.RequestAborted);
        if (context.GetEndpoint()?.Metadata.GetMetadata<AuthorizedByNodes>() is null)
        {
            throw RequiredRight.Reserved("call this route").DeniedTo(user.Name).ToException();
        }

        await next(context);
    }

    private sealed class AuthorizedByNodes;

    internal sealed class Anyone
    {
        public static readonly Anyone Instance = new();
    }
}
