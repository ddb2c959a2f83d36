using Baton.Core.Access;

namespace Baton.Gateway.Access.Login;

/// <summary>
/// Whom a connection has proved to be, and until when (KIP-368). Only the connection's login changes it, one step at a time.
/// <list type="bullet">
/// <item>New: nobody, or the superuser where the listener takes anonymous clients. Any login may follow.</item>
/// <item>Authenticated: a session without an expiry is final. One with an expiry is renewed by the same mechanism and principal, before
/// or after that expiry. It stays in force during the renewal.</item>
/// <item>Expired: it admits only a renewal. Requests that were admitted earlier still run, and get their responses.</item>
/// </list>
/// </summary>
internal sealed class LoginSession(bool isAnonymous, int maxReauthMs, TimeProvider time)
{
    /// <summary>Clients convert the lifetime to nanoseconds, or pass it to a 32-bit timer.</summary>
    private const long MaxLifetimeMs = int.MaxValue;

    private volatile Identity _identity = isAnonymous ? Identity.Superuser : Identity.Nobody;
    private string? _mechanism;
    private DateTimeOffset? _expiresAt;

    public Identity Identity => _identity;

    public bool HasAuthenticated => _mechanism is not null;

    /// <summary>Whether a login may begin.</summary>
    public bool TakesLogin => !HasAuthenticated || _expiresAt is not null;

    public bool HasExpired => _expiresAt is { } at && time.GetUtcNow() >= at;

    /// <summary>What the client is told after a login. Zero means for ever, so a session that expires has at least 1.</summary>
    public long LifetimeMs => _expiresAt is { } at ? Math.Clamp((long)(at - time.GetUtcNow()).TotalMilliseconds, 1, MaxLifetimeMs) : 0;

    /// <summary>A client that tries to log in does not stay anonymous.</summary>
    public void EndAnonymity() => _identity = HasAuthenticated ? _identity : Identity.Nobody;

    /// <summary>Starts or renews the session; or returns why not.</summary>
    public string? TryStart(string mechanism, Identity identity)
    {
        if (HasAuthenticated && (mechanism != _mechanism || identity.Principal != _identity.Principal))
        {
            return $"a re-authentication must keep the mechanism and the principal: {_mechanism}, {_identity.Principal}";
        }

        DateTimeOffset? limit = maxReauthMs > 0 ? time.GetUtcNow().AddMilliseconds(maxReauthMs) : null;
        _expiresAt = limit is null || identity.ExpiresAt < limit ? identity.ExpiresAt : limit;
        (_identity, _mechanism) = (identity, mechanism);
        return null;
    }
}
