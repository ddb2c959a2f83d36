using System.Net.Sockets;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Routes;

namespace Baton.Edge.Peers;

/// <summary>
/// The nodes of this process's own cluster, and the secret that opens them. Code that calls another cluster has a
/// <see cref="PeerClient"/> of its own, and no way to this secret.
/// </summary>
/// <param name="client">Its pool must use no proxy and follow no redirect. Disposed of with this.</param>
/// <param name="secret">Decides which routes and link APIs this process may call.</param>
/// <param name="clusterId">The cluster; null while it is unknown.</param>
public sealed class OwnNodes(PeerClient client, string? secret, Func<string?> clusterId) : IDisposable
{
    private readonly string? _authorization = Peer.Bearer(secret);

    /// <summary>A node by its entry in this cluster's state or route. No other server's response at its address is returned.</summary>
    /// <param name="nodeId">Its id, or empty for any node of the cluster.</param>
    /// <param name="endpoint">Its address.</param>
    public Peer Node(string nodeId, Uri endpoint) =>
        new(client, $"node {nodeId}", endpoint) { Authorization = _authorization, Origin = (nodeId, clusterId) };

    /// <summary>
    /// The cheapest request that a node of any release responds to. Any status shows that it runs. It never throws: a cancellation or a
    /// fault of the caller's own gives no result.
    /// </summary>
    public async Task<ProbeResult> PingAsync(Uri endpoint, CancellationToken ct)
    {
        var node = new Peer(client, "the node", endpoint);
        using var request = node.CreateRequest(HttpMethod.Head, StatusRoutes.ProbeReadinessOfNode.Target);
        try
        {
            using var response = await node.SendAsync(request, ct);
            return ProbeResult.Reachable;
        }
        catch (OperationCanceledException)
        {
            // Unless cancelled, the connect timeout has expired.
            return ct.IsCancellationRequested ? ProbeResult.Unknown : ProbeResult.Unreachable;
        }
        catch (HttpRequestException e)
        {
            var isGone = e.HttpRequestError == HttpRequestError.ResponseEnded || e.GetBaseException() is SocketException
            {
                SocketErrorCode: SocketError.ConnectionRefused or SocketError.ConnectionReset or SocketError.HostUnreachable,
            };
            return isGone && !ct.IsCancellationRequested ? ProbeResult.Unreachable : ProbeResult.Unknown;
        }
    }

    /// <inheritdoc/>
    public void Dispose() => client.Dispose();
}
