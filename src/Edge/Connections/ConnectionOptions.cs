namespace Baton.Edge.Connections;

/// <summary>How one pool of HTTP connections differs from the others.</summary>
public sealed record ConnectionOptions
{
    /// <summary>How long it may take to connect.</summary>
    public TimeSpan ConnectTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    /// <summary>
    /// Whether <see cref="ConnectTimeout"/> includes the TLS handshake. Not where a timeout counts as a node's failure: a node that is only
    /// busy would look unreachable.
    /// </summary>
    public bool TimesHandshake { get; init; } = true;

    /// <summary>How long a connection is reused. The address is then looked up again.</summary>
    public TimeSpan Lifetime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Whether the environment's proxy is used.</summary>
    public bool UsesProxy { get; init; }

    /// <summary>Whether redirects are followed. The Authorization header does not follow them.</summary>
    public bool FollowsRedirects { get; init; }

    /// <summary>Whether servers are verified by the system's CAs alone, whatever the <c>Tls</c> settings say.</summary>
    public bool UsesSystemTrust { get; init; }

    /// <summary>Whether the requests are clients', passed on: their headers are UTF-8, and no trace header is added.</summary>
    public bool Forwards { get; init; }

    /// <summary>How much of an unread response is read to keep its connection.</summary>
    public int MaxDrainBytes { get; init; } = 1024 * 1024;
}
