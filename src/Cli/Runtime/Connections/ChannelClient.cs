using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;

namespace Baton.Cli.Runtime.Connections;

/// <summary>
/// Reads the channels of one cluster. Nodes may be reachable only inside the cluster's network, so they are called only where the profile
/// has no gateway.
/// </summary>
internal sealed class ChannelClient(ClusterApi cluster)
{
    private RouteView? _route;

    /// <summary>Calls a route whose path lacks only the channel.</summary>
    public async Task<T> GetAsync<T>(string channel, HttpRoute<T> route, CancellationToken cancellationToken)
    {
        var server = cluster.Cluster.Profile.Gateway ?? await LeaderAsync(channel, cancellationToken);
        return await cluster.NodeAsync(server, route.At(channel), cancellationToken);
    }

    private async Task<Uri> LeaderAsync(string channel, CancellationToken cancellationToken)
    {
        if (_route?.Channels.GetValueOrDefault(channel)?.Endpoint is { } known)
        {
            return known;
        }

        var route = _route = await cluster.CallAsync(TopologyRoutes.ReadRoute, cancellationToken);
        return route.Channels.GetValueOrDefault(channel)?.Endpoint
            ?? throw new CannotLookException($"Channel {Printable.Plain(channel)} has no leader.", "Start a node.");
    }
}
