using System.Net;
using System.Net.Security;
using Baton.Edge.Tls;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>The Kafka listener of a gateway that has no nodes.</summary>
public sealed class ConnectionTests
{
    private const short Metadata = 3;
    private const short SaslHandshake = 17;
    private const short ApiVersions = 18;

    private static readonly (string, string) AnyPort = ("Kafka:Port", "0");

    [Fact]
    public async Task A_newer_client_learns_which_versions_it_may_ask_with()
    {
        await using var gateway = await TestGateway.StartAsync(AnyPort);
        using var client = await RawClient.ConnectAsync(gateway.KafkaPort());

        await client.SendAsync(ApiVersions, 5, 77);

        Assert.Equal("0000004D" + "0023" + "00000001" + "0012" + "0000" + "0004", Convert.ToHexString((await client.ReadAsync())!));
    }

    [Fact]
    public async Task A_gateway_that_has_not_heard_from_a_node_closes_the_connection_instead_of_guessing_the_versions()
    {
        await using var gateway = await TestGateway.StartAsync(AnyPort, ("Gateway:HoldMs", "100"));
        using var client = await RawClient.ConnectAsync(gateway.KafkaPort());

        Assert.Null(await client.CallAsync(new ApiVersionsRequest("test", "1")));
    }

    [Theory]
    [InlineData(Metadata, 1, new byte[] { 0x7F, 0xFF, 0xFF, 0xFF })]
    [InlineData(Metadata, 99, new byte[] { })]
    [InlineData(4_711, 0, new byte[] { })]
    public async Task A_request_that_cannot_be_read_ends_its_connection_and_no_other(short api, short version, byte[] body)
    {
        // A request that was read would be held for longer than the test waits.
        await using var gateway = await TestGateway.StartAsync(AnyPort, ("Gateway:HoldMs", "600000"));
        using var good = await RawClient.ConnectAsync(gateway.KafkaPort());
        using var bad = await RawClient.ConnectAsync(gateway.KafkaPort());

        await bad.SendAsync(SaslHandshake, 1, 1, 0, 1, (byte)'X');
        await bad.SendAsync(api, version, 2, body);

        Assert.Equal([0, 0, 0, 1], (await bad.ReadAsync())![..sizeof(int)]);
        Assert.Null(await bad.ReadAsync().AtOnceAsync());
        Assert.NotNull(await good.CallAsync(new SaslHandshakeRequest("PLAIN")));
    }

    [Theory]
    [InlineData(nameof(NewCertificate.File))]
    [InlineData(nameof(NewCertificate.Pem))]
    [InlineData(nameof(NewCertificate.Pfx))]
    public async Task The_listener_presents_its_certificate_and_its_chain_from_each_form(string form)
    {
        using var certificate = new NewCertificate("localhost");
        (string, string)[] given = form switch
        {
            nameof(NewCertificate.Pem) => [("Kafka:Certificate", certificate.Pem)],
            nameof(NewCertificate.Pfx) => [("Kafka:Certificate", certificate.Pfx)],
            _ => [("Kafka:CertificateFile", certificate.File), ("Kafka:KeyFile", certificate.KeyFile)],
        };
        await using var gateway = await TestGateway.StartAsync([AnyPort, ("Kafka:AdvertisedHost", "localhost"), .. given]);
        using var trust = TlsTrust.Of(certificate.RootFile, "");
        var options = trust.ClientOptions();
        options.TargetHost = "localhost";
        var listener = new DnsEndPoint("localhost", gateway.KafkaPort());
        await using var tls = new SslStream(await TestMachine.Transport.ConnectAsync(listener, default));

        await tls.AuthenticateAsClientAsync(options);

        Assert.Equal("CN=localhost", tls.RemoteCertificate?.Subject);
    }

    [Fact]
    public async Task Without_a_port_there_is_no_Kafka_listener()
    {
        await using var gateway = await TestGateway.StartAsync();

        Assert.Single(gateway.Addresses);
    }
}
