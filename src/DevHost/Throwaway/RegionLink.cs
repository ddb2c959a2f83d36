using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Throwaway;

/// <summary>The network between two local clusters. A cut leaves each cluster's own traffic and its clients alone.</summary>
/// <remarks>
/// A node advertises one address to both clusters, so a relay there sorts the connections. Those of the other cluster have pools of their
/// own, and their first request carries the replication secret. TLS would hide that.
/// </remarks>
internal sealed class RegionLink : IAsyncDisposable
{
    private const int HeaderBytes = 4096;

    private readonly ConcurrentBag<TcpRelay> _advertised = [];
    private readonly ConcurrentBag<TcpRelay> _crossRegion = [];

    public bool IsCut { get; private set; }

    /// <summary>The options of a cluster whose nodes the other one reaches over this link.</summary>
    public LocalClusterOptions RelayNodes(LocalClusterOptions options)
    {
        var secret = Encoding.UTF8.GetBytes(options.Secrets.ReplicationSecret);
        var advertised = Enumerable.Range(0, options.Nodes).Select(_ => NewRelay(_advertised)).ToList();
        var crossRegion = Enumerable.Range(0, options.Nodes).Select(_ => NewRelay(_crossRegion)).ToList();
        return options with
        {
            NodeSettingsOf = i => new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["Node__Endpoint"] = advertised[i].Address.ToString(),
            },
            NodeStarted = (i, node) =>
            {
                crossRegion[i].Aim(node);
                advertised[i].Aim(async (caller, ct) => await SendsAsync(caller, secret, ct) ? crossRegion[i].Address : node);
            },
        };
    }

    /// <summary>Makes the other cluster reach this one's control plane over the link.</summary>
    public void RelayControlPlane(LocalCluster cluster)
    {
        var relay = NewRelay(_crossRegion);
        relay.Aim(cluster.ControlPlane);
        cluster.PeerAddress = relay.Address;
    }

    public void Cut()
    {
        IsCut = true;
        foreach (var relay in _crossRegion)
        {
            relay.Cut();
        }
    }

    public void Restore()
    {
        IsCut = false;
        foreach (var relay in _crossRegion)
        {
            relay.Restore();
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_advertised.Concat(_crossRegion).Select(r => r.DisposeAsync().AsTask()));

    private static TcpRelay NewRelay(ConcurrentBag<TcpRelay> owner)
    {
        var relay = new TcpRelay();
        owner.Add(relay);
        return relay;
    }

    // HttpClient writes a request's headers at once, and loopback does not split so few bytes.
    private static async Task<bool> SendsAsync(Socket caller, byte[] secret, CancellationToken ct)
    {
        var headers = new byte[HeaderBytes];
        var count = await caller.ReceiveAsync(headers, SocketFlags.Peek, ct);
        return headers.AsSpan(0, count).IndexOf(secret) >= 0;
    }
}
