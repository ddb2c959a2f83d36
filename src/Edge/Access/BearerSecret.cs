using System.Security.Cryptography;
using System.Text;

namespace Baton.Edge.Access;

/// <summary>A shared secret that a caller proves to know in the Authorization header. Compares digests of equal length in constant time, so that the answer's time says nothing about the secret.</summary>
public sealed class BearerSecret
{
    private const string Scheme = "Bearer ";
    private readonly byte[]? _digest;
    private readonly byte[]? _alternate;

    /// <summary>Keeps only the digests. A value that is null or empty matches nothing.</summary>
    /// <param name="secret">The secret.</param>
    /// <param name="alternate">A second value that is accepted while the secret is rotated.</param>
    public BearerSecret(string? secret, string? alternate = null)
    {
        _digest = string.IsNullOrEmpty(secret) ? null : Digest(secret);
        _alternate = string.IsNullOrEmpty(alternate) ? null : Digest(alternate);
    }

    /// <summary>What an Authorization header carries, as <see cref="Is"/> takes it; null where it carries no bearer token.</summary>
    public static byte[]? DigestOf(string? authorization) =>
        authorization is not null && authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase) ? Digest(authorization[Scheme.Length..].Trim()) : null;

    /// <summary>Whether <paramref name="digest"/> is that of this secret or of its alternate.</summary>
    public bool Is(byte[]? digest)
    {
        var isSecret = CryptographicOperations.FixedTimeEquals(digest, _digest);
        var isAlternate = CryptographicOperations.FixedTimeEquals(digest, _alternate);
        return digest is { Length: > 0 } && (isSecret || isAlternate);
    }

    private static byte[] Digest(string secret) => SHA256.HashData(Encoding.UTF8.GetBytes(secret));
}
