using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Interception;
using Baton.Cluster.Tests.Scenarios;
using Baton.Core.Api;

namespace Baton.Cluster.Tests.Gateways;

/// <summary>What a gateway and <c>baton status</c> do beside servers that are older than the previous release.</summary>
public sealed class OldServerTests
{
    private const string Probe = "GET /restores/list";

    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1 };

    [Fact]
    public Task A_gateway_is_not_ready_until_the_last_old_node_has_stopped() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var gateway = cluster.A.Gateways[0];
        var old = cluster.A.Nodes[1];
        Tap.Reject(old, Probe, 404);

        await gateway.RestartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(503, (await gateway.GetAsync<JsonNode>("health")).Status);
        var status = await cluster.ExpectAsync("status", 1, $"Node {old.Host} runs 0.9.0 or older");
        Assert.Contains($"gateway of {ProgramVersion.Number}", status, StringComparison.Ordinal);
        Assert.Contains("one release at a time", status, StringComparison.Ordinal);

        // The route goes on listing it.
        await cluster.ExpectAsync("pause --for 1h --reason upgrade");
        old.KillForNow();
        await cluster.EventuallyAsync("the gateway is ready", async () => (await gateway.GetAsync<JsonNode>("health")).IsSuccess);
    });

    [Theory]
    [InlineData("0.11.0", "0.10.0", "0.10.0", null)]
    [InlineData("0.9.0", "0.9.0", "0.9.0", null)]
    [InlineData("0.10.0", "0.9.0", "0.9.0", null)]
    [InlineData("0.11.0", "0.9.0", "0.10.0", "beside the control plane (0.11.0): node a-node1 (0.9.0)")]
    [InlineData("0.11.0", "0.11.0", "0.9.0", "beside the control plane (0.11.0): the gateway (0.9.0)")]
    [InlineData("0.10.0", "0.11.0", null, "beside node a-node1 (0.11.0): the gateway (0.3.0 or older)")]
    public Task Status_reports_servers_that_are_two_releases_apart(string controlPlane, string nodes, string? gateway, string? problem) =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            Tap.Rewrite<TopologyView>(cluster.A.ControlPlane, "GET /api/topology", (_, topology) => topology with
            {
                ProgramVersion = controlPlane,
                Nodes = [.. topology.Nodes.Select(node => node with { ProgramVersion = nodes })],
            });
            Tap.Rewrite<JsonNode>(cluster.A.Gateways[0], "GET /health", (_, health) =>
            {
                health["programVersion"] = gateway;
                return health;
            });

            await cluster.ExpectAsync("status", problem is null ? 0 : 1, problem ?? "All is well.");
        });
}
