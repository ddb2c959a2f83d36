using Baton.Core.Http.Messages;
using Baton.Edge.Connections;
using Baton.Edge.Links;
using Baton.Edge.Peers;
using Baton.Gateway.Cluster;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>This gateway's connections to the nodes: one link to each for all Kafka clients, and a pool for HTTP clients.</summary>
internal sealed class NodeConnections : IDisposable
{
    private readonly OwnNodes _nodes;

    public NodeConnections(
        RouteTable routes,
        Connector connector,
        IOptions<GatewaySettings> settings,
        IOptions<ClusterSettings> cluster,
        TimeProvider time,
        ILogger<LinkPool> log)
    {
        var connections = connector.CreateHandler(new ConnectionOptions
        {
            ConnectTimeout = TimeSpan.FromMilliseconds(settings.Value.ConnectTimeoutMs),
            TimesHandshake = false,
            Lifetime = TimeSpan.FromMinutes(10),
            Forwards = true,
        });
        _nodes = new OwnNodes(new PeerClient(connections, time), cluster.Value.SecretForNodes, () => routes.ClusterId);

        // A silent link is replaced: its connection may be dead while the node lives.
        var silence = TimeSpan.FromMilliseconds(Math.Max(4_000, settings.Value.ConnectTimeoutMs + settings.Value.AttemptTimeoutMs));
        var options = new LinkPoolOptions(TimeSpan.FromSeconds(1), silence) { Protocol = LinkPool.GatewayProtocol };
        Links = new LinkPool(_nodes, options, time, log);
    }

    public LinkPool Links { get; }

    public static LinkPeer PeerOf(RouteEntry node) => new(node.NodeId, node.Endpoint, node.Incarnation);

    /// <summary>The node over HTTP, with this gateway's secret.</summary>
    public Peer Http(LinkPeer node) => _nodes.Node(node.NodeId, node.Endpoint);

    public void Dispose()
    {
        Links.Dispose();
        _nodes.Dispose();
    }
}
