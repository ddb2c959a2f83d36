using Baton.Core.Http.Routes;

namespace Baton.Edge.Peers;

/// <summary>One call to a <see cref="Peer"/>.</summary>
/// <param name="Method">Its method.</param>
/// <param name="Path">Its path and query, below the peer's address.</param>
/// <param name="Body">Sent as JSON, unless null.</param>
/// <param name="Timeout">From connecting to the last byte of the response, unless <see cref="TimesOnlySilence"/>.</param>
public sealed record PeerRequest(HttpMethod Method, string Path, object? Body, TimeSpan Timeout)
{
    /// <summary>Sends the request on a link instead of an HTTP connection.</summary>
    public Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>>? OverLink { get; init; }

    /// <summary>The timeout restarts whenever a part of the response arrives, so a thin link only slows the call.</summary>
    public bool TimesOnlySilence { get; init; }

    /// <summary>Gets a successful response without its body, and reads that as it arrives. The call ends when this does.</summary>
    public Func<PeerResponse, PeerBodyReader, Task>? ReadStream { get; init; }

    /// <summary>A call of a route, with the values and the body that it has been given.</summary>
    public static PeerRequest Of<TResponse>(HttpRoute<TResponse> route, TimeSpan timeout) =>
        new(route.Method, route.RelativeTarget, route.Body, timeout);
}
