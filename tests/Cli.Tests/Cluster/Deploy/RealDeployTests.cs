extern alias cli;

using System.Text.Json;
using Baton.Deployment.Azd;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Edge.Connections;
using cli::Baton.Cli;

namespace Baton.Cli.Tests.Cluster.Deploy;

/// <summary><c>baton deploy</c> with real processes, TLS and storage behind the stand-in for azd.</summary>
public sealed class RealDeployTests : IClusterHosts, IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("baton-deploy-");
    private readonly Dictionary<string, LocalMachine> _machines = new(StringComparer.Ordinal);
    private readonly int _firstPort = HeldPort.Bind(4);
    private LocalCertificates _certificates = null!;
    private LocalWitness _witness = null!;
    private int _deployments;

    string IClusterHosts.WitnessUrl => $"{_witness.Uri}?{_witness.Token}";

    string IClusterHosts.ClientSecret => "the-client-secret-of-the-first-cluster";

    string? IClusterHosts.Ca => File.ReadAllText(_certificates.CaFile);

    [Fact, Tier(Tier.Nightly)]
    public async Task A_pair_is_deployed_left_alone_and_rebuilt_after_the_loss_of_its_primary()
    {
        using var azure = new AzureStandIn();
        var templates = new TemplatesStandIn(azure, this, TimeProvider.System);
        using var azd = new AzdStandIn(templates);
        var file = PathOf("pair.jsonc");
        await File.WriteAllTextAsync(file, PairFileTests.TextWith(""));

        Assert.Contains("with TLS", await RunAsync(azd, "deploy", file, "--yes"), StringComparison.Ordinal);
        await RunAsync(azd, "topics", "create", "orders");
        await RunAsync(azd, "topics", "produce", "orders", "kept");

        azd.Changes.Clear();
        Assert.Contains("There is nothing to change.", await RunAsync(azd, "deploy", file), StringComparison.Ordinal);
        Assert.Empty(azd.Changes);

        await templates.DeleteAsync("baton-a");
        await RunAsync(azd, "promote", "--cluster", "b", "--force", "--primary-timeout", "1", "--yes");
        Assert.Contains("a can be promoted now", await RunAsync(azd, "deploy", file, "--yes"), StringComparison.Ordinal);
        Assert.Equal(["up baton-a", "provision baton-b", "provision baton-witness"], azd.Changes);
        Assert.Contains("kept", await RunAsync(azd, "topics", "tail", "orders", "--cluster", "a"), StringComparison.Ordinal);
        Assert.Contains("The pair is protected.", await RunAsync(azd, "witness", "--cluster", "a"), StringComparison.Ordinal);
    }

    public async ValueTask InitializeAsync()
    {
        _certificates = LocalCertificates.Create(PathOf("tls"));
        _witness = await LocalWitness.StartAsync(PathOf("witness"), CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_machines.Values.Select(machine => machine.DisposeAsync().AsTask()));
        await _witness.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    (Uri ControlPlane, Uri Gateway) IClusterHosts.AddressesOf(string clusterId) =>
        (new($"https://127.0.0.1:{PortOf(clusterId)}"), new($"https://127.0.0.1:{PortOf(clusterId) + 1}"));

    // Each deployment has its own storage, queues and secrets.
    async Task<string> IClusterHosts.DeployAsync(AzdSettings settings)
    {
        var id = settings["BATON_CLUSTER_ID"];
        _machines.Add(id, await LocalMachine.StartAsync(PathOf($"{id}{_deployments++}"), [id], keepData: false, CancellationToken.None));
        var cluster = await _machines[id].StartClusterAsync(
            id,
            options => options with
            {
                Secrets = options.Secrets with { ClientSecret = settings["BATON_CURRENT_CLIENT_SECRET"] },
                ControlPlanePort = PortOf(id),
                GatewayPort = PortOf(id) + 1,
                KafkaPort = 0,
                IsPaired = settings["BATON_PAIRED"] == "true",
                Tls = _certificates,
                Nodes = 1,
                Channels = 0,
                IsThrowaway = true,
                StartTimeout = TimeSpan.FromMinutes(3),
            },
            CancellationToken.None);
        var secrets = cluster.Secrets;
        return JsonSerializer.Serialize(new { secrets.FunctionKey, secrets.AdminKey, secrets.ClientSecret, secrets.ReplicationSecret });
    }

    async Task IClusterHosts.DeleteAsync(string clusterId)
    {
        await _machines[clusterId].DisposeAsync();
        _machines.Remove(clusterId);
    }

    private int PortOf(string clusterId) => clusterId == "a" ? _firstPort : _firstPort + 2;

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    private async Task<string> RunAsync(AzdStandIn azd, params string[] arguments)
    {
        await using var output = new StringWriter();
        var ports = new MachinePorts(TimeProvider.System, new TcpTransport(), Variable, output, output)
        {
            Folder = azd.Folder,
            Deployment = azd.DependenciesOf(TimeProvider.System),
        };
        Assert.True(await CommandLine.RunAsync(arguments, ports) == 0, $"baton {string.Join(' ', arguments)}:\n{output}");
        return output.ToString();

        string? Variable(string name) => name == "BATON_CONFIG" ? PathOf("config.json") : null;
    }
}
