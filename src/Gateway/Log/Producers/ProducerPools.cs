using System.Collections.Concurrent;
using Baton.Core.Runtime;
using Baton.Edge.Producers;
using Baton.Gateway.Cluster;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Log.Producers;

/// <summary>
/// A pool of producers for each channel of the route that was appended to, and one for all that the route does not know: names that
/// clients make up get none of their own.
/// </summary>
internal sealed class ProducerPools
{
    private readonly RouteTable _routes;
    private readonly int _most;
    private readonly ProducerIds _ids;
    private readonly ConcurrentDictionary<string, ProducerPool> _channels = new(StringComparer.Ordinal);
    private readonly ProducerPool _firstAppends;

    public ProducerPools(RouteTable routes, IOptions<GatewaySettings> settings, IdSource ids)
    {
        (_routes, _most, _ids) = (routes, settings.Value.ProducersPerChannel, new ProducerIds("gw", ids));
        _firstAppends = new ProducerPool(_ids, _most);
        routes.ChannelsDeleted += _ => ForgetDeleted();
    }

    /// <summary>How many producers there are, of all channels.</summary>
    public int Made => _firstAppends.Made + _channels.Values.Sum(c => c.Made);

    /// <summary>The pool for writes to <paramref name="channel"/>.</summary>
    public ProducerPool Of(string channel) =>
        _routes.Find(channel) is null
            ? _firstAppends
            : _channels.GetOrAdd(channel, static (_, pools) => new ProducerPool(pools._ids, pools._most), this);

    /// <summary>
    /// There is another route: what channels had that are gone is given up. One that is made again under such a name gets producers that
    /// nobody has had.
    /// </summary>
    private void ForgetDeleted()
    {
        foreach (var (channel, _) in _channels)
        {
            if (_routes.Find(channel) is null)
            {
                _channels.TryRemove(channel, out _);
            }
        }
    }
}
