using Baton.Edge.Settings;
using Baton.Gateway;
using Baton.Gateway.Runtime;
using Baton.Node;
using Baton.Node.Runtime.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Baton.Functions.Tests.Deployment;

/// <summary>What <c>infra/</c> and <c>deploy/</c> give nodes and gateways is what these programs need, no less and no more.</summary>
[Collection(AzdEnvironment.Collection)]
[RealTime("child processes")]
public sealed class ProgramSettingsTests
{
    /// <summary>Variables of the file itself, and of libraries: the identity's, and where telemetry goes.</summary>
    private static readonly string[] NotSettings =
        ["POD_IP", "AZURE_TENANT_ID", "AZURE_CLIENT_ID", "AZURE_CLIENT_SECRET", "APPLICATIONINSIGHTS_CONNECTION_STRING"];

    /// <summary>What the host gives requests and logs to end.</summary>
    private static readonly TimeSpan HostsGrace = TimeSpan.FromSeconds(30);

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_node_in_Azure() => await CheckNodeAsync(await DeployedProgram.NodeAsync(await AzdEnvironment.Full.Value));

    [Fact]
    public async Task A_node_elsewhere() => await CheckNodeAsync(await DeployedProgram.ComposedAsync("node"));

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_gateway_in_Azure() => await CheckGatewayAsync(await DeployedProgram.GatewayAsync(await AzdEnvironment.Full.Value));

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_gateway_with_the_name_of_a_pair() =>
        await CheckGatewayAsync(await DeployedProgram.GatewayAsync(await AzdEnvironment.PrivateSecond.Value));

    [Theory, Tier(Tier.Gate)]
    [InlineData(false, "127.0.0.1")]
    [InlineData(true, "gateway.invalid")]
    public async Task A_gateway_elsewhere_advertises_the_Kafka_port_that_it_publishes(bool isPublic, string host)
    {
        var gateway = await DeployedProgram.ComposedAsync("gateway", isPublic);
        var port = gateway.Environment["Kafka__Port"];

        await CheckGatewayAsync(gateway);
        Assert.Equal(host, gateway.Environment["Kafka__AdvertisedHost"]);
        Assert.Contains(isPublic ? $"{port}:{port}" : $"{host}:{port}:{port}", gateway.Published, StringComparer.Ordinal);
    }

    [Theory]
    [InlineData("node", false)]
    [InlineData("gateway", false)]
    [InlineData("gateway", true)]
    public async Task Compose_publishes_no_port_without_TLS_beyond_loopback(string service, bool isPublic)
    {
        var program = await DeployedProgram.ComposedAsync(service, isPublic);

        var certificates = from port in program.Published
                           where !port.StartsWith("127.0.0.1:", StringComparison.Ordinal)
                           select port.EndsWith($":{program.Port}", StringComparison.Ordinal) ? "Tls__Certificate" : "Kafka__Certificate";

        foreach (var setting in certificates)
        {
            Assert.NotEmpty(program.Environment.GetValueOrDefault(setting, ""));
        }
    }

    [Theory]
    [InlineData("compose.yaml")]
    [InlineData("compose.public.yaml")]
    public async Task Compose_does_not_start_with_an_empty_certificate(string file)
    {
        var lines = (await CompiledInfra.ReadAsync($"deploy/{file}")).Split('\n');
        var certificates = lines.Where(line => line.Contains("__Certificate:", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(certificates);
        Every.Item(certificates, line => Assert.Contains("_CERTIFICATE:?", line, StringComparison.Ordinal));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Bicep)]
    public async Task A_node_reads_its_secrets_from_a_folder_as_Kubernetes_mounts_it()
    {
        var folder = Directory.CreateTempSubdirectory("baton-secrets-");
        try
        {
            folder.CreateSubdirectory("..2026");
            Directory.CreateSymbolicLink(Path.Combine(folder.FullName, "..data"), "..2026");
            var settings = (await DeployedProgram.NodeAsync(await AzdEnvironment.Plain.Value)).Environment;
            foreach (var (name, value) in settings.ExceptBy(NotSettings, s => s.Key, StringComparer.Ordinal))
            {
                await File.WriteAllTextAsync(Path.Combine(folder.FullName, "..2026", name), $"{value}\n");
                File.CreateSymbolicLink(Path.Combine(folder.FullName, name), $"..data/{name}");
            }

            await using var node = NodeApplication.Build([$"--Node:SecretsFolder={folder.FullName}", "--Node:ListenPort=0"]);

            Assert.Equal("cluster-secret-of-the-vault", node.Configuration["Cluster:Secret"]);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void A_node_does_not_start_without_its_secrets_folder()
    {
        var failure = Assert.Throws<InvalidSettingException>(() => NodeApplication.Build([$"--Node:SecretsFolder={Guid.NewGuid()}"]));

        Assert.Contains("Node:SecretsFolder", failure.Message, StringComparison.Ordinal);
    }

    private static async Task CheckNodeAsync(DeployedProgram program)
    {
        var byDefault = new NodeSettings();
        await CheckReadAsync(program, NodeApplication.Build, "Node");

        Assert.Equal(byDefault.ListenPort, program.Port);
        Assert.True(program.Grace >= TimeSpan.FromMilliseconds(byDefault.DrainTimeoutMs) + HostsGrace);
    }

    private static async Task CheckGatewayAsync(DeployedProgram program)
    {
        var byDefault = new GatewaySettings();
        await CheckReadAsync(program, GatewayApplication.Build, "Gateway");

        Assert.Equal(byDefault.ListenPort, program.Port);
        Assert.True(program.Grace >= TimeSpan.FromMilliseconds(byDefault.HoldMs) + HostsGrace);
    }

    /// <summary>The program takes them, so that none is missing, and looks at each.</summary>
    private static async Task CheckReadAsync(
        DeployedProgram program, Func<string[], Action<WebApplicationBuilder>?, WebApplication> build, string section)
    {
        var given = program.Environment.Where(v => !NotSettings.Contains(v.Key, StringComparer.Ordinal)).ToDictionary(
            v => v.Key.Replace("__", ":", StringComparison.Ordinal), string? (v) => v.Value, StringComparer.OrdinalIgnoreCase);
        foreach (var port in ((string[])["Kafka:Port", "Kafka:PairPort"]).Where(given.ContainsKey))
        {
            given[port] = "0"; // As the port of the section: any that is free.
        }

        var settings = new WatchedSettings(given);
        await using var app = build([$"--{section}:ListenPort=0"], builder =>
        {
            builder.Logging.ClearProviders();
            ((IConfigurationBuilder)builder.Configuration).Add(settings);
        });

        Assert.Empty(given.Keys.Except(settings.Read, StringComparer.OrdinalIgnoreCase));
    }
}
