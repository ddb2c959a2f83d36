using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Access;
using Baton.Edge.Tls;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Http;

namespace Baton.Gateway.Tests.Access.Tls;

/// <summary>A gateway's listeners, and what it makes of nodes with TLS.</summary>
public sealed class GatewayTlsTests : IDisposable
{
    private const string NodeName = "node.baton.internal";
    private const string Expiry = "baton_tls_certificate_expiry_timestamp_seconds";

    private static readonly Uri Messages = new("channels/ch/messages", UriKind.Relative);

    private readonly NewCertificate _certificate = new(NodeName);

    public void Dispose() => _certificate.Dispose();

    [Fact]
    public async Task The_scheme_of_a_leaders_address_decides_whether_it_is_called_with_TLS()
    {
        await using TlsServer secure = await NodeAsync(("Tls:Certificate", _certificate.Pem)), plain = await NodeAsync();
        await using var gateway = await LedAtAsync(secure.Address);

        Assert.Equal("https", await gateway.Client.GetStringAsync(Messages));
        await gateway.RouteToAsync(plain.Address);
        Assert.Equal("http", await gateway.Client.GetStringAsync(Messages));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_node_with_an_untrusted_certificate_gets_no_request_and_is_not_reported()
    {
        using var untrusted = new NewCertificate(NodeName);
        await using var node = await NodeAsync(("Tls:Certificate", untrusted.Pem));
        await using var gateway = await LedAtAsync(node.Address, ("Gateway:HoldMs", "500"));

        var problem = await gateway.AppendAsync("ch").ProblemAsync(ApiErrorCode.Unavailable);
        Assert.Matches(@"certificate of 127\.0\.0\.1 .*not .*trusted CA", problem.Detail);

        Assert.True(await gateway.HasRetriedAsync("tls"));
        Assert.Equal(0, node.Requests);
        await TestMachine.UntilIdleAsync();
        Assert.False(await gateway.HasReportedAsync());
    }

    [Theory]
    [InlineData("refuses")]
    [InlineData("closes during the handshake")]
    [InlineData("resets during the handshake")]
    [RealTime("How a real socket's errors reach the TLS client")]
    public async Task A_dead_node_is_reported_as_without_TLS(string how)
    {
        using var socket = Bound();
        var node = ClosedPort.Address.Authority;
        if (how != "refuses")
        {
            node = $"{socket.LocalEndPoint}";
            socket.Listen();
            _ = HangUpAsync(socket, reset: how.StartsWith("resets", StringComparison.Ordinal));
        }

        await using var gateway = await LedAtAsync(new Uri($"https://{node}"));

        await gateway.AppendUntilAsync(gateway.HasReportedAsync, "the node is reported");

        Assert.False(await gateway.HasRetriedAsync("tls"));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_slow_handshake_is_a_slow_node_and_not_a_connect_timeout()
    {
        await using var silent = await Loopback.Shared.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await using var gateway = await LedAtAsync(
            new Uri($"https://{silent.EndPoint}"), ("Gateway:ConnectTimeoutMs", "1000"), ("Gateway:AttemptTimeoutMs", "2000"));

        await gateway.AppendUntilAsync(() => gateway.HasRetriedAsync("attemptTimeout"), "the attempt times out");

        await TestMachine.UntilIdleAsync();
        Assert.False(await gateway.HasReportedAsync());
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Both_listeners_reload_their_certificate_and_the_metric_follows()
    {
        using NewCertificate first = new("127.0.0.1"), renewed = new("127.0.0.1", toDay: 5);
        using var trust = TlsTrust.Of(renewed.RootFile, "");
        await using var gateway = await TestGateway.StartAtAsync(
            NewCertificate.NewClock(),
            ("Tls:CertificateFile", first.File),
            ("Tls:KeyFile", first.KeyFile),
            ("Tls:CaFile", first.RootFile),
            ("Gateway:AnonymousMetrics", "true"),
            ("Kafka:Port", "0"),
            ("Kafka:CertificateFile", first.File),
            ("Kafka:KeyFile", first.KeyFile));
        var listeners = gateway.Addresses.Select(a => new Uri(a).Port).ToList();
        var before = await Task.WhenAll(listeners.Select(port => IsTrustedAsync(port, trust)));
        Assert.Equal([false, false], before);

        File.Copy(renewed.File, first.File, overwrite: true);
        File.Copy(renewed.KeyFile, first.KeyFile, overwrite: true);

        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        Every.Item(await Task.WhenAll(listeners.Select(port => IsTrustedAsync(port, trust))), Assert.True);

        var families = PrometheusText.Parse(await TrustTests.GetAsync(new Uri(gateway.Address, "metrics"), trust));
        Assert.Equal(renewed.Expiry.ToUnixTimeSeconds(), families.Value(Expiry, ("certificate", "http")));
        Assert.Equal(renewed.Expiry.ToUnixTimeSeconds(), families.Value(Expiry, ("certificate", "kafka")));
        Assert.Equal(first.CaExpiry.ToUnixTimeSeconds(), families.Value(Expiry, ("certificate", "ca")));
        await MetricsPage.HasTheLabelsOfAsync(families);
    }

    private static async Task<bool> IsTrustedAsync(int port, TlsTrust trust)
    {
        await using var tls = new SslStream(await TestMachine.Transport.ConnectAsync(new DnsEndPoint("127.0.0.1", port), default));
        var options = trust.ClientOptions();
        options.TargetHost = "127.0.0.1";
        try
        {
            await tls.AuthenticateAsClientAsync(options);
            return true;
        }
        catch (AuthenticationException)
        {
            return false;
        }
    }

    private static Socket Bound()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    // Ends when the listener is disposed.
    private static async Task HangUpAsync(Socket listener, bool reset)
    {
        var hello = new byte[16 * 1024];
        while (true)
        {
            using var connection = await listener.AcceptAsync();
            await connection.ReceiveAsync(hello);
            connection.LingerState = new LingerOption(reset, 0);
        }
    }

    // It responds to a read with the scheme that the request came by.
    private static async Task<TlsServer> NodeAsync(params (string, string)[] settings)
    {
        var node = await TlsServer.StartAsync(settings);
        node.Respond = context =>
        {
            context.Response.Headers[BatonHeaders.Node] = AnswerOrigin.NameOf("a", "node-1");
            context.Response.StatusCode = context.Request.Path == $"/{Messages}" ? 200 : 404;
            return context.Response.WriteAsync(context.Request.Scheme);
        };
        return node;
    }

    private async Task<TestGateway> LedAtAsync(Uri leader, params (string, string)[] settings)
    {
        var gateway = await TestGateway.StartAsync([("Tls:CaFile", _certificate.RootFile), ("Tls:ServerName", NodeName), .. settings]);
        await gateway.RouteToAsync(leader);
        return gateway;
    }
}
