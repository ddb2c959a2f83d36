using System.Text.Json;
using Baton.Cli.Runtime.Connections;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Deployment.Azd;

namespace Baton.Cluster.Tests.Commands.Deploy;

/// <summary>An empty subscription, whose clusters are the test cluster's regions, and an operator with a checkout.</summary>
internal sealed class DeployScene : IClusterHosts, IDisposable
{
    public const string A = "baton-a", B = "baton-b", WitnessEnvironment = "baton-witness", NameEnvironment = "baton-pair";

    private const string Topic = "orders";

    private readonly HashSet<Region> _started = [];
    private readonly List<IDisposable> _owned = [];
    private int _deletions;

    private DeployScene(TestCluster cluster)
    {
        Cluster = cluster;
        Templates = new(new AzureStandIn(), this, cluster.Test);
        Operator = cluster.Operator;
        Operator.Azd = new(Templates);
        _owned.AddRange([Templates.Azure, Azd]);
    }

    public TestCluster Cluster { get; }

    public TemplatesStandIn Templates { get; }

    public AzureStandIn Azure => Templates.Azure;

    public Operator Operator { get; private set; }

    public AzdStandIn Azd => Operator.Azd!;

    /// <summary>Further keys of the file. They win over its own.</summary>
    public string Keys { get; set; } = "";

    /// <summary>Runs before a region's programs start, or are replaced.</summary>
    public Action<Region> OnDeploy { get; set; } = _ => { };

    public string WitnessUrl => Cluster.WitnessUrl;

    public string ClientSecret => Region.ClientSecret;

    public string? Ca => null;

    public static Task RunAsync(Func<DeployScene, Task> test) => TestCluster.RunAsync(
        Pair.Plan with { IsUndeployed = true, Timeout = TimeSpan.FromHours(1) },
        async cluster =>
        {
            using var scene = new DeployScene(cluster);
            await test(scene);
        });

    /// <summary>Runs a test on a protected pair whose topic has the message <c>kept</c>.</summary>
    public static Task DeployedAsync(Func<DeployScene, Task> test) => RunAsync(async scene =>
    {
        await scene.DeployAsync();
        await scene.WriteAsync("a");
        await test(scene);
    });

    public (Uri ControlPlane, Uri Gateway) AddressesOf(string clusterId) =>
        (RegionOf(clusterId).ControlPlaneUrl, new Uri($"http://{RegionOf(clusterId).Address}"));

    async Task<string> IClusterHosts.DeployAsync(AzdSettings settings)
    {
        Assert.Equal(ClientSecret, settings["BATON_CURRENT_CLIENT_SECRET"]);
        var region = RegionOf(settings["BATON_CLUSTER_ID"]);
        OnDeploy(region);
        region.ControlPlane.Settings.Add($"Cluster:Paired={settings.Or("BATON_PAIRED", "false")}");
        region.Gateways[0].Settings.Add($"Kafka:AdvertisedHost={settings.Or("BATON_KAFKA_HOST", region.Address)}");
        if (_started.Add(region))
        {
            // A cluster that is rebuilt without its environment gets a new secret.
            for (var i = 0; i < _deletions; i++)
            {
                region.RenewReplicationSecret();
            }

            await region.StartAsync();
        }
        else
        {
            foreach (var server in region.Servers)
            {
                await server.RestartAsync();
            }
        }

        // As the last hook does.
        await Cluster.EventuallyAsync($"{region} serves", async () => await region.Client.TopicsAsync() is not null);
        var secrets = new ClusterSecrets(FunctionsHost.FunctionKey, FunctionsHost.AdminKey, ClientSecret, region.ReplicationSecret);
        return JsonSerializer.Serialize(secrets, BatonJson.Options);
    }

    Task IClusterHosts.DeleteAsync(string clusterId)
    {
        _deletions++;
        return Cluster.DeleteAsync(RegionOf(clusterId));
    }

    public Region RegionOf(string id) => Cluster.Regions.Single(region => region.Id == id);

    /// <summary>Goes on with a fresh checkout, on a machine that knows no cluster.</summary>
    public void ChangeMachine()
    {
        Operator = new(Cluster, $"colleague{_owned.Count}") { Azd = new(Templates) };
        _owned.AddRange([Operator, Azd]);
    }

    /// <summary>What the manual sets for a second cluster.</summary>
    public static string[] SecondOf(AzdSettings first) =>
    [
        "BATON_CLUSTER_ID=b", "BATON_NETWORK=1", $"BATON_PEER_NETWORK_ID={first["BATON_NETWORK_ID"]}",
        .. ((string[])["BATON_TLS_CA", "BATON_TLS_CA_KEY", "BATON_CURRENT_CLIENT_SECRET"]).Select(name => $"{name}={first[name]}"),
    ];

    /// <summary>Deploys one environment with azd alone, after setting each <c>NAME=value</c>, and returns its values.</summary>
    public async Task<AzdSettings> ByHandAsync(string environment, string region, params string[] settings)
    {
        var project = environment switch { WitnessEnvironment => "infra/witness", NameEnvironment => "infra/pair-name", _ => "." };
        var values = Azd.Environment(environment, project);
        foreach (var setting in settings.Concat([$"AZURE_LOCATION={region}", $"AZURE_SUBSCRIPTION_ID={AzureStandIn.SubscriptionId}"]))
        {
            values[setting.Split('=')[0]] = setting.Split('=', 2)[1];
        }

        var command = new AzdCli(Azd, Path.Combine(Azd.Folder, project), environment)
            .Command(project == "." ? ["up"] : ["provision", "--no-state"]);
        var result = await Azd.RunAsync(command, CancellationToken.None);
        Assert.True(result.Succeeded, result.Text);
        return new(values);
    }

    /// <summary>Writes the file, and returns the command line that deploys it.</summary>
    public string[] CommandLine(string options = "--yes")
    {
        var file = Operator.PathOf("pair.jsonc");
        var example = File.ReadAllText(Path.Combine(DocsPage.Root, "deploy", "pair.example.jsonc")).TrimEnd();
        File.WriteAllText(file, $"{example.Replace($"{Guid.Empty}", AzureStandIn.SubscriptionId, StringComparison.Ordinal)[..^1]}{Keys}}}");
        return ["deploy", file, .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
    }

    /// <summary>Runs the command, and checks its exit code and a text. <see cref="AzdStandIn.Changes"/> then has this run's.</summary>
    public async Task<string> DeployAsync(int exitCode = 0, string text = "The drill passed", string options = "--yes")
    {
        Azd.Changes.Clear();
        var result = await Operator.RunAsync(CommandLine(options));
        Assert.True(
            result.ExitCode == exitCode && result.Output.Contains(text, StringComparison.Ordinal),
            $"Expected exit code {exitCode} and \"{text}\", but got {result.ExitCode}:\n{result.Output}");
        foreach (var secret in Azure.Vaults.Values.SelectMany(vault => vault.Values))
        {
            Assert.DoesNotContain(Azd.Commands.Append(result.Output), line => line.Contains(secret, StringComparison.Ordinal));
        }

        return result.Output;
    }

    /// <summary>Checks that the command stops with a text, and has changed nothing in Azure.</summary>
    public async Task AssertStopsAsync(string text, int exitCode = 1)
    {
        await DeployAsync(exitCode, text);
        Assert.Empty(Azd.Changes);
    }

    public async Task WriteAsync(string primary)
    {
        await Operator.InsistAsync($"topics create {Topic} -c {primary}");
        await Operator.InsistAsync($"topics produce {Topic} kept -c {primary}");
    }

    /// <summary>Checks all that the default file promises, and that another run changes nothing.</summary>
    public async Task AssertProtectedAsync(string primary, bool hasMessage = true)
    {
        var mirror = await RegionOf(primary).Client.MirrorAsync();
        Assert.True(mirror is { TakesWrites: true, MaxLagMs: 0, Witness.IsProtected: true }, JsonSerializer.Serialize(mirror));
        foreach (var environment in (string[])[A, B])
        {
            var deployed = Templates.Deployed[environment];
            Assert.Equal("you@example.com", deployed["BATON_ALERT_EMAIL"]);
            Assert.Equal("true true", $"{deployed["BATON_PAIRED"]} {deployed["BATON_PROMOTION_READY"]}");
            Assert.Equal(Templates.Deployed[A]["BATON_TLS_CA"], deployed["BATON_TLS_CA"]);
            Assert.Contains("\"Connected\"", ResourcesOf(environment), StringComparison.Ordinal);
            Assert.Contains(
                $"\"{deployed["BATON_CONTROL_PLANE_PRINCIPAL_ID"]}\"", ResourcesOf(WitnessEnvironment), StringComparison.Ordinal);
            Assert.Contains(new Uri(deployed["BATON_GATEWAY_URL"]).Host, ResourcesOf(NameEnvironment), StringComparison.Ordinal);
            if (hasMessage)
            {
                var tail = await Operator.InsistAsync($"topics tail {Topic} -c {deployed["BATON_CLUSTER_ID"]}");
                Assert.Contains("kept", tail, StringComparison.Ordinal);
            }
        }

        var version = (await RegionOf(primary).Client.GetAsync<ReplicateConfigurationView>("api/replicate-configuration")).Version;
        await DeployAsync(0, "There is nothing to change.", options: "");
        Assert.Empty(Azd.Changes);
        Assert.Equal(version, (await RegionOf(primary).Client.GetAsync<ReplicateConfigurationView>("api/replicate-configuration")).Version);
    }

    public string ResourcesOf(string environment) => string.Concat(
        Azure.Resources.Where(r => r.Key.StartsWith(AzureStandIn.GroupOf(environment), StringComparison.Ordinal))
            .Select(r => r.Value.ToJsonString()));

    public void Dispose() => _owned.ForEach(owned => owned.Dispose());
}
