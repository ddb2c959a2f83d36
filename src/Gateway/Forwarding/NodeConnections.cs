using Baton.Core.Api;
using Baton.Edge.Access;
using Baton.Edge.Connections;
using Baton.Edge.Links;
using Baton.Gateway.Routing;
using Baton.Gateway.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Forwarding;

/// <summary>This gateway's connections to the nodes: one link to each for all Kafka clients, and a pool for HTTP clients.</summary>
internal sealed class NodeConnections : IDisposable
{
    private readonly HttpMessageInvoker _http;
    private readonly RouteTable _routes;

    public NodeConnections(
        RouteTable routes,
        Connector connector,
        IOptions<GatewaySettings> settings,
        IOptions<ClusterSettings> cluster,
        TimeProvider time,
        ILogger<LinkPool> log)
    {
        (_routes, Authorization) = (routes, $"Bearer {cluster.Value.SecretForNodes}");
        _http = new HttpMessageInvoker(connector.CreateHandler(new ConnectionOptions
        {
            ConnectTimeout = TimeSpan.FromMilliseconds(settings.Value.ConnectTimeoutMs),
            TimesHandshake = false,
            Lifetime = TimeSpan.FromMinutes(10),
            Forwards = true,
        }));
        Time = time;
        Silence = TimeSpan.FromMilliseconds(Math.Max(4_000, settings.Value.ConnectTimeoutMs + settings.Value.AttemptTimeoutMs));
        var options = new LinkPoolOptions(cluster.Value.SecretForNodes, () => routes.ClusterId, TimeSpan.FromSeconds(1), Silence);
        Links = new LinkPool(_http.SendAsync, options with { Protocol = LinkPool.GatewayProtocol }, time, log);
    }

    public LinkPool Links { get; }

    public TimeProvider Time { get; }

    /// <summary>The header with this gateway's secret.</summary>
    public string Authorization { get; }

    /// <summary>After this a link is replaced: its connection may be dead while the node lives.</summary>
    public TimeSpan Silence { get; }

    public static LinkPeer PeerOf(RouteEntry node) => new(node.NodeId, node.Endpoint, node.Incarnation);

    /// <summary>Sends a request over HTTP, and returns when the response's headers have arrived.</summary>
    /// <exception cref="LinkException">Another server has responded.</exception>
    public async Task<HttpResponseMessage> SendAsync(LinkPeer node, HttpRequestMessage request, CancellationToken ct)
    {
        var response = await _http.SendAsync(request, ct);
        try
        {
            var other = await AnswerOrigin.StrangerAsync(response, node.Endpoint, node.NodeId, _routes.ClusterId, _http.SendAsync, ct);
            return other is null ? response : throw LinkException.Stranger(node, other);
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        Links.Dispose();
        _http.Dispose();
    }
}
