using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Baton.Edge.Tls;

/// <summary>Reads certificates from PEM text.</summary>
internal static class Pem
{
    private const string Begin = "-----BEGIN ";

    public static bool IsIn(string text) => text.Contains(Begin, StringComparison.Ordinal);

    /// <summary>Whether <paramref name="error"/> means that a certificate or key cannot be read.</summary>
    public static bool IsReadError(Exception error) => error
        is CryptographicException or FormatException or ArgumentException or NotSupportedException
        or IOException or UnauthorizedAccessException;

    /// <summary>The certificates of <paramref name="text"/>, at least one.</summary>
    /// <exception cref="CryptographicException">There is none, or the text ends inside a block.</exception>
    public static X509Certificate2Collection Certificates(string text)
    {
        // The runtime skips an incomplete block, so a half-written file would load without its intermediate or its second CA.
        var rest = text.AsSpan();
        while (PemEncoding.TryFind(rest, out var block))
        {
            rest = rest[block.Location.End..];
        }

        if (rest.Contains(Begin, StringComparison.Ordinal) || rest.TrimStart().StartsWith('-'))
        {
            throw new CryptographicException("The last PEM block is incomplete.");
        }

        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(text);
        return certificates.Count > 0 ? certificates : throw new CryptographicException("There is no certificate in PEM format.");
    }
}
