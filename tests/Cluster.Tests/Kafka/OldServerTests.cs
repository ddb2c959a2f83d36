using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>What <c>baton status</c> says of servers that are older than the previous release.</summary>
public sealed class OldServerTests
{
    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1 };

    [Theory]
    [InlineData("0.12.0", "0.11.0", "0.11.0", null)]
    [InlineData("0.10.0", "0.10.0", "0.10.0", "Too old for Baton 0.12.0: the control plane (0.10.0)")]
    [ExtraData("0.12.0", "0.10.0", "0.11.0", "Too old for Baton 0.12.0: node a-node1 (0.10.0)")]
    [InlineData("0.12.0", "0.12.0", "0.10.0", "Too old for Baton 0.12.0: the gateway (0.10.0)")]
    [InlineData("0.11.0", "0.12.0", null, "Too old for Baton 0.12.0: the gateway (no version)")]
    public Task Status_names_the_servers_that_are_too_old(string controlPlane, string nodes, string? gateway, string? problem) =>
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
