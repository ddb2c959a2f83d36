using System.Net;
using Baton.Core.Failover.Detection;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Cluster;

/// <summary>A node as a gateway's witness.</summary>
public sealed class ProbeTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Theory]
    [InlineData(200, "node=node-1&incarnation=1&timeoutMs=3000", ProbeResult.Reachable)]
    [InlineData(200, "node=silent&incarnation=1", ProbeResult.Unreachable)]
    [InlineData(200, "node=silent&incarnation=2", ProbeResult.Unknown)]
    [InlineData(200, "node=nobody", ProbeResult.Unknown)]
    [InlineData(0, "node=silent&incarnation=1", ProbeResult.Unknown)]
    public async Task It_says_whether_it_reaches_a_node_of_its_cluster(int pingTimeoutMs, string query, ProbeResult expected)
    {
        // It takes connections and reads nothing, like a frozen process.
        await using var silent = await Loopback.Shared.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await using var plane = await TestControlPlane.StartAsync(fixture, ("Failover:PingTimeoutMs", $"{pingTimeoutMs}"));
        plane.AddNode("silent", new Uri($"http://{silent.EndPoint}/"));
        await using var node = await TestNode.StartAsync(fixture, plane);
        await Eventually.HoldsAsync(() => node.Services.GetRequiredService<Membership>().IsReady, "it has joined, and knows the state");

        Assert.Equal(expected, (await TestNode.OkAsync<ProbeResponse>(node.Client.GetAsync($"probe?{query}"))).Result);
    }

    [Theory]
    [InlineData("")]
    [InlineData("node=http://127.0.0.1:1")]
    [InlineData("node=node-1&timeoutMs=3001")]
    public async Task A_query_that_names_no_node_or_waits_too_long_is_rejected(string query)
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);

        await TestNode.ProblemAsync(node.Client.GetAsync($"probe?{query}"), ApiErrorCode.InvalidArgument);
    }
}
