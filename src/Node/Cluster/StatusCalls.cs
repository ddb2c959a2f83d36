using Baton.Core.Http.Routes;
using Baton.Edge.Peers;

namespace Baton.Node.Cluster;

/// <summary>Calls the status routes of other nodes. A failure is a result, because it belongs in the report.</summary>
internal sealed class StatusCalls(OwnNodes nodes)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>A POST if there is a body. Returns either the response or the failure.</summary>
    public async Task<(T? Response, string? Failure)> CallAsync<T>(string nodeId, Uri endpoint, HttpRoute<T> route, CancellationToken ct)
        where T : class
    {
        var request = PeerRequest.Of(route, Timeout);
        try
        {
            var response = await nodes.Node(nodeId, endpoint).CallAsync(request, ct);
            return (response.Read<T>(), null);
        }
        catch (PeerCallException e)
        {
            // The report names the node already.
            return (null, e.Fault == PeerFault.TimedOut ? "no response in time" : (e.InnerException ?? e).Message);
        }
    }
}
