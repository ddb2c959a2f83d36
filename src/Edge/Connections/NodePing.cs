using System.Net.Sockets;
using Baton.Core.Detection;

namespace Baton.Edge.Connections;

/// <summary>The cheapest request that a node of any release responds to. Any status shows that it runs.</summary>
public static class NodePing
{
    /// <summary>Pings once, and never throws. A cancellation or a fault of the caller's own gives no result.</summary>
    public static async Task<ProbeResult> SendAsync(HttpMessageInvoker http, Uri node, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(http);
        using var request = new HttpRequestMessage(HttpMethod.Head, new Uri(node.AsFolder(), "ready"));
        try
        {
            using var response = await http.SendAsync(request, ct);
            return ProbeResult.Reachable;
        }
        catch (OperationCanceledException)
        {
            // Unless cancelled, the handler's connect timeout has expired.
            return ct.IsCancellationRequested ? ProbeResult.Unknown : ProbeResult.Unreachable;
        }
        catch (HttpRequestException e)
        {
            var isGone = e.HttpRequestError == HttpRequestError.ResponseEnded || e.GetBaseException() is SocketException
            {
                SocketErrorCode: SocketError.ConnectionRefused or SocketError.ConnectionReset or SocketError.HostUnreachable,
            };
            return isGone ? ProbeResult.Unreachable : ProbeResult.Unknown;
        }
    }
}
