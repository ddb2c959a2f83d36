using System.Security.Claims;
using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Runtime.Errors;
using Microsoft.Extensions.Options;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace Baton.Edge.Oidc;

/// <summary>Validates access tokens. No error quotes any part of a token.</summary>
public sealed class TokenAuthenticator(IOptions<OidcSettings> settings, KeyRefresh keys, TimeProvider time)
{
    /// <summary>The longest token. One of Entra ID with 200 groups has about 12,000 characters.</summary>
    public const int MaxLength = 16 * 1024;

    private const string Scheme = "Bearer ";

    /// <summary>For <c>nbf</c> only. A token ends at its <c>exp</c>, which Kafka clients are told as their session's lifetime.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(5);

    private static readonly string[] Algorithms = ["RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512"];

    /// <summary>Entra ID and Okta name the claim <c>scp</c>, and RFC 9068 <c>scope</c>.</summary>
    private static readonly string[] ScopeClaims = ["scp", "scope"];

    /// <summary>Entra ID issues these only when a person has signed in.</summary>
    private static readonly string[] SignInClaims = ["nonce", "preferred_username", "unique_name"];

    /// <summary>A person's sign-in name in Entra's v2 tokens and OpenID Connect, and in v1 tokens of members and of guests.</summary>
    private static readonly string[] NameClaims = ["preferred_username", "upn", "unique_name"];

    private readonly JsonWebTokenHandler _handler = new();
    private readonly string[] _issuers = settings.Value.Issuers();
    private readonly string[] _audiences = settings.Value.Audiences();
    private readonly string[] _scopes = settings.Value.ScopeNames();
    private readonly string[] _superusers = settings.Value.SuperuserNames();
    private readonly string _digest = settings.Value.Digest();

    /// <summary>Whether tokens are accepted.</summary>
    public bool IsOn => settings.Value.IsOn;

    /// <summary>Which tokens are accepted now.</summary>
    public OidcSummary Summary => new(_digest, keys.Current.Count > 0);

    /// <summary>The token in an Authorization header; null if tokens are off, or the header has nothing of a signed JWT's form.</summary>
    public string? TokenIn(string? authorization) =>
        IsOn && authorization?.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) == true && authorization.AsSpan().Count('.') == 2
            ? authorization[Scheme.Length..].Trim()
            : null;

    /// <summary>The bearer of <paramref name="token"/>.</summary>
    /// <exception cref="ApiException">Unauthorized; or Unavailable if its key is unknown and the issuer does not respond.</exception>
    public async Task<Identity> AuthenticateAsync(string token, CancellationToken ct)
    {
        var jwt = Read(token);
        var known = keys.Current;
        var failure = await ValidateAsync(jwt, known).ConfigureAwait(false);
        if (failure is not null && !known.Any(key => key.KeyId == jwt.Kid) && _issuers.Contains(jwt.Issuer, StringComparer.Ordinal))
        {
            var isCurrent = await keys.DemandAsync(ct).ConfigureAwait(false);
            failure = await ValidateAsync(jwt, keys.Current).ConfigureAwait(false);
            if (failure is not null && !isCurrent)
            {
                var detail = "cannot check the token: its signing key is unknown, and fetching the issuer's keys has failed";
                throw new ApiException(ApiErrorCode.Unavailable, detail) { RetryAfterSeconds = 1 };
            }
        }

        if (failure is not null)
        {
            throw Rejected(ReasonOf(failure, jwt));
        }

        CheckScopes(jwt);
        var (idClaim, rolesClaim) = (settings.Value.IdClaim, settings.Value.RolesClaim);
        var signInName = NameClaims.SelectMany(claim => TextsOf(jwt, claim)).FirstOrDefault(name => name.Length > 0);
        return TextsOf(jwt, idClaim) is [var id] && TokenNames.IsValid(TokenNames.OfId(id))
            ? Identity.OfToken(id, TextsOf(jwt, rolesClaim), new DateTimeOffset(jwt.ValidTo, TimeSpan.Zero), _superusers, signInName)
            : throw Rejected($"it has no valid claim '{idClaim}' (Oidc:IdClaim)");
    }

    private static ApiException Rejected(string reason) => new(ApiErrorCode.Unauthorized, $"the token is rejected: {reason}");

    private static string[] TextsOf(JsonWebToken jwt, string claim) =>
        [.. jwt.Claims.Where(c => c.Type == claim && c.ValueType == ClaimValueTypes.String).Select(c => c.Value)];

    private static bool HasAny(JsonWebToken jwt, params string[] claims) =>
        jwt.Claims.Any(c => claims.Contains(c.Type, StringComparer.Ordinal));

    private static JsonWebToken Read(string token)
    {
        ArgumentNullException.ThrowIfNull(token);
        if (token.Length > MaxLength)
        {
            throw Rejected($"it is longer than {MaxLength} characters");
        }

        try
        {
            return new JsonWebToken(token) is { IsEncrypted: false } jwt && Algorithms.Contains(jwt.Alg, StringComparer.Ordinal)
                ? jwt
                : throw Rejected($"it is not signed with one of {string.Join(", ", Algorithms)}");
        }
        catch (Exception e) when (e is ArgumentException or FormatException or SecurityTokenException or JsonException)
        {
            throw Rejected("it is not a JWT");
        }
    }

    // In Entra ID a person's access token always has scopes. An application's has none, and neither has an ID token, whose audience
    // is the same client id. Other issuers, which have no oid, may shape their access tokens like ID tokens.
    private void CheckScopes(JsonWebToken jwt)
    {
        if (HasAny(jwt, ScopeClaims))
        {
            var granted = ScopeClaims.SelectMany(claim => TextsOf(jwt, claim)).SelectMany(scopes => scopes.Split(' '));
            if (_scopes.Length > 0 && !granted.Intersect(_scopes, StringComparer.Ordinal).Any())
            {
                throw Rejected("it has no scope of Oidc:Scopes");
            }
        }
        else if (HasAny(jwt, "oid") && HasAny(jwt, SignInClaims))
        {
            throw Rejected("it is an ID token. Request an access token for the scope api://CLIENT_ID/.default");
        }
    }

    private string ReasonOf(Exception failure, JsonWebToken jwt) => failure switch
    {
        _ when !_issuers.Contains(jwt.Issuer, StringComparer.Ordinal) => "its issuer is not Oidc:Issuer",
        SecurityTokenInvalidAudienceException => "its audience is not Oidc:Audience",
        SecurityTokenInvalidLifetimeException or SecurityTokenExpiredException or SecurityTokenNotYetValidException
            or SecurityTokenNoExpirationException => "it has expired, is not valid yet, or has no expiry",
        _ => "it is not signed with a key of the issuer",
    };

    private async Task<Exception?> ValidateAsync(JsonWebToken jwt, IReadOnlyList<SecurityKey> signingKeys)
    {
        var now = time.GetUtcNow().UtcDateTime;
        var result = await _handler.ValidateTokenAsync(jwt, new TokenValidationParameters
        {
            IssuerSigningKeys = signingKeys,
            TryAllIssuerSigningKeys = string.IsNullOrEmpty(jwt.Kid),
            ValidAlgorithms = Algorithms,
            ValidIssuers = _issuers,
            ValidAudiences = _audiences,
            LifetimeValidator = (notBefore, expires, _, _) => expires > now && !(notBefore > now + ClockSkew),
        }).ConfigureAwait(false);
        return result.IsValid ? null : result.Exception ?? new SecurityTokenException();
    }
}
