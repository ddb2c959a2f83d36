using System.Net;
using Baton.Core.Http.Routes;
using Baton.Edge.Peers;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Links;

/// <summary>How a process links to nodes.</summary>
/// <param name="PingInterval">How often it pings.</param>
/// <param name="Silence">How long a node may be silent, also before it accepts the link.</param>
public sealed record LinkPoolOptions(TimeSpan PingInterval, TimeSpan Silence)
{
    /// <summary>What it asks nodes for.</summary>
    public string Protocol { get; init; } = LinkPool.Protocol;
}

/// <summary>One link to each node, opened by an HTTP upgrade when it is first needed. Retries and backoff are the callers'.</summary>
public sealed partial class LinkPool(OwnNodes nodes, LinkPoolOptions options, TimeProvider time, ILogger log) : ILinks, IDisposable
{
    /// <summary>The value of the <c>Upgrade</c> header.</summary>
    public const string Protocol = "baton-link/1";

    /// <summary>The same for gateways, whose batches name their topic.</summary>
    public const string GatewayProtocol = "baton-link/2";

    private readonly Lock _gate = new();
    private readonly Dictionary<(string NodeId, Uri Endpoint), (LinkClient Link, long? Incarnation)> _links = [];
    private readonly CancellationTokenSource _stop = new();

    /// <inheritdoc/>
    public ILink To(LinkPeer node)
    {
        ArgumentNullException.ThrowIfNull(node);
        lock (_gate)
        {
            var (link, incarnation) = _links.GetValueOrDefault((node.NodeId, node.Endpoint));
            if (link is not { Fault: null } || node.Incarnation > incarnation)
            {
                link?.End(new LinkException(LinkFault.Abandoned, "the node has restarted"));
                (link, incarnation) = (Start(node), node.Incarnation);
            }

            _links[(node.NodeId, node.Endpoint)] = (link, incarnation ?? node.Incarnation);
            return link;
        }
    }

    /// <summary>Whether the node has an open link. It opens none.</summary>
    public bool Reaches(LinkPeer node)
    {
        ArgumentNullException.ThrowIfNull(node);
        lock (_gate)
        {
            return _links.GetValueOrDefault((node.NodeId, node.Endpoint)).Link is { IsOpen: true };
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _links.Values.ToList().ForEach(open => open.Link.End(new LinkException(LinkFault.Abandoned, "this process is stopping")));
        }

        _stop.Cancel();
    }

    private LinkClient Start(LinkPeer node)
    {
        var link = new LinkClient(options.PingInterval, options.Silence, time);

        // The link outlives the request that opens it.
        using (ExecutionContext.SuppressFlow())
        {
            _ = Task.Run(() => RunAsync(node, link), CancellationToken.None);
        }

        return link;
    }

    // Never fails: the link's calls see what ends it.
    private async Task RunAsync(LinkPeer node, LinkClient link)
    {
        try
        {
            await using var stream = await UpgradeAsync(node);
            var end = await link.RunAsync(stream, _stop.Token);
            LogEnded(log, _stop.IsCancellationRequested ? LogLevel.Debug : LogLevel.Information, null, node.Endpoint, end.Message);
        }
        catch (Exception e)
        {
            link.End(e as LinkException ?? new LinkException(LinkFault.Abandoned, "an unexpected error", e));
            LogEnded(log, e is LinkException ? LogLevel.Debug : LogLevel.Error, e, node.Endpoint, e.Message);
        }

        lock (_gate)
        {
            if (_links.GetValueOrDefault((node.NodeId, node.Endpoint)).Link == link)
            {
                _links.Remove((node.NodeId, node.Endpoint));
            }
        }
    }

    /// <summary>Switches a new connection to the link's protocol. The caller closes it.</summary>
    /// <exception cref="LinkException">There is none.</exception>
    private async Task<Stream> UpgradeAsync(LinkPeer node)
    {
        using var limit = new CancellationTokenSource(options.Silence, time);
        var peer = nodes.Node(node.NodeId, node.Endpoint);
        using var request = peer.CreateRequest(HttpMethod.Get, PeerRoutes.OpenLink.Target);
        request.Headers.TryAddWithoutValidation("Connection", "Upgrade");
        request.Headers.TryAddWithoutValidation("Upgrade", options.Protocol);
        HttpResponseMessage? response = null;
        try
        {
            response = await peer.SendAsync(request, limit.Token);
            if (response.StatusCode != HttpStatusCode.SwitchingProtocols)
            {
                throw new LinkException(LinkFault.Declined, $"it responded {(int)response.StatusCode} to GET {PeerRoutes.OpenLink.Path}");
            }

            return await response.Content.ReadAsStreamAsync(limit.Token);
        }
        catch (StrangerException e)
        {
            throw new LinkException(LinkFault.Stranger, e.Message);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException or ObjectDisposedException)
        {
            response?.Dispose();
            throw e as LinkException ?? (limit.IsCancellationRequested || _stop.IsCancellationRequested
                ? new LinkException(LinkFault.Abandoned, $"it has not responded to GET {PeerRoutes.OpenLink.Path}")
                : new LinkException(LinkFault.NotConnected, e.Message, e));
        }
    }

    [LoggerMessage(Message = "The link to {Endpoint} has ended; the next call reconnects: {Reason}")]
    private static partial void LogEnded(ILogger log, LogLevel level, Exception? exception, Uri endpoint, string reason);
}
