using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Edge.Access;
using Baton.Edge.Oidc;
using Baton.Node.Cluster;

namespace Baton.Node.Access;

/// <summary>Authenticates and authorizes the requests of named users and tokens, with this node's replica of the metadata.</summary>
internal sealed class UserAccess(
    BasicAuthenticator passwords, TokenAuthenticator tokens, MetadataCopy copy, MetadataCatchUp catchUp, ICluster cluster, MirrorRole role)
{
    /// <summary>Whether the request has a password or a token, valid or not.</summary>
    public bool HasCredentials(HttpRequest request) =>
        BasicAuthenticator.IsBasic(request.Headers.Authorization) || tokens.TokenIn(request.Headers.Authorization) is not null;

    /// <summary>Makes <paramref name="identity"/> the request's caller.</summary>
    public UserRequest Attach(HttpContext context, Identity identity)
    {
        var request = new UserRequest(identity, copy, catchUp, cluster, context.RequestAborted);
        context.Features.Set(request);
        return request;
    }

    /// <summary>Passes the request on to <paramref name="next"/> if its caller may use the route.</summary>
    public async Task ServeAsync(HttpContext context, HttpRoute route, RequestDelegate next)
    {
        var (header, ct) = (context.Request.Headers.Authorization.ToString(), context.RequestAborted);
        var identity = tokens.TokenIn(header) is { } token
            ? await tokens.AuthenticateAsync(token, ct)
            : (await passwords.AuthenticateAsync(header, copy.State.Users, CurrentUsersAsync, ct)).Identity;
        var request = Attach(context, identity);

        // A superuser's token opens what the client secret opens, except the gateways' links, which would outlive it.
        if (!identity.IsSuperuser || route.Caller != Caller.Client || ReferenceEquals(route, PeerRoutes.OpenLink))
        {
            await AuthorizeAsync(request, route, context);
        }

        await next(context);
    }

    private async Task AuthorizeAsync(UserRequest request, HttpRoute route, HttpContext context)
    {
        if (route.Right is not { AcceptsStaleUsers: true })
        {
            await RequireCurrentUsersAsync(route, context.RequestAborted);
        }

        await RouteRights.CheckAsync(request, route, context.Request);
    }

    private async Task RequireCurrentUsersAsync(HttpRoute route, CancellationToken ct)
    {
        var tellsPrimary = ReferenceEquals(route, MetadataRoutes.ReadRole) || ReferenceEquals(route, MetadataRoutes.ReadLogin);
        if (!tellsPrimary && role.CheckUsers() is { } superseded)
        {
            throw superseded.ToException();
        }

        if (catchUp.MayBeStalled)
        {
            // A replica that has stopped would accept a removed user for good.
            await catchUp.WaitAsync(ct);
        }
    }

    private async Task<UserDirectory> CurrentUsersAsync(CancellationToken ct)
    {
        await catchUp.WaitAsync(ct);
        return copy.State.Users;
    }
}
