using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Baton.Deployment.Certificates;

/// <summary>Certificates and keys as azd's environment and the vault hold them: a PEM or PFX file in base64.</summary>
public static class EncodedFile
{
    /// <summary>The file of this PEM text.</summary>
    public static string Encode(string pem) => Convert.ToBase64String(Encoding.UTF8.GetBytes(pem));

    /// <summary>The certificates of a PEM file, in their order. None if it is something else.</summary>
    public static X509Certificate2Collection PemCertificates(string file)
    {
        X509Certificate2Collection all = [];
        try
        {
            all.ImportFromPem(Text(file));
            return all;
        }
        catch (CryptographicException)
        {
            return [];
        }
    }

    /// <summary>The first certificate of a PEM file, or the one that has the key in a PFX file without password; else null.</summary>
    public static X509Certificate2? Leaf(string file)
    {
        if (PemCertificates(file) is [var first, ..])
        {
            return first;
        }

        try
        {
            return X509CertificateLoader.LoadPkcs12(Bytes(file), password: null);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    /// <summary>The EC or RSA private key of a PEM file; else null.</summary>
    public static AsymmetricAlgorithm? Key(string file) => Import(ECDsa.Create(), file) ?? Import(RSA.Create(), file);

    /// <summary>Whether both are readable, and the key belongs to the certificate.</summary>
    public static bool IsKeyOf(string keyFile, string certificateFile)
    {
        using var certificate = Leaf(certificateFile);
        return certificate is not null && PublicKey(keyFile) == Convert.ToHexString(certificate.PublicKey.ExportSubjectPublicKeyInfo());
    }

    /// <summary>Whether two files hold one key, in whatever format.</summary>
    public static bool AreSameKey(string first, string second) =>
        first == second || (PublicKey(first) is { } key && key == PublicKey(second));

    /// <summary>The leaf's validity in UTC; null if the file has no certificate.</summary>
    public static (DateTime Start, DateTime End)? ValidityOf(string file)
    {
        using var leaf = Leaf(file);
        return leaf is null ? null : (leaf.NotBefore.ToUniversalTime(), leaf.NotAfter.ToUniversalTime());
    }

    /// <summary>Whether the first neither starts nor ends before the second. One date is not enough, because lifetimes differ.</summary>
    public static bool Renews(string next, string old) =>
        ValidityOf(next) is var (start, end) && ValidityOf(old) is var (oldStart, oldEnd) && start >= oldStart && end >= oldEnd;

    private static string? PublicKey(string keyFile)
    {
        using var key = Key(keyFile);
        return key is null ? null : Convert.ToHexString(key.ExportSubjectPublicKeyInfo());
    }

    private static AsymmetricAlgorithm? Import(AsymmetricAlgorithm key, string file)
    {
        try
        {
            key.ImportFromPem(Text(file));
            return key;
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            key.Dispose();
            return null;
        }
    }

    // The gateways also take PEM text itself.
    private static byte[] Bytes(string file) => Base64.IsValid(file) ? Convert.FromBase64String(file) : Encoding.UTF8.GetBytes(file);

    // The reader drops a byte order mark.
    private static string Text(string file)
    {
        using var reader = new StreamReader(new MemoryStream(Bytes(file)));
        return reader.ReadToEnd();
    }
}
