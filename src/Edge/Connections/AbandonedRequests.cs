using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;

namespace Baton.Edge.Connections;

/// <summary>Tells whether an HTTP request has lost its connection.</summary>
public static class AbandonedRequests
{
    /// <summary>Whether the connection closed before the server was given the whole response. Allocates nothing.</summary>
    /// <remarks>
    /// <see cref="HttpContext.RequestAborted"/> alone is too late: Kestrel fails reads and discards writes as soon as the socket closes,
    /// but cancels that token on the thread pool, even after <see cref="HttpContext.Abort"/>.
    /// </remarks>
    public static bool IsAbandoned(this HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);

        // From a response's last write on, the client may disconnect, and Kestrel gives a token that cannot be cancelled.
        var aborted = context.RequestAborted;
        return aborted.IsCancellationRequested
            || (aborted.CanBeCanceled && context.Features.Get<IConnectionSocketFeature>() is { Socket.Connected: false });
    }
}
