using System.Net;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Edge.Peers;

/// <summary>A peer's whole response.</summary>
public sealed class PeerResponse
{
    private readonly string _peer;

    internal PeerResponse(string peer, HttpResponseMessage response, byte[] body)
    {
        (_peer, Status, IsSuccess, Body) = (peer, response.StatusCode, response.IsSuccessStatusCode, body);
        RetryAfter = response.Headers.RetryAfter?.Delta;
        Node = response.Headers.NonValidated.TryGetValues(BatonHeaders.Node, out var name) ? name.ToString() : "";
    }

    /// <summary>Its status.</summary>
    public HttpStatusCode Status { get; }

    /// <summary>Whether that is 2xx.</summary>
    public bool IsSuccess { get; }

    /// <summary>Its body.</summary>
    public ReadOnlyMemory<byte> Body { get; }

    /// <summary>Its Retry-After header.</summary>
    public TimeSpan? RetryAfter { get; }

    /// <summary>Its <see cref="BatonHeaders.Node"/> header; empty if it has none.</summary>
    public string Node { get; }

    /// <summary>Throws unless the status is 2xx.</summary>
    /// <exception cref="PeerCallException">It is not.</exception>
    public void EnsureSuccess()
    {
        if (!IsSuccess)
        {
            throw new PeerCallException(PeerFault.Rejected, $"{_peer} responded {(int)Status}");
        }
    }

    /// <summary>The JSON of a successful response.</summary>
    /// <exception cref="PeerCallException">It is an error, or its body is not a <typeparamref name="T"/>.</exception>
    public T Read<T>()
    {
        EnsureSuccess();
        try
        {
            return JsonSerializer.Deserialize<T>(Body.Span, BatonJson.Options) ?? throw new JsonException("It is null.");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or NotSupportedException)
        {
            throw new PeerCallException(PeerFault.InvalidResponse, $"{_peer} sent an invalid response", e);
        }
    }

    /// <summary>The problem in an error response; null if it has none, as a proxy's has not.</summary>
    public Problem? ReadProblem()
    {
        try
        {
            return JsonSerializer.Deserialize<Problem>(Body.Span, BatonJson.Options);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
