using System.Net.Sockets;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Cluster.Leadership;

/// <summary><c>POST /outage</c>.</summary>
public sealed class OutageTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_that_is_told_to_fail_cuts_its_connections_and_answers_nobody_until_its_time_is_over()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel);
        var waiting = node.Control.GetAsync($"channels/{channel}/messages?from=1&waitMs=30000");

        await TestMachine.UntilIdleAsync();
        using var taken = await node.PostRawAsync("outage", """{"ms":1000}""", node.Control);

        Assert.Equal(202, (int)taken.StatusCode);
        await Assert.ThrowsAnyAsync<HttpRequestException>(() => waiting);
        await Eventually.HoldsAsync(() => AnswersAsync(node), "the node answers again");
        Assert.Equal("leader", (await node.StatusAsync(channel)).Role);
    }

    [Fact]
    public async Task Only_the_control_plane_can_order_it_and_not_for_long()
    {
        await using var plane = await TestControlPlane.StartAsync(fixture);
        await using var node = await TestNode.StartAsync(fixture, plane);

        await TestNode.ProblemAsync(node.PostRawAsync("outage", """{"ms":1000}"""), ApiErrorCode.Unauthorized);
        var longer = $$"""{"ms":{{DrillRequest.LongestOutageMs + 1}}}""";
        await TestNode.ProblemAsync(node.PostRawAsync("outage", longer, node.Control), ApiErrorCode.InvalidArgument);

        Assert.True(await AnswersAsync(node));
    }

    private static async Task<bool> AnswersAsync(TestNode node)
    {
        try
        {
            using var answer = await node.Anonymous.GetAsync("health");
            return answer.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or SocketException)
        {
            return false;
        }
    }
}
