using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Baton.Edge.Settings;

namespace Baton.Gateway.Kafka;

/// <summary>The certificate of the advertised name.</summary>
/// <param name="Own">It, with its key.</param>
/// <param name="Issuers">Those behind it in the same file. Clients that know only the last issuer need them.</param>
internal sealed record ServerCertificate(X509Certificate2 Own, X509Certificate2Collection Issuers)
{
    /// <summary>Reads it.</summary>
    /// <param name="settings">Where it is.</param>
    /// <param name="wrong">Takes what is wrong with them.</param>
    /// <returns>Null where the settings have none, or have it wrong.</returns>
    public static ServerCertificate? Read(KafkaSettings settings, SettingProblems wrong)
    {
        if (settings.Certificate.Length > 0)
        {
            return Try(() => FromBase64(settings.Certificate), () => wrong.Add(
                "Kafka:Certificate",
                InvalidSettingException.Hidden,
                "give a certificate with its key: a PEM file, or a PFX file without password, in base64."));
        }

        foreach (var (setting, file) in new[] { ("Kafka:CertificateFile", settings.CertificateFile), ("Kafka:KeyFile", settings.KeyFile) })
        {
            if (file.Length > 0 && !File.Exists(file))
            {
                wrong.Add(setting, file, "give the path of an existing PEM file.");
                return null;
            }
        }

        return settings.CertificateFile.Length == 0 ? null : Try(() => FromFiles(settings), () => wrong.Add(
            "Kafka:CertificateFile",
            settings.CertificateFile,
            "give a PEM file with a certificate, and its key in the same file or in Kafka:KeyFile."));
    }

    private static ServerCertificate? Try(Func<ServerCertificate> read, Action refuse)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is CryptographicException or FormatException or IOException or UnauthorizedAccessException)
        {
            refuse();
            return null;
        }
    }

    private static ServerCertificate FromFiles(KafkaSettings settings)
    {
        var certificates = File.ReadAllText(settings.CertificateFile);
        return FromPem(certificates, settings.KeyFile.Length > 0 ? File.ReadAllText(settings.KeyFile) : certificates);
    }

    // Key Vault keeps a certificate as a PFX file without password, in base64.
    private static ServerCertificate FromBase64(string text)
    {
        var file = Convert.FromBase64String(text);
        var pem = Encoding.Latin1.GetString(file);
        if (pem.Contains("-----BEGIN ", StringComparison.Ordinal))
        {
            return FromPem(pem, pem);
        }

        var all = X509CertificateLoader.LoadPkcs12Collection(file, password: null);
        var own = all.FirstOrDefault(c => c.HasPrivateKey) ?? throw new CryptographicException("There is no key.");
        all.Remove(own);
        return new ServerCertificate(own, all);
    }

    private static ServerCertificate FromPem(string certificates, string key)
    {
        var all = new X509Certificate2Collection();
        all.ImportFromPem(certificates);
        var own = X509Certificate2.CreateFromPem(certificates, key);
        all.Remove(own);
        return new ServerCertificate(own, all);
    }
}
