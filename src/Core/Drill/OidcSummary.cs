namespace Baton.Core.Drill;

/// <summary>Which access tokens a node or a gateway accepts, in a form that can be compared.</summary>
/// <param name="Digest">Equal where issuers, audiences, claims and superusers mean the same; <see cref="Off"/> without an issuer.</param>
/// <param name="HasKeys">It has fetched the issuer's signing keys.</param>
public sealed record OidcSummary(string Digest, bool HasKeys)
{
    /// <summary>The digest of a program that accepts no tokens.</summary>
    public const string Off = "off";
}
