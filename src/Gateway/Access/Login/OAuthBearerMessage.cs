using System.Text;

namespace Baton.Gateway.Access.Login;

/// <summary>The client's first message of SASL OAUTHBEARER (RFC 7628), without extensions. A record would print the token.</summary>
internal sealed class OAuthBearerMessage
{
    private const char Separator = '\u0001';
    private const string Auth = "auth=", Scheme = "Bearer ";

    private OAuthBearerMessage(string? actAs, string token) => (ActAs, Token) = (actAs, token);

    /// <summary>What the server says to a token that it rejects. The client acknowledges it, and then gets the error.</summary>
    public static ReadOnlySpan<byte> Rejection => """{"status":"invalid_token"}"""u8;

    /// <summary>The authorization id, if the client gives one.</summary>
    public string? ActAs { get; }

    public string Token { get; }

    /// <summary>Null if it is malformed.</summary>
    public static OAuthBearerMessage? Parse(ReadOnlySpan<byte> message) =>
        Encoding.UTF8.GetString(message).Split(Separator) is [var header, .. var pairs, "", ""]
        && header.Split(',') is ["n" or "y", ("" or ['a', '=', ..]) and var actAs, ""]
        && Array.FindAll(pairs, p => p.StartsWith(Auth, StringComparison.Ordinal)) is [var auth]
        && auth.AsSpan(Auth.Length).StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            ? new OAuthBearerMessage(actAs.Length > 2 ? actAs[2..] : null, auth[(Auth.Length + Scheme.Length)..].Trim(' '))
            : null;
}
