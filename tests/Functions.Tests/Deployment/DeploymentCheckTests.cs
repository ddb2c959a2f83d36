using System.Text.Json.Nodes;
using Baton.Deployment.Rollout;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="DeploymentCheck"/> against real clusters. The primary's node has only the roles of the template.</summary>
[RealTime("child processes")]
public sealed class DeploymentCheckTests : IDisposable
{
    private const string Wrote = "wrote and read a message in each partition";
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-check-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Tier(Tier.Nightly), Needs(Tool.Bicep)]
    public async Task The_check_passes_repeatedly_on_a_primary_and_on_its_secondary_and_fails_without_nodes()
    {
        await using var machine = await LocalMachine.StartAsync(_folder, ["a", "b"], keepData: false, CancellationToken.None);
        var clusters = await Task.WhenAll(
            machine.StartClusterAsync("a", Small, CancellationToken.None),
            machine.StartClusterAsync("b", Small, CancellationToken.None));
        var (a, b) = (clusters[0], clusters[1]);
        using var host = new HookHost();
        host.Variables["BATON_NODES"] = "2";
        var roles = await NodeRoles.DeployedAsync();
        await NodeRoles.ProvisionAsync(a.StorageConnectionString);
        await using var node = NodeApplication.Build(NodeArguments(a), builder =>
        {
            builder.Logging.ClearProviders();
            builder.Services.AddSingleton(roles.Open(a.StorageConnectionString));
        });
        await node.StartAsync();
        await a.Client.WaitForNodesAsync(2, Timeout, CancellationToken.None);
        await a.StopNodeAsync(0, CancellationToken.None);

        Assert.Contains(Wrote, await Aimed(host, a).PassesAsync(null, "postdeploy"), StringComparison.Ordinal);
        Assert.Empty(await TopicsAsync(a));

        // As an interrupted run leaves it.
        await CreateAsync(a, "baton-deployment-check");
        Assert.Contains(Wrote, await host.PassesAsync(null, "postdeploy"), StringComparison.Ordinal);
        Assert.Contains(Wrote, await host.PassesAsync(null, "postdeploy"), StringComparison.Ordinal);
        var status = await a.Client.StampedAsync<JsonNode>(a.Gateway, HttpMethod.Get, "status/cluster", null, null, CancellationToken.None);
        Assert.Equal("a", (string?)status.Value["clusterId"]);
        Assert.Empty(roles.Rejected);

        await CreateAsync(a, "orders");
        await Mirroring.AttachAsync(a, b, CancellationToken.None);
        await ClusterClient.UntilAsync("b has a topic", async () => (await TopicsAsync(b)).Count > 0, Timeout, CancellationToken.None);

        Assert.Contains("read topic orders.", await Aimed(host, b).PassesAsync(null, "postdeploy"), StringComparison.Ordinal);
        Assert.Contains(Wrote, await Aimed(host, a).PassesAsync(null, "postdeploy"), StringComparison.Ordinal);
        Assert.Empty(roles.Rejected);

        await node.StopAsync();
        host.Variables["BATON_HOOK_TIMEOUT"] = "0";
        Assert.Contains("Failed to write and read", await host.FailsAsync(null, "postdeploy"), StringComparison.Ordinal);
        await Task.WhenAll(clusters.Select(c => c.KillEverythingAsync()));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_check_fails_on_a_cluster_that_serves_clients_but_runs_no_failover_and_no_activity()
    {
        var disabled = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["AzureWebJobs.UrgentFailover.Disabled"] = "true",
            ["AzureWebJobs.RecordProbe.Disabled"] = "true",
        };
        await using var machine = await LocalMachine.StartAsync(_folder, ["a"], keepData: false, CancellationToken.None);
        var cluster = await machine.StartClusterAsync("a", o => Small(o) with { AppSettings = disabled }, CancellationToken.None);
        using var host = new HookHost();
        Aimed(host, cluster).Variables["BATON_NODES"] = "1";
        host.Variables["BATON_HOOK_TIMEOUT"] = "5";
        var (exitCode, output) = (0, "");

        await ClusterClient.UntilAsync(
            "the parts that work have passed",
            async () =>
            {
                (exitCode, output) = await host.RunAsync(service: null, "postdeploy");
                return !output.Contains("Failed to write", StringComparison.Ordinal)
                    && !output.Contains("routine-reconcile", StringComparison.Ordinal);
            },
            Timeout,
            CancellationToken.None);

        Assert.Contains("urgent-failover did not handle the probe.", output, StringComparison.Ordinal);
        Assert.Contains("durable did not handle the probe.", output, StringComparison.Ordinal);
        Assert.Equal(1, exitCode);
        await cluster.KillEverythingAsync();
    }

    internal static LocalClusterOptions Small(LocalClusterOptions options) => options with
    {
        Nodes = 1,
        Channels = 1,
        KafkaPort = 0,
        StartTimeout = Timeout,

        // A starved node must not count as a dead one.
        AppSettings = new Dictionary<string, string>(StringComparer.Ordinal) { ["Failover__HeartbeatTimeoutMs"] = "15000" },
    };

    internal static HookHost Aimed(HookHost host, LocalCluster cluster)
    {
        host.Only = nameof(DeploymentCheck);
        host.Variables["BATON_GATEWAY_URL"] = cluster.Gateway.GetLeftPart(UriPartial.Authority);
        host.Variables["BATON_HOOK_TIMEOUT"] = "120";
        host.Variables["BATON_CONTROL_PLANE_URL"] = cluster.ControlPlane.GetLeftPart(UriPartial.Authority);
        host.Vault["function-key"] = cluster.Secrets.FunctionKey;
        host.Vault["client-secret"] = cluster.Secrets.ClientSecret;
        return host;
    }

    private static async Task CreateAsync(LocalCluster cluster, string topic)
    {
        using var body = ClusterClient.Json(JsonNode.Parse($$"""{"commands": [{"type": "CreateTopic", "name": "{{topic}}"}]}"""));
        var response = await cluster.Client.StampedAsync<JsonNode>(
            cluster.Gateway, HttpMethod.Post, "metadata/commands", body, stamp: null, CancellationToken.None);
        Assert.NotNull(response.Value);
    }

    private static async Task<JsonArray> TopicsAsync(LocalCluster cluster) => (await cluster.Client.StampedAsync<JsonNode>(
        cluster.Gateway, HttpMethod.Get, "metadata/topics", content: null, stamp: null, CancellationToken.None)).Value["topics"]!.AsArray();

    private string[] NodeArguments(LocalCluster cluster) =>
    [
        "--Node:Id=node-0", "--Node:ListenPort=0", "--Node:DrainTimeoutMs=100", $"--Replicas:Folder={Path.Combine(_folder, "node-0")}",
        $"--Cluster:Id={cluster.ClusterId}", $"--Cluster:Secret={cluster.Secrets.ControlSecret}",
        $"--Cluster:ClientSecret={cluster.Secrets.ClientSecret}", $"--Cluster:ReplicationSecret={cluster.Secrets.ReplicationSecret}",
        $"--ControlPlane:Url={cluster.ControlPlane}", $"--ControlPlane:Key={cluster.Secrets.FunctionKey}",
        $"--Storage:ConnectionString={cluster.StorageConnectionString}",
    ];
}
