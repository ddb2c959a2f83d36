using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Baton.Core.Http;
using Baton.Edge.Settings;
using Baton.Edge.Tls;

namespace Baton.Gateway.Tests.Access.Tls;

/// <summary>Which certificates a client accepts, and what it says of the others.</summary>
public sealed class TrustTests
{
    private const string NodeName = "node.baton.internal";

    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1", "")]
    [InlineData("localhost", "localhost", "")]
    [InlineData("localhost", "localhost", NodeName)]
    [InlineData("127.0.0.1", "127.0.0.1", NodeName)]
    [InlineData(NodeName, "127.0.0.1", NodeName)]
    public async Task A_certificate_of_the_CA_for_the_host_or_the_server_name_is_accepted(string name, string host, string serverName)
    {
        using var certificate = new NewCertificate(name);
        await using var server = await TlsServer.StartAsync(("Tls:Certificate", certificate.Pem));
        using var trust = TlsTrust.Of(certificate.RootFile, serverName);

        Assert.Equal("ok", await GetAsync(new UriBuilder(server.Address) { Host = host }.Uri, trust));
    }

    [Theory]
    [InlineData("other.example", "localhost", "", "is for another name")]
    [InlineData(NodeName, "localhost", NodeName, "is for another name")]
    [InlineData(NodeName, "127.0.0.1", "", "is not for that address (see Tls:ServerName)")]
    [InlineData("other.example", "127.0.0.1", NodeName, $"is neither for that address nor for {NodeName} (Tls:ServerName)")]
    public async Task A_certificate_for_another_name_is_rejected(string name, string host, string serverName, string reason)
    {
        using var certificate = new NewCertificate(name);
        await using var server = await TlsServer.StartAsync(("Tls:Certificate", certificate.Pem));
        using var trust = TlsTrust.Of(certificate.RootFile, serverName);

        var message = await RejectionAsync(new UriBuilder(server.Address) { Host = host }.Uri, trust);

        Assert.EndsWith($"certificate of {host} {reason}", message, StringComparison.Ordinal);
        Assert.Equal(0, server.Requests);
    }

    [Fact]
    public async Task A_certificate_of_an_unknown_CA_is_rejected_even_if_a_trusted_CA_has_the_same_name()
    {
        using NewCertificate certificate = new("127.0.0.1"), other = new("127.0.0.1");
        await using var server = await TlsServer.StartAsync(("Tls:Certificate", certificate.Pem));
        using var trust = TlsTrust.Of(other.RootFile, NodeName);

        Assert.Matches("not .*trusted CA.*Tls:CaFile", await RejectionAsync(server.Address, trust));
        Assert.Contains("not from a trusted CA", await RejectionAsync(server.Address, TlsTrust.Public), StringComparison.Ordinal);
        Assert.Equal(0, server.Requests);
    }

    [Fact]
    public async Task A_server_cannot_make_its_own_CA_trusted_by_sending_it()
    {
        using NewCertificate certificate = new("127.0.0.1"), other = new("127.0.0.1");
        var withRoot = string.Join('\n', new[] { certificate.File, certificate.RootFile, certificate.KeyFile }.Select(File.ReadAllText));
        await using var server = await TlsServer.StartAsync(("Tls:Certificate", withRoot));
        using var trust = TlsTrust.Of(other.RootFile, "");

        Assert.Contains("not from a trusted CA", await RejectionAsync(server.Address, trust), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(-2, -1, "expired at 20")]
    [InlineData(1, 2, "is not valid before 20")]
    public async Task A_certificate_outside_its_validity_is_rejected_and_both_sides_log_it(int fromDay, int toDay, string reason)
    {
        using var certificate = new NewCertificate("127.0.0.1", fromDay, toDay);
        await using var server = await TlsServer.StartAsync(("Tls:Certificate", certificate.Pem), ("Tls:CaFile", certificate.RootFile));

        Assert.Contains(reason, await RejectionAsync(server.Address, server.Trust), StringComparison.Ordinal);
        Assert.Equal(2, server.Log.Count(line => line.Contains(reason, StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_self_signed_certificate_is_its_own_CA()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest("CN=node", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddDnsName(NodeName);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(NewCertificate.ServerUsage);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity());
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        using var certificate = request.CreateSelfSigned(NewCertificate.SystemDate.AddDays(-1), NewCertificate.SystemDate.AddDays(1));
        await using var server = await TlsServer.StartAsync(
            ("Tls:Certificate", $"{key.ExportPkcs8PrivateKeyPem()}\n{certificate.ExportCertificatePem()}"),
            ("Tls:Ca", Convert.ToBase64String(certificate.RawData)),
            ("Tls:ServerName", NodeName));

        Assert.Equal("ok", await GetAsync(server.Address, server.Trust));
    }

    [Theory]
    [InlineData("PEM text")]
    [InlineData("base64")]
    [InlineData("file and inline")]
    public async Task Several_CAs_are_trusted_at_once(string form)
    {
        using NewCertificate one = new("127.0.0.1"), other = new("127.0.0.1");
        var (first, second) = (File.ReadAllText(one.RootFile), File.ReadAllText(other.RootFile));
        using var der = X509Certificate2.CreateFromPem(second);
        var ca = form switch
        {
            "PEM text" => $"{first}\n{second}",
            "base64" => $"{Convert.ToBase64String(File.ReadAllBytes(one.RootFile))}, {Convert.ToBase64String(der.RawData)},",
            _ => second,
        };
        using var trust = TlsTrust.Load(new("file", form == "file and inline" ? one.RootFile : ""), new("ca", ca), new("name", ""));

        foreach (var certificate in new[] { one, other })
        {
            await using var server = await TlsServer.StartAsync(("Tls:Certificate", certificate.Pfx));
            Assert.Equal("ok", await GetAsync(server.Address, trust));
        }
    }

    [Fact]
    public void A_CA_file_without_a_root_is_an_invalid_setting()
    {
        using var certificate = new NewCertificate("127.0.0.1");

        var error = Assert.Throws<InvalidSettingException>(() => TlsTrust.Of(certificate.File, ""));

        Assert.Contains("None of the certificates is self-signed", error.Message, StringComparison.Ordinal);
    }

    internal static SocketsHttpHandler HandlerWith(TlsTrust trust)
    {
        var handler = TestMachine.NewHandler();
        handler.SslOptions = trust.ClientOptions();
        return handler;
    }

    /// <summary>A request on a new connection.</summary>
    internal static async Task<string> GetAsync(Uri address, TlsTrust trust)
    {
        using var http = new HttpClient(new ConnectFaults(HandlerWith(trust)));
        return await http.GetStringAsync(address);
    }

    internal static async Task<string> RejectionAsync(Uri address, TlsTrust trust)
    {
        var error = await Assert.ThrowsAsync<HttpRequestException>(() => GetAsync(address, trust));
        Assert.True(ConnectFaults.IsTlsRejection(error), error.ToString());
        return error.Message;
    }
}
