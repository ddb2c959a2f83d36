using System.Net.Http.Headers;
using Baton.Edge.Settings;

namespace Baton.Edge.Peers;

/// <summary>
/// One pool of connections to other Baton servers. It holds no credential: each <see cref="Peer"/> has its own, for its address alone.
/// </summary>
/// <param name="connections">The pool; disposed of with this.</param>
/// <param name="time">The clock of timeouts.</param>
public sealed class PeerClient(HttpMessageHandler connections, TimeProvider time) : IDisposable
{
    private readonly HttpMessageInvoker _http = new(connections);

    /// <summary>Sent with every request, if set.</summary>
    public string? UserAgent { get; init; }

    /// <summary>The largest response that a call reads. The default holds the metadata at its limits.</summary>
    public int MaxResponseBytes { get; init; } = 512 * 1024 * 1024;

    internal TimeProvider Time => time;

    /// <summary>This cluster's control plane.</summary>
    /// <param name="settings">Its address, and a node's function key.</param>
    /// <param name="secret">The cluster secret of a node, or the gateway secret. Operators have the function key too.</param>
    public Peer ControlPlane(ControlPlaneSettings settings, string? secret)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return new Peer(this, "the control plane", settings.Url!)
        {
            FunctionKey = settings.Key.Length > 0 ? settings.Key : null,
            Authorization = Peer.Bearer(secret),
        };
    }

    /// <summary>A node or the control plane of another cluster.</summary>
    /// <param name="endpoint">Its address.</param>
    /// <param name="token">That cluster's token, from the replicate configuration.</param>
    /// <exception cref="FormatException">The token cannot be sent in a header. The message may quote it.</exception>
    public Peer OtherCluster(Uri endpoint, string? token)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        return new Peer(this, endpoint.Authority, endpoint)
        {
            Authorization = string.IsNullOrEmpty(token) ? null : new AuthenticationHeaderValue("Bearer", token).ToString(),
        };
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    internal Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken ct)
    {
        if (UserAgent is not null)
        {
            request.Headers.TryAddWithoutValidation("User-Agent", UserAgent);
        }

        return _http.SendAsync(request, ct);
    }
}
