using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Node.Http.Requests;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Harness.Interception;

/// <summary>Serves a call on a link, as <see cref="ILinkHandler.HandleAsync"/> does.</summary>
internal delegate Task<IReadOnlyList<ReadOnlyMemory<byte>>> LinkCall(ReadOnlyMemory<byte> request, CancellationToken ct);

/// <summary>The links that gateways have opened to one node.</summary>
internal sealed class GatewayLinks
{
    private readonly List<HttpContext> _open = [];

    /// <summary>How many the node has served, also before a restart.</summary>
    public int Opened { get; private set; }

    /// <summary>In front of the node's handlers of batches and fetches. See <see cref="LinkTap"/>.</summary>
    public List<Func<LinkApi, LinkCall, LinkCall>> Middleware { get; } = [];

    /// <summary>Whether a request came as a call on a link, and not from the web server.</summary>
    public static bool IsOnLink(HttpContext http) => http.Features.Get<IHttpUpgradeFeature>() is null;

    /// <summary>Resets their connections, which loses every call in flight.</summary>
    public void Reset() => _open.ToList().ForEach(link => link.Abort());

    public void Decorate(IServiceCollection services)
    {
        var routes = services.Where(service => service.ServiceType == typeof(LinkRoute)).Select(s => (LinkRoute)s.ImplementationInstance!);
        foreach (var route in routes.Where(route => route.Api is LinkApi.Produce or LinkApi.Fetch).ToList())
        {
            services.AddSingleton(route with { Create = (provider, link) => new Handler(this, route.Api, route.Create(provider, link)) });
        }
    }

    public Task TrackAsync(HttpContext http, RequestDelegate next) =>
        http.Request.Headers.Upgrade == LinkPool.GatewayProtocol ? ServeAsync(http, next) : next(http);

    private async Task ServeAsync(HttpContext link, RequestDelegate next)
    {
        Opened++;
        _open.Add(link);
        try
        {
            await next(link);
        }
        finally
        {
            _open.Remove(link);
        }
    }

    private sealed class Handler(GatewayLinks links, LinkApi api, ILinkHandler node) : ILinkHandler, IDisposable
    {
        public Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct) =>
            links.Middleware.Aggregate((LinkCall)node.HandleAsync, (next, middleware) => middleware(api, next))(request, ct);

        public void OnOverloaded(ReadOnlySpan<byte> start, ApiError error) => node.OnOverloaded(start, error);

        public void Dispose() => (node as IDisposable)?.Dispose();
    }
}
