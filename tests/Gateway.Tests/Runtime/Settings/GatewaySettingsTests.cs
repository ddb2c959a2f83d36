using System.Net;
using System.Net.Sockets;
using Baton.Gateway.Runtime;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Tests.Runtime.Settings;

public sealed class GatewaySettingsTests
{
    [Theory]
    [InlineData("Gateway:Id", "Gate 1", "Gateway:Id is \"Gate 1\": give this gateway an id")]
    [InlineData("Gateway:ListenAddress", "everywhere", "Gateway:ListenAddress is \"everywhere\": give an IP address")]
    [InlineData("Gateway:ListenPort", "70000", "Gateway:ListenPort is 70000: give a number from 0 to 65535")]
    [InlineData("Gateway:HoldMs", "99", "Gateway:HoldMs is 99: give a number from 100")]
    [InlineData("Gateway:AttemptTimeoutMs", "0", "Gateway:AttemptTimeoutMs is 0")]
    [InlineData("Gateway:ConnectTimeoutMs", "60001", "Gateway:ConnectTimeoutMs is 60001")]
    [InlineData("Gateway:MaxRequestBytesInFlight", "8388607", "Gateway:MaxRequestBytesInFlight is 8388607: give a number from 8388608")]
    [InlineData("Gateway:MaxAnswerBytesInFlight", "-1", "Gateway:MaxAnswerBytesInFlight is -1")]
    [InlineData("Gateway:MaxHeldRequests", "0", "Gateway:MaxHeldRequests is 0")]
    [InlineData("Gateway:ProducersPerChannel", "0", "Gateway:ProducersPerChannel is 0")]
    [InlineData("Gateway:LogFormat", "xml", "Gateway:LogFormat is \"xml\"")]
    [InlineData("Gateway:HoldMs", "5s", "Gateway:HoldMs is \"5s\": give a whole number without a unit, such as 5000.")]
    [InlineData("Cluster:ClientSecret", "tiny\nsecret-of-some-length", "Cluster:ClientSecret contains a line break")]
    [InlineData(
        "Cluster:ClientSecret", "tiny-schlüssel-0123456789", "Cluster:ClientSecret has characters that are not valid in an HTTP header")]
    [InlineData("Cluster:ClientSecret", "tiny-secret", "Cluster:ClientSecret has 11 characters")]
    [InlineData("Cluster:AlternateClientSecret", "tiny-secret", "Cluster:AlternateClientSecret has 11 characters")]
    [InlineData("Cluster:GatewaySecret", "tiny-secret", "Cluster:GatewaySecret has 11 characters")]
    [InlineData("Cluster:GatewaySecret", TestGateway.ClientSecret, "Cluster:GatewaySecret equals Cluster:ClientSecret")]
    [InlineData("ControlPlane:Url", "/relative", "ControlPlane:Url is \"/relative\"")]
    [InlineData("Cluster:GatewaySecret", "", "Cluster:GatewaySecret has 0 characters")]
    [InlineData("Kafka:BrokerIds", "65", "Kafka:BrokerIds is 65: give a number from 1 to 64")]
    [InlineData("Kafka:PairPort", "9093", "Kafka:PairPort is \"9093\": give Kafka:Port too")]
    [InlineData("Kafka:PairAdvertisedHost", "kafka.example", "Kafka:PairPort is \"\": give the port on which to listen")]
    [InlineData("Kafka:Certificate", "tiny", "Kafka:Certificate is \"(hidden)\": give a certificate with its key")]
    [InlineData("Kafka:Certificate", "-----BEGIN tiny", "Kafka:Certificate is \"(hidden)\": give a certificate with its key")]
    [InlineData("Kafka:CertificateFile", "nowhere.pem", "Kafka:CertificateFile is \"nowhere.pem\": give the path of an existing PEM file")]
    [InlineData("Kafka:CertificateFile", "xunit.runner.json", "is \"xunit.runner.json\": give a PEM file with a certificate, and its key")]
    [InlineData("Tls:Certificate", "tiny", "Tls:Certificate is \"(hidden)\": give a certificate with its key")]
    [InlineData("Tls:CertificateFile", "-----BEGIN tiny", "Tls:CertificateFile is \"(hidden)\": give the path of an existing PEM file")]
    [InlineData("Tls:KeyFile", "key.pem", "Tls:KeyFile is \"key.pem\": give Tls:CertificateFile too")]
    [InlineData("Tls:CaFile", "nowhere.pem", "Tls:CaFile is \"nowhere.pem\": give the path of an existing PEM file")]
    [InlineData("Tls:CaFile", "xunit.runner.json", "give a PEM file with one or more root certificates")]
    [InlineData("Tls:Ca", "tiny", "Tls:Ca is \"(hidden)\": give root certificates")]
    [InlineData("Tls:ServerName", "https://node", "Tls:ServerName is \"https://node\": give one DNS name")]
    [InlineData("Tls:ServerName", "node.internal", "it applies only to certificates of a private CA: give Tls:CaFile too")]
    [InlineData("ServiceBusConnection", "tiny", "ServiceBusConnection is \"(hidden)\": it is not a connection string")]
    [InlineData(
        "ServiceBusConnection",
        "Endpoint=sb://127.0.0.1;SharedAccessKeyName=n;SharedAccessKey=tiny;EntityPath=urgent-failover",
        "ServiceBusConnection is \"(hidden)\": it is the connection string of one queue")]
    [InlineData(
        "ServiceBusConnection:fullyQualifiedNamespace",
        "sb:// no",
        "ServiceBusConnection__fullyQualifiedNamespace is \"sb:// no\": give the host name")]
    public void A_wrong_setting_stops_the_start_and_is_named(string setting, string value, string expected)
    {
        var failure = Assert.Single(Assert.ThrowsAny<OptionsValidationException>(() => Build([], (setting, value))).Failures);
        Assert.Contains(expected, failure, StringComparison.Ordinal);
        Assert.DoesNotContain("tiny", failure, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("10.0.0.4", 1)]
    [InlineData("fd00::abcd", 1)]
    [InlineData("gw-1", 4)]
    public void More_broker_ids_than_the_host_has_spellings_stop_the_start(string host, int capacity)
    {
        var failed = Assert.ThrowsAny<OptionsValidationException>(
            () => Build([], ("Kafka:Port", "0"), ("Kafka:AdvertisedHost", host), ("Kafka:BrokerIds", "5")));

        Assert.Contains($"\"{host}\" allows only {capacity}. Give Kafka:AdvertisedHost", failed.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("9093", "", "Kafka:PairAdvertisedHost is \"\": give the host name that follows")]
    [InlineData("9093", "kafka.example:9093", "without a port")]
    [InlineData("9092", "kafka.example", "another port in each")]
    public void A_listener_for_the_pairs_name_needs_that_name_and_a_port_of_its_own(string port, string host, string expected)
    {
        var failed = Assert.ThrowsAny<OptionsValidationException>(
            () => Build([], ("Kafka:Port", "9092"), ("Kafka:PairPort", port), ("Kafka:PairAdvertisedHost", host)));

        Assert.Contains(expected, failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_secret_from_a_file_loses_the_line_break_behind_it_and_keeps_the_spaces_in_it()
    {
        await using var app = Build(
            ["--Cluster:ClientSecret", "a secret of five words\n", "--Cluster:GatewaySecret", "\uFEFFsecret-of-gateways\r\n"]);

        Assert.Equal("a secret of five words", app.Services.GetRequiredService<IOptions<ClusterSettings>>().Value.ClientSecret);
        Assert.Equal("secret-of-gateways", app.Services.GetRequiredService<IOptions<ClusterSettings>>().Value.GatewaySecret);
    }

    [Theory]
    [InlineData("ExitWhenStdinCloses", "perhaps")]
    [InlineData("Logging:LogLevel:Default", "Loud")]
    public void Settings_without_a_section_of_the_gateway_are_named_alike(string setting, string value)
    {
        var e = Assert.Throws<OptionsValidationException>(() => Build([$"--{setting}={value}"]));

        Assert.StartsWith($"{setting} is \"{value}\": give ", Assert.Single(e.Failures), StringComparison.Ordinal);
    }

    [Fact]
    [RealTime("A child process")]
    public async Task A_port_in_use_ends_the_process_with_exit_code_2_and_one_line()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;
        await using var gateway = GatewayProcess.Start(("Gateway:ListenPort", $"{port}"));

        Assert.Equal(2, await gateway.ExitCodeAsync());
        var line = Assert.Single(gateway.Errors);
        Assert.StartsWith($"Gateway:ListenPort is \"{port}\": another program", line, StringComparison.Ordinal);
        Assert.Empty(gateway.Output);
    }

    /// <summary>TCP sends the first packet of a connection again after a second. Who gave up then would report a node for one lost packet.</summary>
    [Fact]
    public void One_lost_packet_is_no_dead_node() => Assert.InRange(new GatewaySettings().ConnectTimeoutMs, 1_250, new GatewaySettings().AttemptTimeoutMs - 250);

    // Good settings, but for those in the arguments: they would cover them.
    private static WebApplication Build(string[] arguments, params (string Name, string Value)[] settings)
    {
        var values = TestGateway.Good();
        foreach (var (name, value) in settings)
        {
            values[name] = value;
        }

        foreach (var argument in arguments)
        {
            values.Remove(argument.TrimStart('-').Split('=')[0]);
        }

        return GatewayApplication.Build(arguments, builder =>
        {
            builder.Logging.ClearProviders();
            builder.Configuration.AddInMemoryCollection(values);
        });
    }
}
