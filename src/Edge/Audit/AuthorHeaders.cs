using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Audit;
using Baton.Edge.Hosting;
using Microsoft.AspNetCore.Http;

namespace Baton.Edge.Audit;

/// <summary>The headers that say who asks for a change of the metadata, on their way to its leader.</summary>
/// <param name="Principal">See <see cref="BatonHeaders.Principal"/>.</param>
/// <param name="By">What the caller calls itself.</param>
/// <param name="Reason">Why it asks.</param>
public sealed record AuthorHeaders(string? Principal, string? By, string? Reason)
{
    /// <summary>Room for the longest user name and an address.</summary>
    private const int PrincipalLength = 400;

    /// <summary>See <see cref="BatonHeaders.RequestedAt"/>.</summary>
    public DateTimeOffset? RequestedAt { get; init; }

    /// <summary>See <see cref="BatonHeaders.PrincipalSignature"/>.</summary>
    public string? Signature { get; init; }

    /// <summary>The headers of a request, each on one line and cut to its length.</summary>
    public static AuthorHeaders Of(HttpRequest request)
    {
        ArgumentNullException.ThrowIfNull(request);
        var time = request.Headers[BatonHeaders.RequestedAt].ToString();
        return new(
            Read(BatonHeaders.Principal, PrincipalLength),
            Read(BatonHeaders.By, OrderNote.MaxBy),
            Read(BatonHeaders.Reason, OrderNote.MaxReason))
        {
            RequestedAt = DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out var at) ? at : null,
            Signature = Read(BatonHeaders.PrincipalSignature, 2 * HMACSHA256.HashSizeInBytes),
        };

        string? Read(string name, int length) =>
            request.Headers[name].ToString() is { Length: > 0 } value ? Clean(HeaderText.Read(value), length) : null;
    }

    /// <summary>A caller's text on one line, with at most <paramref name="length"/> characters.</summary>
    public static string Clean(string text, int length) => string.Concat(OneLine.Of(text).EnumerateRunes().Take(length));

    /// <summary>The same with a gateway's signature of the principal.</summary>
    public AuthorHeaders SignedWith(string gatewaySecret)
    {
        var principal = Principal is null ? null : Clean(Principal, PrincipalLength);
        return this with { Principal = principal, Signature = principal is null ? null : SignatureOf(principal, gatewaySecret) };
    }

    /// <summary>Whether a holder of <paramref name="gatewaySecret"/> has named the principal. Without a secret nobody has.</summary>
    public bool IsSignedWith(string? gatewaySecret) => Principal is not null && Signature is not null && gatewaySecret is { Length: > 0 }
        && CryptographicOperations.FixedTimeEquals(
            Encoding.UTF8.GetBytes(Signature), Encoding.UTF8.GetBytes(SignatureOf(Principal, gatewaySecret)));

    /// <summary>Adds them to a request.</summary>
    public void AddTo(HttpRequestMessage message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (RequestedAt is { } at)
        {
            message.Headers.TryAddWithoutValidation(BatonHeaders.RequestedAt, at.ToString("O", CultureInfo.InvariantCulture));
        }

        (string, string?)[] texts =
        [
            (BatonHeaders.Principal, Principal), (BatonHeaders.PrincipalSignature, Signature),
            (BatonHeaders.By, By), (BatonHeaders.Reason, Reason),
        ];
        foreach (var (name, text) in texts)
        {
            if (text is not null)
            {
                message.Headers.TryAddWithoutValidation(name, HeaderText.Of(text));
            }
        }
    }

    /// <summary>The author, for a caller who has authenticated as <paramref name="principal"/>.</summary>
    public Author ToAuthor(string principal) => new(By is null ? principal : $"{principal} (client: {Author.Claim(By)})", Reason);

    private static string SignatureOf(string principal, string secret) => Convert.ToHexStringLower(
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes($"{BatonHeaders.Principal}: {principal}")));
}
