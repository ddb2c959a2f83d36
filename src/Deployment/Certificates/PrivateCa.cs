using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Baton.Deployment.Certificates;

/// <summary>The deployment's CA. Its certificate, its key and what it issues are each an <see cref="EncodedFile"/>.</summary>
internal static class PrivateCa
{
    /// <summary>A certificate is renewed in its last year, so a yearly deployment is enough.</summary>
    public static readonly TimeSpan RenewalPeriod = TimeSpan.FromDays(365);

    private static readonly TimeSpan CaLifetime = TimeSpan.FromDays(3_650);
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(730);

    // The clock of the machine that deploys may be ahead of those that verify.
    private static readonly TimeSpan Backdating = TimeSpan.FromHours(1);

    private static readonly Oid ServerAuthentication = new("1.3.6.1.5.5.7.3.1");

    public static (string Certificate, string Key) Create(DateTimeOffset now)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var name = $"CN=Baton CA {RandomNumberGenerator.GetHexString(8, lowercase: true)}";
        var request = new CertificateRequest(name, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(pathLengthConstraint: 0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var certificate = request.CreateSelfSigned(now - Backdating, now + CaLifetime);
        return (EncodedFile.Encode($"{certificate.ExportCertificatePem()}\n"), EncodedFile.Encode($"{key.ExportPkcs8PrivateKeyPem()}\n"));
    }

    /// <summary>A server's certificate for these DNS names or IP addresses, with a new key. The CA's key must be that of the CA.</summary>
    public static string Issue(string caFile, string caKeyFile, string subject, IEnumerable<string> hosts, DateTimeOffset now)
    {
        using var ca = EncodedFile.Leaf(caFile)!;
        using var caKey = EncodedFile.Key(caKeyFile)!;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity(critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([ServerAuthentication], critical: false));
        request.CertificateExtensions.Add(AlternativeNames(hosts));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        if (ca.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault() is { } caKeyId)
        {
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromSubjectKeyIdentifier(caKeyId));
        }

        // Unlike the overload that takes the issuer's certificate, this one works with a user's RSA CA, and in a CA's last two years.
        var signer = caKey is RSA rsa
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa((ECDsa)caKey);
        var serial = RandomNumberGenerator.GetBytes(16);
        using var certificate = request.Create(ca.SubjectName, signer, now - Backdating, now + Lifetime, serial);
        return EncodedFile.Encode($"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
    }

    /// <summary>Whether the file has a certificate from this CA for all these hosts, which is not due for renewal.</summary>
    public static bool HasCurrent(string caFile, string file, IEnumerable<string> hosts, DateTimeOffset now)
    {
        using var leaf = EncodedFile.Leaf(file);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(EncodedFile.PemCertificates(caFile));
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.VerificationTime = now.UtcDateTime;
        return leaf is not null
            && leaf.NotAfter.ToUniversalTime() > now.UtcDateTime + RenewalPeriod
            && hosts.All(host => leaf.MatchesHostname(host))
            && chain.Build(leaf);
    }

    private static X509Extension AlternativeNames(IEnumerable<string> hosts)
    {
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in hosts)
        {
            if (IPAddress.TryParse(host, out var address))
            {
                names.AddIpAddress(address);
            }
            else
            {
                names.AddDnsName(host);
            }
        }

        return names.Build();
    }
}
