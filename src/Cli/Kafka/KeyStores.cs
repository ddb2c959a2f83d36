using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Org.BouncyCastle.Pkcs;
using Org.BouncyCastle.Security;

namespace Baton.Cli.Kafka;

/// <summary>Reads trust stores and key stores: JKS, PKCS12, PEM and DER. As in Java, the content tells which.</summary>
internal static partial class KeyStores
{
    private const string PemBegin = "-----BEGIN ";

    private static ReadOnlySpan<byte> JksMagic => [0xFE, 0xED, 0xFE, 0xED];

    /// <summary>The certificates to trust; null for the system's CAs.</summary>
    /// <exception cref="CannotLookException">They cannot be read.</exception>
    public static X509Certificate2Collection? ReadTrusted(ClientProperties properties)
    {
        CheckType(properties.Find("ssl.truststore.type"));
        var inline = properties.Find("ssl.truststore.certificates") ?? properties.Find("ssl.ca.pem");
        var property = inline ?? properties.Find("ssl.truststore.location") ?? properties.Find("ssl.ca.location");

        // That is librdkafka's word for the system's CAs.
        if (property is null or { Value: "probe" })
        {
            return null;
        }

        const string Advice = "Give certificates as JKS, PKCS12 or PEM, and check ssl.truststore.password.";
        var password = properties.Find("ssl.truststore.password")?.Value;
        var trusted = Reading(property, Advice, () =>
            inline is null ? TrustedAt(property.ExistingPath(), password) : FromPem(inline.Value));
        return trusted.Count > 0 ? trusted : throw property.Invalid("holds no certificate", Advice);
    }

    /// <summary>The client's certificate with its key and chain; null if it has none.</summary>
    /// <exception cref="CannotLookException">It cannot be read.</exception>
    public static SslStreamCertificateContext? ReadIdentity(ClientProperties properties)
    {
        CheckType(properties.Find("ssl.keystore.type"));
        var key = properties.Find("ssl.keystore.key") ?? properties.Find("ssl.key.pem") ?? properties.Find("ssl.key.location");
        var chain = properties.Find("ssl.keystore.certificate.chain")
            ?? properties.Find("ssl.certificate.pem")
            ?? properties.Find("ssl.certificate.location");
        if ((key ?? chain ?? properties.Find("ssl.keystore.location")) is not { } property)
        {
            return null;
        }

        const string Advice = "Give a certificate and its key as JKS, PKCS12 or PEM (an encrypted key as PKCS #8), "
            + "and check ssl.keystore.password and ssl.key.password.";
        var (password, keyPassword) = (properties.Find("ssl.keystore.password")?.Value, properties.Find("ssl.key.password")?.Value);
        return Reading(property, Advice, () =>
        {
            var all = key is null && chain is null
                ? IdentityIn(PropertiesFile.ReadBytes(property.ExistingPath()), password, keyPassword)
                : IdentityFromPem($"{PemOf(chain)}\n{PemOf(key)}", keyPassword);
            var own = all.FirstOrDefault(c => c.HasPrivateKey) ?? throw property.Invalid("gives no certificate with its key", Advice);
            return SslStreamCertificateContext.Create(own, [.. all.Where(c => !c.HasPrivateKey)], offline: true);
        });
    }

    private static void CheckType(Property? type)
    {
        if (type is not null && type.Value.ToUpperInvariant() is not ("JKS" or "PKCS12" or "PEM"))
        {
            throw type.Invalid(
                $"is {PropertiesFile.Shown(type.Value)}, which is not supported",
                "Use JKS, PKCS12 or PEM. `keytool -importkeystore -deststoretype PKCS12` converts a store.");
        }
    }

    // Parsers throw all kinds of exceptions for a damaged file, and their texts tell a user nothing.
    private static T Reading<T>(Property property, string advice, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is not CannotLookException)
        {
            throw property.Invalid("cannot be read: the password is wrong or missing, or it is damaged or in another format", advice);
        }
    }

    private static X509Certificate2Collection TrustedAt(string path, string? password)
    {
        if (Directory.Exists(path))
        {
            return [.. Directory.GetFiles(path).Where(File.Exists).SelectMany(file => FromPem(TextOf(file)))];
        }

        var bytes = PropertiesFile.ReadBytes(path);
        if (bytes.AsSpan().StartsWith(JksMagic))
        {
            var store = LoadJks(bytes, password);
            return [.. store.Aliases.Select(alias => X509CertificateLoader.LoadCertificate(store.GetCertificate(alias).GetEncoded()))];
        }

        if (PemText(bytes) is var text && text.Contains(PemBegin, StringComparison.Ordinal))
        {
            return FromPem(text);
        }

        return X509Certificate2.GetCertContentType(bytes) == X509ContentType.Cert
            ? [X509CertificateLoader.LoadCertificate(bytes)]
            : LoadPkcs12(bytes, password);
    }

    private static X509Certificate2Collection IdentityIn(byte[] bytes, string? password, string? keyPassword)
    {
        if (!bytes.AsSpan().StartsWith(JksMagic))
        {
            var text = PemText(bytes);
            return text.Contains(PemBegin, StringComparison.Ordinal)
                ? IdentityFromPem(text, keyPassword)
                : LoadPkcs12(bytes, password ?? keyPassword);
        }

        var store = LoadJks(bytes, password);
        if (store.Aliases.FirstOrDefault(store.IsKeyEntry) is not { } alias)
        {
            return [];
        }

        var key = PrivateKeyInfoFactory.CreatePrivateKeyInfo(store.GetKey(alias, (keyPassword ?? password ?? "").ToCharArray()));
        var chain = store.GetCertificateChain(alias).Select(c => PemEncoding.WriteString("CERTIFICATE", c.GetEncoded()));
        return IdentityFromPem(string.Join('\n', chain.Append(PemEncoding.WriteString("PRIVATE KEY", key.GetDerEncoded()))), null);
    }

    private static X509Certificate2Collection IdentityFromPem(string text, string? keyPassword)
    {
        var (pem, chain) = (Normalized(text), FromPem(text));
        if (chain.Count == 0 || !pem.Contains("PRIVATE KEY-----", StringComparison.Ordinal))
        {
            return [];
        }

        using var own = pem.Contains("ENCRYPTED PRIVATE KEY-----", StringComparison.Ordinal)
            ? X509Certificate2.CreateFromEncryptedPem(pem, pem, keyPassword)
            : X509Certificate2.CreateFromPem(pem, pem);

        // On Windows, TLS cannot use a key that was only ever in memory.
        return [X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null), .. chain.Skip(1)];
    }

    // As in Java, certificates can be read without the password, which only guards the store's integrity.
    private static JksStore LoadJks(byte[] bytes, string? password)
    {
        var store = new JksStore();
        using var stream = new MemoryStream(bytes);
        if (password is null)
        {
            store.LoadUnchecked(stream);
        }
        else
        {
            store.Load(stream, password.ToCharArray());
        }

        return store;
    }

    // The default limits are for files from strangers. A copy of the JVM's trust store may exceed them.
    private static X509Certificate2Collection LoadPkcs12(byte[] bytes, string? password) =>
        X509CertificateLoader.LoadPkcs12Collection(bytes, password, loaderLimits: new Pkcs12LoaderLimits { MaxCertificates = null });

    private static X509Certificate2Collection FromPem(string text)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPem(Normalized(text));
        return certificates;
    }

    private static string PemOf(Property? property) =>
        property?.Name.EndsWith(".location", StringComparison.Ordinal) == true ? TextOf(property.ExistingPath()) : property?.Value ?? "";

    private static string TextOf(string path) => PemText(PropertiesFile.ReadBytes(path));

    // PEM blocks are ASCII, so the bytes that the reader replaces are in comments, or in a store that is not PEM.
    private static string PemText(byte[] bytes)
    {
        using var reader = new StreamReader(new MemoryStream(bytes));
        return reader.ReadToEnd();
    }

    // Continuation lines join a PEM block into one line, which .NET does not read.
    private static string Normalized(string pem) => Boundary().Replace(pem, "\n$0\n");

    [GeneratedRegex("-----(BEGIN|END) [A-Z0-9 ]+-----", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Boundary();
}
