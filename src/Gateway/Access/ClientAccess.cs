using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Access;
using Baton.Edge.Oidc;
using Baton.Gateway.Runtime;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Access;

/// <summary>
/// Accepts the client secret, named users and tokens, and rejects anyone else before the body is read. The nodes check rights.
/// </summary>
internal static class ClientAccess
{
    /// <summary>Anyone may call the endpoints of <paramref name="builder"/>.</summary>
    public static TBuilder TakesAnyone<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder => builder.WithMetadata(Anyone.Instance);

    /// <summary>Opens the endpoints of <paramref name="builder"/> to all authenticated clients. A node must respond for them.</summary>
    public static TBuilder TakesUsers<TBuilder>(this TBuilder builder)
        where TBuilder : IEndpointConventionBuilder => builder.WithMetadata(new AuthorizedByNodes());

    /// <summary>Middleware; goes behind routing. An endpoint that does not say that it takes anyone takes clients.</summary>
    public static IApplicationBuilder UseClientAccess(this IApplicationBuilder app)
    {
        var cluster = app.ApplicationServices.GetRequiredService<IOptions<ClusterSettings>>().Value;
        var secret = cluster.SecretOfClients();
        var required = cluster.AcceptClientSecret
            ? "this path requires the cluster's client secret as a bearer token, or a user's password"
            : "this path requires an access token or a user's password: the client secret is turned off";
        return app.Use((context, next) =>
        {
            // Routing's own answers, such as 405, are no endpoints of the gateway and have no route.
            if (context.GetEndpoint() is RouteEndpoint endpoint && endpoint.Metadata.GetMetadata<Anyone>() is null)
            {
                if (!secret.Is(BearerSecret.DigestOf(context.Request.Headers.Authorization)))
                {
                    return ServeUserAsync(context, required, next);
                }

                context.Features.Set(Identity.Superuser);
            }

            return next(context);
        });
    }

    /// <summary>The Authorization header that a node must get; null only for a caller that has proved the client secret.</summary>
    public static string? UserAuthorization(this HttpContext context) =>
        context.Features.Get<Identity>() == Identity.Superuser ? null : context.Request.Headers.Authorization.ToString();

    /// <summary>Whether the caller has <paramref name="right"/> by the ACLs that this gateway has cached.</summary>
    public static bool IsKnownToHave(this HttpContext context, RequiredRight right)
    {
        var users = context.RequestServices.GetRequiredService<UserCache>().Current;
        return context.Features.GetRequiredFeature<Identity>().RightsIn(users) is { } rights && right.IsIn(rights);
    }

    /// <summary>
    /// Returns if the caller has <paramref name="right"/>. A route that looks anything up with the gateway's own rights calls it first. A
    /// denial is confirmed with the metadata leader, so that a new ACL works at once.
    /// </summary>
    /// <exception cref="ApiException">Forbidden; Unauthorized if the user was removed; Unavailable.</exception>
    public static async Task RequireAsync(this HttpContext context, RequiredRight right)
    {
        if (context.IsKnownToHave(right))
        {
            return;
        }

        var (identity, users) = (context.Features.GetRequiredFeature<Identity>(), context.RequestServices.GetRequiredService<UserCache>());
        var rights = identity.RightsIn(await users.ReadAsync(context.RequestAborted)) ?? throw BasicAuthenticator.Rejected();
        if (!right.IsIn(rights))
        {
            throw right.DeniedTo(identity.Name, rights).ToException();
        }
    }

    private static async Task ServeUserAsync(HttpContext context, string required, RequestDelegate next)
    {
        var (header, services, ct) = (context.Request.Headers.Authorization.ToString(), context.RequestServices, context.RequestAborted);
        var (users, tokens) = (services.GetRequiredService<UserCache>(), services.GetRequiredService<TokenAuthenticator>());
        var passwords = services.GetRequiredService<BasicAuthenticator>();
        var identity = BasicAuthenticator.IsBasic(header)
            ? (await passwords.AuthenticateAsync(header, users.Current, users.ReadAsync, ct)).Identity
            : await tokens.AuthenticateAsync(tokens.TokenIn(header) ?? throw new ApiException(ApiErrorCode.Unauthorized, required), ct);
        if (!identity.IsSuperuser && context.GetEndpoint()?.Metadata.GetMetadata<AuthorizedByNodes>() is null)
        {
            throw RequiredRight.Reserved("call this route").DeniedTo(identity.Name).ToException();
        }

        context.Features.Set(identity);
        await next(context);
    }

    private sealed class AuthorizedByNodes;

    internal sealed class Anyone
    {
        public static readonly Anyone Instance = new();
    }
}
