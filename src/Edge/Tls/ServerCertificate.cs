using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Baton.Edge.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Tls;

/// <summary>The certificate of a listener, with its key and intermediates. Each handshake gets the latest one from its files.</summary>
public sealed class ServerCertificate : IDisposable
{
    /// <summary>The extended key usage of TLS servers.</summary>
    internal const string ServerAuthentication = "1.3.6.1.5.5.7.3.1";

    private readonly Reloading<SslStreamCertificateContext> _context;

    private ServerCertificate(string section, Reloading<SslStreamCertificateContext> context) => (Section, _context) = (section, context);

    /// <summary>The section of its settings.</summary>
    internal string Section { get; }

    internal SslStreamCertificateContext Current => _context.Current;

    /// <summary>The certificate in use, and its intermediates.</summary>
    internal X509Certificate2[] Chain
    {
        get
        {
            var context = Current;
            return [context.TargetCertificate, .. context.IntermediateCertificates];
        }
    }

    internal string? ReloadFailure => _context.Failure;

    /// <summary>Whether a client that connects to <paramref name="host"/> finds that name in the certificate.</summary>
    public bool Covers(string host) => Current.TargetCertificate.MatchesHostname(host);

    /// <inheritdoc/>
    public void Dispose() => _context.Dispose();

    /// <summary>Reads <c>Certificate</c>, or else <c>CertificateFile</c> and <c>KeyFile</c>. Null if the section has neither.</summary>
    /// <exception cref="InvalidSettingException">They are invalid.</exception>
    internal static ServerCertificate? Load(IConfiguration configuration, string section)
    {
        var inline = TlsSetting.Read(configuration, $"{section}:Certificate");
        var file = TlsSetting.Read(configuration, $"{section}:CertificateFile");
        var key = TlsSetting.Read(configuration, $"{section}:KeyFile");
        try
        {
            if (inline.IsSet)
            {
                return new(section, new([], _ => FromInline(inline.Value)));
            }

            if (file.IsSet)
            {
                string[] paths = key.IsSet ? [file.ExistingFile(), key.ExistingFile()] : [file.ExistingFile()];
                return new(section, new(paths, texts => FromPem(texts[0], texts[^1])));
            }
        }
        catch (Exception e) when (Pem.IsReadError(e))
        {
            throw inline.IsSet
                ? new InvalidSettingException(
                    inline.Name,
                    InvalidSettingException.Hidden,
                    $"give a certificate with its key: PEM text, or a PEM file or a PFX file without password in base64. {e.Message}")
                : file.Invalid($"give a PEM file with a certificate, and its key in the same file or in {key.Name}. {e.Message}");
        }

        return key.IsSet ? throw key.Invalid($"give {file.Name} too, or neither.") : null;
    }

    /// <summary>Starts reloading. A certificate that is not valid now never replaces another.</summary>
    internal ServerCertificate Watch(TimeProvider time, ILogger log)
    {
        if (Objection(Current) is { } problem)
        {
            log.LogWarning("{Problem} Clients reject connections to the listener of section {Section}", problem, Section);
        }

        _context.Watch(time, log, Objection);
        return this;

        string? Objection(SslStreamCertificateContext context) =>
            context.TargetCertificate.OutsideValidity(time.GetUtcNow()) is { } reason ? $"The certificate {reason}." : null;
    }

    // Key Vault keeps a certificate as a PFX file without password, in base64.
    private static SslStreamCertificateContext FromInline(string value)
    {
        var bytes = Pem.IsIn(value) ? Encoding.UTF8.GetBytes(value) : Convert.FromBase64String(value);
        var text = Encoding.Latin1.GetString(bytes);
        if (Pem.IsIn(text))
        {
            return FromPem(text, text);
        }

        var all = X509CertificateLoader.LoadPkcs12Collection(bytes, password: null);
        return Context(all.FirstOrDefault(c => c.HasPrivateKey) ?? throw new CryptographicException("There is no key."), all);
    }

    private static SslStreamCertificateContext FromPem(string certificates, string key)
    {
        var all = Pem.Certificates(certificates);
        var own = X509Certificate2.CreateFromPem(certificates, key);

        // Windows cannot serve TLS with a key that is only in memory.
        return Context(OperatingSystem.IsWindows() ? X509CertificateLoader.LoadPkcs12(own.Export(X509ContentType.Pkcs12), null) : own, all);
    }

    private static SslStreamCertificateContext Context(X509Certificate2 own, X509Certificate2Collection all)
    {
        if (own.Extensions.OfType<X509EnhancedKeyUsageExtension>().Any(e => e.EnhancedKeyUsages[ServerAuthentication] is null))
        {
            throw new CryptographicException("The certificate's extended key usage lacks server authentication.");
        }

        // Windows sends only intermediates that are in its store, so .NET copies them there, and they stay after the program has ended.
        all.Remove(own);
        return SslStreamCertificateContext.Create(own, all);
    }
}
