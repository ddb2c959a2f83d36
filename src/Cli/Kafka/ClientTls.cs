using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Baton.Cli.Runtime.Text;
using Baton.Edge.Tls;

namespace Baton.Cli.Kafka;

/// <summary>The <c>ssl.*</c> properties: which brokers to trust, and the client's own certificate.</summary>
internal sealed class ClientTls : IDisposable
{
    private const string HostCheck = "ssl.endpoint.identification.algorithm", Verification = "enable.ssl.certificate.verification";
    private const X509ChainStatusFlags NoRoot = X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot;

    /// <summary>Null for the system's CAs.</summary>
    private readonly X509Certificate2Collection? _trusted;

    private readonly SslStreamCertificateContext? _identity;
    private readonly bool _checksHost;
    private readonly bool _needsTls13;

    /// <exception cref="CannotLookException">A property is invalid, or a store cannot be read.</exception>
    public ClientTls(ClientProperties properties)
    {
        if (properties.Find(Verification) is { } verification && verification.Value.ToUpperInvariant() is not ("TRUE" or "1"))
        {
            throw verification.Invalid("cannot be turned off", "Remove it, and give the broker's CA as ssl.ca.location.");
        }

        var check = properties.Find(HostCheck);
        _checksHost = check?.Value.ToUpperInvariant() switch
        {
            null => !properties.IsBlank(HostCheck),
            "HTTPS" => true,
            "NONE" or "\"\"" => false,
            _ => throw check.Invalid($"is {PropertiesFile.Shown(check.Value)}", "Set it to https, or leave its value empty."),
        };
        _needsTls13 = string.Equals(properties.Find("ssl.enabled.protocols")?.Value, "TLSv1.3", StringComparison.OrdinalIgnoreCase);
        _trusted = KeyStores.ReadTrusted(properties);
        _identity = KeyStores.ReadIdentity(properties);
    }

    /// <summary>All that it reads. A store's content tells its type.</summary>
    public static string[] Properties { get; } =
    [
        HostCheck, Verification, "ssl.enabled.protocols",
        "ssl.truststore.location", "ssl.truststore.password", "ssl.truststore.type", "ssl.truststore.certificates",
        "ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.type", "ssl.keystore.key", "ssl.keystore.certificate.chain",
        "ssl.key.password", "ssl.ca.location", "ssl.ca.pem", "ssl.certificate.location", "ssl.certificate.pem", "ssl.key.location",
        "ssl.key.pem",
    ];

    public bool HasClientCertificate => _identity is not null;

    /// <summary>The options for one handshake, whose failure holds a <see cref="SourceException"/> if it rejects the broker.</summary>
    public SslClientAuthenticationOptions ClientOptions()
    {
        var policy = new X509ChainPolicy { RevocationMode = X509RevocationMode.NoCheck, DisableCertificateDownloads = true };
        if (_trusted is not null)
        {
            policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            policy.CustomTrustStore.AddRange(_trusted);
            policy.ExtraStore.AddRange(_trusted);
        }

        return new SslClientAuthenticationOptions
        {
            CertificateChainPolicy = policy,
            ClientCertificateContext = _identity,
#pragma warning disable CA5398 // The user's file asks for it.
            EnabledSslProtocols = _needsTls13 ? SslProtocols.Tls13 : SslProtocols.None,
#pragma warning restore CA5398
            RemoteCertificateValidationCallback = Verify,
        };
    }

    public void Dispose()
    {
        _identity?.TargetCertificate.Dispose();
        foreach (var certificate in _trusted ?? [])
        {
            certificate.Dispose();
        }
    }

    // Throws instead of returning false, because the runtime's own message would not say what is wrong.
    private bool Verify(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors) =>
        RejectionOf(((SslStream)sender).TargetHostName, certificate, chain, errors) is { } rejection ? throw rejection : true;

    private SourceException? RejectionOf(string host, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        var subject = $"The certificate of {Printable.Plain(host)}";
        if (certificate is not X509Certificate2 leaf || chain is null)
        {
            return new SourceException($"{subject} is missing.", "Check the broker's key store.");
        }

        var faults = errors.HasFlag(SslPolicyErrors.RemoteCertificateChainErrors) ? FaultsOf(chain) : X509ChainStatusFlags.NoError;
        if ((faults & NoRoot) != X509ChainStatusFlags.NoError)
        {
            return new SourceException(
                $"{subject} is not from a trusted CA: its issuer is {Printable.Quote(leaf.Issuer)}.",
                $"{(_trusted is null ? "Give that CA as" : "Add that CA to")} ssl.truststore.location or ssl.ca.location.");
        }

        if (faults != X509ChainStatusFlags.NoError)
        {
            return new SourceException($"{subject} is invalid: {faults}.", "Check its dates, its CA's, and this machine's clock.");
        }

        if (_checksHost && HostName.IsMismatch(errors, leaf, host))
        {
            return new SourceException(
                $"{subject} is for another name, {Printable.Quote(leaf.GetNameInfo(X509NameType.DnsName, forIssuer: false))}.",
                $"Use that name, or skip this check with an empty {HostCheck}=.");
        }

        return null;
    }

    /// <summary>Java ends a chain at any trusted certificate, even an intermediate or the broker's own; .NET only at a root.</summary>
    private X509ChainStatusFlags FaultsOf(X509Chain chain)
    {
        var faults = X509ChainStatusFlags.NoError;
        foreach (var element in chain.ChainElements)
        {
            faults = element.ChainElementStatus.Aggregate(faults, (all, status) => all | status.Status);
            if (_trusted?.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(element.Certificate.RawDataMemory.Span)) == true)
            {
                return faults & ~NoRoot;
            }
        }

        return faults == X509ChainStatusFlags.NoError ? X509ChainStatusFlags.PartialChain : faults;
    }
}
