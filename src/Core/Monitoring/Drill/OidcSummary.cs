namespace Baton.Core.Monitoring.Drill;

/// <summary>Which access tokens a program accepts.</summary>
/// <param name="Digest">Equal where issuers, audiences, claims and superusers mean the same. <c>off</c> without an issuer.</param>
/// <param name="HasKeys">It has fetched the signing keys of the issuer.</param>
public sealed record OidcSummary(string Digest, bool HasKeys)
{
    /// <summary>The digest of a program that accepts no tokens.</summary>
    public const string Off = "off";
}
