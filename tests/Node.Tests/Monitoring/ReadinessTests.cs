using System.Net;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Monitoring;

/// <summary><c>/ready</c> follows a node's membership, and <c>/health</c> does not.</summary>
public sealed class ReadinessTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_is_ready_only_after_its_join_and_its_first_heartbeat()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Joins.IsDown = true;
        await using var node = await TestNode.StartAsync(fixture, plane);
        await IsHealthyButNotReadyAsync(node);

        node.Tables.IsDown = true;
        plane.Joins.IsDown = false;
        await Eventually.HoldsAsync(() => !plane.Joins.IsEmpty, "it has joined");
        await node.CalledAsync("heartbeat", 2, "failed");
        await IsHealthyButNotReadyAsync(node);

        node.Tables.IsDown = false;
        await BecomesAsync(node, HttpStatusCode.OK);
        Assert.Equal(HttpStatusCode.OK, await ProbeAsync(node, HttpMethod.Head, "ready"));
    }

    [Fact]
    public async Task A_member_stays_ready_while_its_heartbeats_fail()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);
        await BecomesAsync(node, HttpStatusCode.OK);

        node.Tables.IsDown = true;
        await node.CalledAsync("heartbeat", 2, "failed");

        Assert.Equal(HttpStatusCode.OK, await ProbeAsync(node, HttpMethod.Get, "ready"));
    }

    [Fact]
    public async Task A_node_that_the_cluster_has_dropped_is_not_ready_until_it_has_rejoined()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);
        await BecomesAsync(node, HttpStatusCode.OK);

        plane.Joins.IsDown = true;
        plane.Fail(node.Id);
        await BecomesAsync(node, HttpStatusCode.ServiceUnavailable);

        plane.Joins.IsDown = false;
        await BecomesAsync(node, HttpStatusCode.OK);
    }

    [Fact]
    public async Task A_leaving_node_is_not_ready_although_it_still_serves()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, settings: ("Node:DrainTimeoutMs", "60000"));
        await BecomesAsync(node, HttpStatusCode.OK);
        plane.Leaves.IsDown = true;

        var stopping = node.StopAsync();
        await Eventually.HoldsAsync(() => plane.Leaves.Requests > 0, "it is leaving");

        await IsHealthyButNotReadyAsync(node);
        await node.AppendAsync(channel, "a");
        plane.SkipHandovers();
        await stopping;
    }

    private static async Task IsHealthyButNotReadyAsync(TestNode node)
    {
        await TestNode.ProblemAsync(node.Anonymous.GetAsync("ready"), ApiErrorCode.Unavailable);
        Assert.Equal(HttpStatusCode.OK, await ProbeAsync(node, HttpMethod.Get, "health"));
    }

    private static Task BecomesAsync(TestNode node, HttpStatusCode status) =>
        Eventually.HoldsAsync(async () => await ProbeAsync(node, HttpMethod.Get, "ready") == status, $"/ready returns {status}");

    private static async Task<HttpStatusCode> ProbeAsync(TestNode node, HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, path);
        using var response = await node.Anonymous.SendAsync(request);
        return response.StatusCode;
    }
}
