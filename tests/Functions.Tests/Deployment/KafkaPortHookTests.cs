using System.Net;
using System.Security.Cryptography.X509Certificates;
using Baton.Deployment.Rollout;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="KafkaPorts"/>, with a listener of the test's own.</summary>
[RealTime("a real socket")]
public sealed class KafkaPortHookTests
{
    private const string Name = "kafka.example.com";

    [Theory]
    [InlineData(1, true, 0, "completed a TLS handshake")]
    [InlineData(-1, true, 1, "its certificate expired")]
    [InlineData(1, false, 1, "Check the gateways' log")]
    public Task The_deployment_passes_only_if_the_port_serves_a_current_certificate(
        int toDay, bool usesTls, int exitCode, string expected) => DeployAsync(Name, toDay, usesTls, exitCode, expected);

    [Fact]
    public Task A_certificate_for_another_name_fails_the_deployment() =>
        DeployAsync("other.example.com", toDay: 1, usesTls: true, exitCode: 1, "is not for BATON_KAFKA_HOST");

    [Theory]
    [InlineData("*.example.com", "9092 9093", 0, "9093 completed a TLS handshake for pair.example.com")]
    [InlineData("*.example.com", "9092", 1, $"with the Kafka port {HookHost.ClusterHost}:9093")]
    [InlineData(Name, "9092 9093", 1, "is not for BATON_KAFKA_PAIR_HOST, pair.example.com")]
    public Task The_pairs_port_must_serve_a_certificate_for_the_pairs_name(string name, string ports, int exitCode, string expected) =>
        DeployAsync(name, toDay: 1, usesTls: true, exitCode, expected, "pair.example.com", ports);

    private static async Task DeployAsync(
        string name, int toDay, bool usesTls, int exitCode, string expected, string pairName = "", string openPorts = "9092")
    {
        using var files = new NewCertificate(name, fromDay: -2, toDay);
        using var certificate = X509CertificateLoader.LoadPkcs12(Convert.FromBase64String(files.Pfx), password: null);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listener =>
        {
            if (usesTls)
            {
                listener.UseHttps(certificate);
            }
        }));
        await using var server = builder.Build();
        await server.StartAsync();
        using var host = new HookHost();
        host.Only = nameof(KafkaPorts);
        host.Variables["BATON_KAFKA_HOST"] = Name;
        host.Variables["BATON_KAFKA_PAIR_HOST"] = pairName;
        host.Variables["BATON_HOOK_TIMEOUT"] = "0";
        foreach (var port in openPorts.Split(' '))
        {
            host.Ports[$"{HookHost.ClusterHost}:{port}"] = new Uri(server.Urls.Single()).Port;
        }

        var result = await host.RunAsync(service: null, "postdeploy");

        Assert.Contains(expected, result.Output, StringComparison.Ordinal);
        Assert.Equal(exitCode, result.ExitCode);
    }
}
