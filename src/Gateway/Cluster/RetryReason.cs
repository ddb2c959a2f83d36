namespace Baton.Gateway.Cluster;

/// <summary>Why a request is sent again.</summary>
internal enum RetryReason
{
    /// <summary>No connection: refused, or no way to the host. Nothing was sent.</summary>
    Refused,

    /// <summary>No connection within <c>Gateway:ConnectTimeoutMs</c>. Nothing was sent.</summary>
    ConnectTimeout,

    /// <summary>The gateway itself lacks what a connection takes: sockets, ports, its network, the name service. Nothing was sent, and nothing is known of the node.</summary>
    NoSocket,

    /// <summary>The TLS handshake was rejected, as for an untrusted certificate. Nothing was sent, and the node may be healthy.</summary>
    Tls,

    /// <summary>The connection ended before the answer did.</summary>
    Reset,

    /// <summary>
    /// Somebody else has answered at the node's address, so that the node is not there. Nothing of the answer is believed.
    /// </summary>
    Stranger,

    /// <summary>What came is no HTTP answer that can be read. Whoever sent it lives.</summary>
    Unreadable,

    /// <summary>The link has gone silent, or the node has for <c>Gateway:AttemptTimeoutMs</c>.</summary>
    AttemptTimeout,

    /// <summary>No answer within what was left of the time that the request may be held. This gateway ended it, and nothing is known of the node.</summary>
    HoldOver,

    /// <summary>The request's time is over, but its node responds to pings or to other requests.</summary>
    Slow,

    /// <summary>The route gives the channel another leader: whatever this one would still answer, the other must confirm.</summary>
    RouteChanged,

    /// <summary>421.</summary>
    NotLeader,

    /// <summary>503.</summary>
    Unavailable,

    /// <summary>The gateway stops, and a read that waits must end.</summary>
    Stopping,
}

/// <summary>What is known of each <see cref="RetryReason"/>.</summary>
internal static class RetryReasons
{
    /// <summary>Whether it says that the node is gone.</summary>
    public static bool IsUnreachable(this RetryReason reason) =>
        reason is RetryReason.Refused or RetryReason.ConnectTimeout or RetryReason.Reset or RetryReason.Stranger;

    /// <summary>Whether what was asked may have been done: by the node, or by another of the cluster that has its address.</summary>
    public static bool MayBeDone(this RetryReason reason) =>
        reason is RetryReason.Reset or RetryReason.Stranger or RetryReason.Unreadable or RetryReason.AttemptTimeout
        or RetryReason.HoldOver or RetryReason.Slow or RetryReason.RouteChanged or RetryReason.Unavailable or RetryReason.Stopping;

    /// <summary>Whether the leader has failed, so that its other requests back off. Otherwise the gateway ended the attempt.</summary>
    public static bool IsLeaderFailure(this RetryReason reason) =>
        reason is not (RetryReason.RouteChanged or RetryReason.Stopping or RetryReason.HoldOver or RetryReason.Slow);

    /// <summary>Its name among the metrics.</summary>
    public static string Label(this RetryReason reason) => reason switch
    {
        RetryReason.Refused => "refused",
        RetryReason.ConnectTimeout => "connectTimeout",
        RetryReason.NoSocket => "noSocket",
        RetryReason.Tls => "tls",
        RetryReason.Reset => "reset",
        RetryReason.Stranger => "stranger",
        RetryReason.Unreadable => "unreadable",
        RetryReason.AttemptTimeout => "attemptTimeout",
        RetryReason.HoldOver or RetryReason.Slow => "holdOver",
        RetryReason.RouteChanged => "routeChanged",
        RetryReason.NotLeader => "notLeader",
        RetryReason.Unavailable => "unavailable",
        _ => "stopping",
    };
}
