using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Links;
using Baton.Node.Access;
using Baton.Node.Cluster.Leadership;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.Node.Http.Requests;

/// <summary>One API of the links: who may call it, and how a link gets its handler.</summary>
internal sealed record LinkRoute(LinkApi Api, Caller Caller, Func<IServiceProvider, LinkServer, ILinkHandler> Create);

/// <summary>Upgrades the connection of a gateway or of another node to a link.</summary>
internal static partial class LinkEndpoint
{
    /// <summary>Each link that calls <paramref name="api"/> gets a new <typeparamref name="T"/>.</summary>
    public static void AddLinkHandler<T>(this IServiceCollection services, LinkApi api, Caller caller)
        where T : ILinkHandler =>
        services.AddSingleton(new LinkRoute(api, caller, (provider, _) => ActivatorUtilities.CreateInstance<T>(provider)));

    /// <summary>Maps the route. HTTP requests on a link pass the middleware that is added after this call.</summary>
    public static void UseLinks(this WebApplication app)
    {
        RequestDelegate? pipeline = null;
        app.Use(next => pipeline = next);
        app.For(PeerRoutes.OpenLink).Map("", context => ServeAsync(context, app.Services, pipeline!));
    }

    /// <summary>Switches a request's connection to <paramref name="protocol"/>.</summary>
    /// <exception cref="ApiException">400: the request does not ask for that.</exception>
    private static Task<Stream> UpgradeAsync(HttpContext context, string protocol)
    {
        if (context.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade
            || context.Request.Headers.Upgrade != protocol)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"this path requires an HTTP/1.1 upgrade to {protocol}");
        }

        context.Response.Headers.Upgrade = protocol;
        return upgrade.UpgradeAsync();
    }

    private static async Task ServeAsync(HttpContext context, IServiceProvider services, RequestDelegate pipeline)
    {
        var log = services.GetRequiredService<ILogger<LinkServer>>();
        var server = new LinkServer(services.GetRequiredService<BodyBudget>(), services.GetRequiredService<TimeProvider>(), log);
        var isOfGateway = context.Request.Headers.Upgrade == LinkPool.GatewayProtocol;
        var stream = await UpgradeAsync(context, isOfGateway ? LinkPool.GatewayProtocol : LinkPool.Protocol);
        var end = await server.RunAsync(stream, CreateHandler, services.GetRequiredService<Drain>().Over, context.RequestAborted);
        LogEnded(log, end.Fault == LinkFault.Closed ? LogLevel.Debug : LogLevel.Warning, context.Connection.RemoteIpAddress, end.Message);

        ILinkHandler CreateHandler(LinkApi api)
        {
            if (api == LinkApi.Http)
            {
                return new HttpCalls(pipeline, context);
            }

            var route = services.GetServices<LinkRoute>().LastOrDefault(r => r.Api == api && context.CallerOf().MayPassFor(r.Caller))
                ?? throw new ApiException(ApiErrorCode.Unauthorized, $"the secret of this link does not allow calls of the API {api}");
            return route.Create(services, server);
        }
    }

    [LoggerMessage(Message = "The link from {Address} has ended: {Reason}")]
    private static partial void LogEnded(ILogger log, LogLevel level, System.Net.IPAddress? address, string reason);
}
