using System.Net.Http.Headers;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Access;

public sealed class GatewayCredentialTests
{
    [Theory]
    [InlineData("", true)]
    [InlineData(ScriptedControlPlane.Key, false)]
    public async Task The_route_is_read_and_a_node_is_reported_with_the_gateway_secret_or_with_a_key_at_a_released_control_plane(
        string key, bool hasGatewayRoutes)
    {
        await using var plane = await ScriptedControlPlane.StartAsync();
        await using var node = await FakeNode.StartAsync("node-1");
        await using var successor = await FakeNode.StartAsync("node-2");
        plane.HasGatewayRoutes = hasGatewayRoutes;
        plane.Lead("ch", node, term: 1);
        plane.OnReport = (_, _) => plane.Lead("ch", successor, term: 2);
        await using var gateway = await TestGateway.StartAsync(
            plane, ("ControlPlane:Key", key), ("Cluster:GatewaySecret", ScriptedControlPlane.GatewaySecret));
        await node.DownAsync();

        await gateway.AppendAsync("ch").AppendedAsync();

        Assert.Contains(plane.Reports, r => r.NodeId == "node-1");
    }

    [Fact]
    public async Task The_alternate_client_secret_is_accepted_and_not_sent_to_nodes()
    {
        const string Alternate = "alternate-client-secret";
        await using var scene = await Scene.StartAsync(("Cluster:AlternateClientSecret", Alternate));
        await scene.Gateway.AppendAsync("ch").AppendedAsync();

        scene.Gateway.Client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", Alternate);
        await scene.Gateway.AppendAsync("ch").AppendedAsync();

        Assert.Equal(Enumerable.Repeat($"Bearer {TestGateway.ClientSecret}", 2), scene.First.Received.Select(r => r.Authorization));
    }
}
