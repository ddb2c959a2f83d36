using System.Net;
using Baton.Core.Access;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Edge.Connections;
using Baton.Edge.Peers;
using Baton.Edge.Settings;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Cluster;

/// <summary>The gateway's own polls and probes, on other connections than its clients' requests. One attempt each.</summary>
internal sealed class RouteClient : IDisposable
{
    /// <summary>What a call may take beside what it asks to wait.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private readonly PeerClient _toControlPlane;
    private readonly Peer _controlPlane;
    private readonly OwnNodes _nodes;
    private readonly RouteTable _routes;

    public RouteClient(
        IOptions<ControlPlaneSettings> controlPlane,
        IOptions<ClusterSettings> cluster,
        RouteTable routes,
        Connector connector,
        TimeProvider time)
    {
        var options = new ConnectionOptions { ConnectTimeout = CallTimeout };
        _toControlPlane = new PeerClient(connector.CreateHandler(options with { UsesProxy = true, FollowsRedirects = true }), time);
        _controlPlane = _toControlPlane.ControlPlane(controlPlane.Value, cluster.Value.GatewaySecret);
        _nodes = new OwnNodes(new PeerClient(connector.CreateHandler(options), time), cluster.Value.SecretForNodes, () => routes.ClusterId);
        _routes = routes;
    }

    /// <summary>
    /// The control plane's route once its version is above <paramref name="since"/>; null when that is not so within
    /// <paramref name="wait"/>. Without <paramref name="since"/> what is stored now, at once.
    /// </summary>
    /// <exception cref="PeerCallException">No response in time, or not a route.</exception>
    public Task<RouteView?> OfControlPlaneAsync(long? since, TimeSpan wait, CancellationToken ct) => since is { } version
        ? ReadRouteAsync(_controlPlane, Above(TopologyRoutes.ReadRouteAsGateway, version, wait), wait, ct)
        : ReadRouteAsync(_controlPlane, TopologyRoutes.ReadRouteAsGateway, TimeSpan.Zero, ct);

    /// <summary>The same of a node.</summary>
    /// <param name="node">Whom to ask.</param>
    /// <param name="since">The version that is known.</param>
    /// <param name="wait">How long to wait for a higher one.</param>
    /// <param name="looks">The node looks into the storage all that time: null says that there is none.</param>
    /// <param name="ct">Ends it.</param>
    /// <exception cref="PeerCallException">No response in time, or not this cluster's route.</exception>
    public async Task<RouteView?> OfNodeAsync(RouteEntry node, long since, TimeSpan wait, bool looks, CancellationToken ct)
    {
        var peer = _nodes.Node(node.NodeId, node.Endpoint).CheckingOriginOf(HttpStatusCode.OK, HttpStatusCode.NotModified);
        var route = await ReadRouteAsync(peer, Above(PeerRoutes.ReadRouteAtNode, since, wait).WithFlag(InQuery.Look, looks), wait, ct);
        return route is null || _routes.ClusterId is not { } clusterId || route.ClusterId == clusterId
            ? route
            : throw new PeerCallException(PeerFault.InvalidResponse, $"node {node.NodeId} returned the route of another cluster");
    }

    /// <summary>A node's users and ACLs once their LSN is above <paramref name="since"/>; null if the wait ends first.</summary>
    /// <exception cref="PeerCallException">The call has failed.</exception>
    public Task<UsersView?> UsersAsync(RouteEntry node, long since, TimeSpan wait, CancellationToken ct) =>
        GetAsync(node, Above(MetadataRoutes.ReadUsers, since, wait), wait + CallTimeout, ct);

    /// <summary>As <see cref="UsersAsync"/>, for quotas.</summary>
    public Task<QuotasView?> QuotasAsync(RouteEntry node, long since, TimeSpan wait, CancellationToken ct) =>
        GetAsync(node, Above(MetadataRoutes.ReadQuotas, since, wait), wait + CallTimeout, ct);

    /// <summary>One GET at a node; null for 304.</summary>
    /// <exception cref="PeerCallException">The call has failed.</exception>
    public async Task<T?> GetAsync<T>(RouteEntry node, HttpRoute<T> route, TimeSpan timeout, CancellationToken ct)
        where T : class
    {
        var peer = _nodes.Node(node.NodeId, node.Endpoint).CheckingOriginOf(HttpStatusCode.OK);
        var response = await peer.CallAsync(PeerRequest.Of(route, timeout), ct);
        return response.Status is HttpStatusCode.NotModified ? null : response.Read<T>();
    }

    /// <inheritdoc cref="OwnNodes.PingAsync"/>
    public Task<ProbeResult> PingAsync(RouteEntry node, CancellationToken ct) => _nodes.PingAsync(node.Endpoint, ct);

    /// <summary>Asks a witness to ping a silent node. One that does not respond gives no result.</summary>
    public async Task<ProbeResult> ProbeAsync(RouteEntry witness, RouteEntry silent, TimeSpan timeout, CancellationToken ct)
    {
        var probe = PeerRoutes.ProbeNode
            .With(InQuery.Node, silent.NodeId)
            .With(InQuery.Incarnation, silent.Incarnation)
            .With(InQuery.TimeoutMs, (long)timeout.TotalMilliseconds);
        try
        {
            return (await GetAsync(witness, probe, PingWitness.MaxTimeout + CallTimeout, ct))?.Result ?? ProbeResult.Unknown;
        }
        catch (Exception e) when (e is PeerCallException or OperationCanceledException)
        {
            return ProbeResult.Unknown;
        }
    }

    public void Dispose()
    {
        _toControlPlane.Dispose();
        _nodes.Dispose();
    }

    private static HttpRoute<T> Above<T>(HttpRoute<T> route, long since, TimeSpan wait) =>
        route.With(InQuery.Since, since).With(InQuery.WaitMs, (long)wait.TotalMilliseconds);

    private static async Task<RouteView?> ReadRouteAsync(Peer peer, HttpRoute<RouteView> read, TimeSpan wait, CancellationToken ct)
    {
        var response = await peer.CallAsync(PeerRequest.Of(read, wait + CallTimeout), ct);
        if (response.Status == HttpStatusCode.NotModified)
        {
            return null;
        }

        var route = response.Read<RouteView>();
        return IsWhole(route) ? route : throw new PeerCallException(PeerFault.InvalidResponse, $"{peer.Name} returned an incomplete route");
    }

    private static bool IsWhole(RouteView route) =>
        route.Channels is not null
        && route.Channels.Values.Concat(route.Others ?? []).All(e => e is { NodeId: not null, Endpoint: not null } && e.Endpoint.IsHttp());
}
