using Azure.Core;

namespace Baton.Storage.Retries;

/// <summary>
/// Gives all clients of an account the same access token for as long as it is valid, and renews it in the background. The SDK keeps a
/// token per client and renews it only on use, so a follower's idle clients would first wait for Entra ID in a failover. Here heartbeats
/// keep the token fresh for all.
/// </summary>
internal sealed class SharedTokens(TokenCredential inner, TimeProvider time) : TokenCredential
{
    private const string StorageScope = "https://storage.azure.com/.default";

    /// <summary>The identity library returns its cached token until then.</summary>
    private static readonly TimeSpan RenewBeforeExpiry = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan RenewalTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private AccessToken _token;
    private Task _renewal = Task.CompletedTask;
    private DateTimeOffset _nextRenewalAt;

    public override AccessToken GetToken(TokenRequestContext requestContext, CancellationToken cancellationToken) =>
        inner.GetToken(requestContext, cancellationToken);

    public override async ValueTask<AccessToken> GetTokenAsync(TokenRequestContext requestContext, CancellationToken cancellationToken)
    {
        if (!IsUsual(requestContext))
        {
            return await inner.GetTokenAsync(requestContext, cancellationToken).ConfigureAwait(false);
        }

        return ValidToken(requestContext) ?? await FetchAsync(requestContext, cancellationToken).ConfigureAwait(false);
    }

    // A challenge of the service asks for another token. The blob client spells the scope with two slashes.
    private static bool IsUsual(TokenRequestContext request) =>
        request is { Claims: null, TenantId: null, Scopes: [var scope] }
        && scope.Replace("//.", "/.", StringComparison.Ordinal) == StorageScope;

    private AccessToken? ValidToken(TokenRequestContext request)
    {
        lock (_lock)
        {
            var now = time.GetUtcNow();
            if (now >= _token.ExpiresOn)
            {
                return null;
            }

            // A renewal that fails is repeated. Callers get the failure once the token has expired.
            if (now >= (_token.RefreshOn ?? _token.ExpiresOn - RenewBeforeExpiry) && now >= _nextRenewalAt && _renewal.IsCompleted)
            {
                (_nextRenewalAt, _renewal) = (now + RenewalInterval, Task.Run(() => RenewAsync(request)));
            }

            return _token;
        }
    }

    private async Task RenewAsync(TokenRequestContext request)
    {
        using var timeout = new CancellationTokenSource(RenewalTimeout, time);
        await FetchAsync(request, timeout.Token).ConfigureAwait(false);
    }

    private async Task<AccessToken> FetchAsync(TokenRequestContext request, CancellationToken ct)
    {
        var token = await inner.GetTokenAsync(request, ct).ConfigureAwait(false);
        lock (_lock)
        {
            return _token = token;
        }
    }
}
