using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Audit;
using Baton.Node.Runtime.Settings;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Options;

namespace Baton.Node.Access;

/// <summary>Refuses a call before its body is read, so that nobody without the secret costs or changes anything.</summary>
internal static class AccessCheck
{
    /// <summary>Who is calling, once the check has passed.</summary>
    public static Caller CallerOf(this HttpContext context) => context.Items[typeof(Caller)] is Caller caller ? caller : Caller.Anyone;

    /// <summary>The caller and its rights, once the check has passed. A holder of one of the cluster's secrets is the superuser.</summary>
    public static UserRequest UserOf(this HttpContext context) => context.Features.GetRequiredFeature<UserRequest>();

    /// <summary>Who asks for a change. Only a gateway, a node and the control plane may vouch for another principal.</summary>
    public static Author AuthorOf(this HttpContext context)
    {
        var (headers, caller) = (AuthorHeaders.Of(context.Request), context.UserOf().Identity.Principal);
        if (caller.Kind != PrincipalKind.Superuser)
        {
            return headers.ToAuthor(Author.Client(caller, "HTTP"));
        }

        var secrets = context.RequestServices.GetRequiredService<NodeSecrets>();
        var ownSecret = context.CallerOf() == Caller.Control ? "the cluster secret"
            : secrets.IsGateway(context.Request.Headers.Authorization) ? "the gateway secret"
            : null;
        return headers.ToAuthor(headers.Principal switch
        {
            null => ownSecret ?? Author.Client(caller, "HTTP"),
            var principal when ownSecret is not null || secrets.IsSignedByGateway(headers) => principal,

            // It may be true: a node without Cluster:GatewaySecret cannot verify the signature.
            var claim => $"{Author.Client(caller, "HTTP")} (unverified: {Author.Claim(claim)})",
        });
    }

    /// <summary>The same read, but it ends with the caller's rights: <see cref="UserRequest.WhileAllowedAsync"/>.</summary>
    public static Func<CancellationToken, Task<IResult>> WhileAllowed(
        this HttpContext context, Func<CancellationToken, Task<IResult>> readAsync) =>
        context.UserOf() is { Identity.IsSuperuser: false } user ? ct => user.WhileAllowedAsync(readAsync, ct) : readAsync;

    /// <summary>The producer id and sequence as the log records them for this caller: <see cref="UserRequest.Own"/>.</summary>
    public static ProducerStamp? ProducerOf(this HttpContext context, ProducerStamp? given) => context.UserOf().Own(given);

    /// <summary>
    /// Whether a caller may use what is for <paramref name="other"/>: everybody what is for anyone, the control plane everything, and each
    /// its own. There is no other order among them.
    /// </summary>
    public static bool MayPassFor(this Caller caller, Caller other) =>
        other == Caller.Anyone || caller == Caller.Control || caller == other;

    /// <summary>Middleware; goes behind routing. Every endpoint of a node has its definition.</summary>
    public static IApplicationBuilder UseAccessCheck(this IApplicationBuilder app)
    {
        var secrets = app.ApplicationServices.GetRequiredService<NodeSecrets>();
        var users = app.ApplicationServices.GetRequiredService<UserAccess>();
        var acceptsClientSecret = app.ApplicationServices.GetRequiredService<IOptions<ClusterSettings>>().Value.AcceptClientSecret;
        return app.Use((context, next) =>
        {
            var endpoint = context.GetEndpoint();

            // Routing's own answers, such as 405, are no endpoints of this node and have no route.
            if (endpoint is RouteEndpoint)
            {
                var caller = secrets.Identify(context.Request.Headers.Authorization);
                var route = endpoint.Metadata.GetRequiredMetadata<HttpRoute>();
                var required = route.Caller;
                if (!caller.MayPassFor(required))
                {
                    if (users.HasCredentials(context.Request))
                    {
                        return users.ServeAsync(context, route, next);
                    }

                    throw new ApiException(ApiErrorCode.Unauthorized, required == Caller.Client && !acceptsClientSecret
                        ? "this path requires an access token or a user's password: the client secret is turned off"
                        : $"this path requires the cluster's {SecretOf(required)} secret as a bearer token");
                }

                context.Items[typeof(Caller)] = caller;
                users.Attach(context, caller == Caller.Anyone ? Identity.Nobody : Identity.Superuser);
            }

            return next(context);
        });
    }

    private static string SecretOf(Caller caller) => caller switch
    {
        Caller.Client => "client",
        Caller.Replication => "replication",
        _ => "control",
    };
}
