extern alias cli;

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using cli::Baton.Cli;
using cli::Baton.Cli.Kafka;

namespace Baton.Cli.Tests.Kafka;

/// <summary>
/// Real handshakes. Java's keytool wrote the files in <c>Stores</c>: they hold one self-signed certificate for localhost, under the
/// password <c>store-secret</c>. The key in the JKS has the password <c>key-secret</c>.
/// </summary>
public sealed class ClientTlsTests : IDisposable
{
    private const string TrustJks = "ssl.truststore.location=truststore.jks\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-stores-").FullName;
    private readonly X509Certificate2 _own;

    public ClientTlsTests()
    {
        foreach (var store in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Kafka", "Stores")))
        {
            File.Copy(store, PathOf(Path.GetFileName(store)));
        }

        _own = X509CertificateLoader.LoadPkcs12FromFile(PathOf("keystore.p12"), "store-secret", X509KeyStorageFlags.Exportable);
        using var key = _own.GetECDsaPrivateKey()!;
        var pbe = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        File.WriteAllText(PathOf("cert.pem"), _own.ExportCertificatePem());
        File.WriteAllText(PathOf("key.pem"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(PathOf("both.pem"), key.ExportEncryptedPkcs8PrivateKeyPem("key-secret", pbe) + _own.ExportCertificatePem());
        File.WriteAllBytes(PathOf("cert.der"), _own.RawData);
        File.WriteAllBytes(PathOf("cut.jks"), File.ReadAllBytes(PathOf("truststore.jks"))[..100]);
    }

    public void Dispose()
    {
        _own.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(TrustJks)]
    [InlineData($"{TrustJks}ssl.truststore.password=store-secret ")]
    [InlineData("ssl.truststore.location=truststore.p12\nssl.truststore.password=store-secret\nssl.truststore.type=JKS")]
    [InlineData("ssl.truststore.location=cert.pem\nssl.truststore.type=PEM\nssl.enabled.protocols=TLSv1.2,TLSv1.3\nssl.protocol=TLS")]
    [InlineData("ssl.ca.location=\"cert.der\"")]
    [InlineData("ssl.truststore.certificates={cert.pem}")]
    public async Task A_trust_store_is_read_in_any_format(string text) => Assert.Null(await HandshakeAsync(text, _own));

    [Theory, Tier(Tier.Gate)]
    [InlineData("ssl.keystore.location=keystore.jks\nssl.keystore.password=store-secret\nssl.key.password=key-secret")]
    [InlineData("ssl.keystore.location=keystore.p12\nssl.keystore.password=store-secret")]
    [InlineData("ssl.keystore.location=both.pem\nssl.key.password=key-secret")]
    [InlineData("ssl.certificate.location=cert.pem\nssl.key.location=key.pem")]
    [InlineData("ssl.keystore.certificate.chain={cert.pem}\nssl.keystore.key={key.pem}")]
    public async Task The_certificate_of_a_key_store_is_presented(string text) =>
        Assert.Equal(_own.Thumbprint, await HandshakeAsync(TrustJks + text, _own));

    [Theory, Tier(Tier.Gate)]
    [InlineData($"{TrustJks}ssl.truststore.password=hunter2", "ssl.truststore.password")]
    [InlineData("ssl.truststore.location=truststore.p12", "ssl.truststore.password")]
    [InlineData("ssl.truststore.location=cut.jks", "damaged")]
    [InlineData("ssl.keystore.location=keystore.jks\nssl.keystore.password=store-secret", "ssl.key.password")]
    [InlineData("ssl.keystore.location=truststore.jks", "no certificate with its key")]
    [InlineData("ssl.certificate.location=cert.pem", "no certificate with its key")]
    public void A_store_that_cannot_be_used_is_an_error(string text, string expected)
    {
        var failure = Assert.Throws<CannotLookException>(() => Load(text));

        Assert.Contains(expected, failure.Message + failure.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_host_name_is_checked_unless_the_algorithm_is_empty_and_the_CA_always()
    {
        const string NoCheck = "ssl.endpoint.identification.algorithm=";

        var otherName = await Assert.ThrowsAsync<SourceException>(() => HandshakeAsync(TrustJks, _own, "other"));
        var otherCa = await Assert.ThrowsAsync<SourceException>(() => HandshakeAsync(NoCheck, _own));
        await HandshakeAsync(TrustJks + NoCheck, _own, "other");

        Assert.Matches(" other .*another name.*\"localhost\"", otherName.Message);
        Assert.Contains("ssl.truststore.location", otherCa.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_intermediate_or_the_brokers_own_certificate_is_enough_but_a_namesake_or_an_expired_one_is_not()
    {
        using var root = Issue("root", null);
        using var intermediate = Issue("intermediate", root);
        using var namesake = Issue("intermediate", root);
        using var broker = Issue("localhost", intermediate);
        using var forged = Issue("localhost", namesake);
        using var expired = Issue("localhost", intermediate, days: -1);

        await HandshakeAsync(Trusting(intermediate), broker);
        await HandshakeAsync(Trusting(broker), broker);
        await Assert.ThrowsAsync<SourceException>(() => HandshakeAsync(Trusting(intermediate), forged));
        await Assert.ThrowsAsync<SourceException>(() => HandshakeAsync(Trusting(intermediate), expired));

        static string Trusting(X509Certificate2 trusted) => $"ssl.ca.pem={trusted.ExportCertificatePem().ReplaceLineEndings("\\n")}";
    }

    private static X509Certificate2 Issue(string name, X509Certificate2? issuer, int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(name != "localhost", false, 0, critical: true));
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(NewCertificate.ServerUsage);
        var today = new DateTimeOffset(DateTime.UtcNow.Date);
        if (issuer is null)
        {
            return request.CreateSelfSigned(today.AddDays(-9), today.AddDays(9));
        }

        var until = days < 0 ? today.AddDays(days) : new DateTimeOffset(issuer.NotAfter);
        using var issued = request.Create(issuer, new DateTimeOffset(issuer.NotBefore), until, RandomNumberGenerator.GetBytes(8));
        using var withKey = issued.CopyWithPrivateKey(key);

        // Windows cannot serve TLS with a key that is only in memory.
        return X509CertificateLoader.LoadPkcs12(withKey.Export(X509ContentType.Pkcs12), password: null);
    }

    /// <summary>Returns the thumbprint of the client's certificate, if it has presented one.</summary>
    private async Task<string?> HandshakeAsync(string text, X509Certificate2 broker, string host = "localhost")
    {
        using var properties = Load(text);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new TcpClient();
        await socket.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        await using var server = new SslStream(new NetworkStream(await listener.AcceptSocketAsync(), ownsSocket: true));
        await using var client = new SslStream(socket.GetStream());
        var accepted = server.AuthenticateAsServerAsync(new SslServerAuthenticationOptions
        {
            ServerCertificateContext = SslStreamCertificateContext.Create(broker, null, offline: true),
            ClientCertificateRequired = true,
            RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is null || certificate.Equals(_own),
        });
        var options = properties.Tls!.ClientOptions();
        options.TargetHost = host;
        try
        {
            await client.AuthenticateAsClientAsync(options);
        }
        catch (AuthenticationException e)
        {
            socket.Close();
            await accepted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw Assert.IsType<SourceException>(e.InnerException);
        }

        await accepted;
        return server.RemoteCertificate?.GetCertHashString();
    }

    // {file} stands for that file's text, on continuation lines.
    private ClientProperties Load(string text)
    {
        foreach (var name in new[] { "cert.pem", "key.pem" })
        {
            text = text.Replace($"{{{name}}}", File.ReadAllText(PathOf(name)).ReplaceLineEndings("\\\n  "), StringComparison.Ordinal);
        }

        File.WriteAllText(PathOf("client.properties"), $"security.protocol=SSL\n{text}");
        return ClientProperties.Load(PathOf("client.properties"));
    }

    private string PathOf(string name) => Path.Combine(_folder, name);
}
