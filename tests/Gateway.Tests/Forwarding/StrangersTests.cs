using System.Net;
using Baton.Core.Api;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Http;

namespace Baton.Gateway.Tests.Forwarding;

/// <summary>A leader has gone, and its address is somebody else's: no client hears what that one says, and nobody acts on it.</summary>
public sealed class StrangersTests
{
    /// <summary>Who has the address, what its answers call it, and what a report says of it.</summary>
    public static TheoryData<string, string?, string> Strangers => new()
    {
        { "a web server", null, "a server that is not a Baton node" },
        { "a web server with other paths", null, "a server that is not a Baton node" },
        { "a web server that says anything", "<b>/node-1", "a server that is not a Baton node" },
        { "a node of another cluster", "other/node-1", "node node-1 of cluster other" },
        { "a node of another cluster, of the first release", null, "node node-1 of cluster other" },
        { "another node of this cluster", "a/node-7", "node node-7 of cluster a" },
        { "another node that names a leader", "a/node-7", "node node-7 of cluster a" },
    };

    [Theory]
    [MemberData(nameof(Strangers))]
    public async Task What_answers_in_a_leaders_stead_is_not_passed_on_and_the_leader_counts_as_gone(
        string stranger, string? name, string met)
    {
        await using var scene = await Scene.StartAsync();
        scene.First.Name = name;
        scene.First.Answer = (context, request, _) => stranger switch
        {
            "a web server with other paths" => NotFound(context),
            "a node of another cluster" => FakeNode.Refused(context, ApiErrorCode.Unauthorized),
            "a node of another cluster, of the first release" when request.Path == "/health" => HealthAsync(context, "other", "node-1"),
            "another node that names a leader" =>
                FakeNode.Refused(context, ApiErrorCode.NotLeader, leader: new LeaderHint("node-7", scene.First.Address, 99)),
            _ => FakeNode.Appended(context, 99),
        };

        var append = scene.Gateway.AppendAsync("ch").AppendedAsync();
        var read = scene.Gateway.GetAsync("channels/ch/messages");
        await Eventually.HoldsAsync(() => !scene.Plane.Reports.IsEmpty, "the leader is reported");
        await scene.HoldsAsync(2);
        scene.Plane.Lead("ch", scene.Second, term: 2);

        Assert.Equal(1, (await append).FirstLsn);
        using var answer = await read;
        Assert.False(answer.Headers.Contains(BatonHeaders.Node));
        Assert.Equal(["GET", "POST"], scene.Second.Received.Select(r => r.Method).Order());
        Assert.All(scene.Plane.Reports,
            r => Assert.Equal(
            ("node-1", 11, $"the address of node node-1 is served by {met}"), (r.NodeId, r.Report.Incarnation, r.Report.Reason)));
        Assert.True(await scene.HasRetriedAsync("stranger"));
    }

    [Fact]
    public async Task A_node_of_the_first_release_does_not_name_itself_and_is_believed_when_its_health_says_who_it_is()
    {
        await using var scene = await Scene.StartAsync();
        scene.First.Name = null;
        scene.First.Answer = (context, request, _) =>
            request.Path == "/health" ? HealthAsync(context, "a", "node-1") : FakeNode.Appended(context);
        await scene.Gateway.AppendAsync("ch").AppendedAsync();
        scene.First.Answer = (context, request, _) =>
            request.Path == "/health" ? HealthAsync(context, "a", "node-1") : FakeNode.Refused(context, ApiErrorCode.Conflict);
        await scene.Gateway.AppendAsync("ch").ProblemAsync(ApiErrorCode.Conflict);
        Assert.Equal(2, scene.First.Received.Count(r => r.Method == "POST"));
        Assert.Empty(scene.Plane.Reports);
    }

    [Fact]
    public async Task A_control_plane_of_the_first_release_does_not_say_whose_the_nodes_are_and_their_own_names_do()
    {
        await using var scene = await Scene.StartAsync();
        scene.Plane.ClusterId = null;
        scene.Plane.Lead("ch", scene.First, term: 2);
        await Eventually.HoldsAsync(() => scene.Gateway.Routes.ClusterId is null, "the route names no cluster");
        await scene.Gateway.AppendAsync("ch").AppendedAsync();
        Assert.Empty(scene.Plane.Reports);

        scene.First.Name = "a/node-7";
        var append = scene.Gateway.AppendAsync("ch").AppendedAsync();
        await Eventually.HoldsAsync(() => !scene.Plane.Reports.IsEmpty, "the leader is reported");
        scene.Plane.Lead("ch", scene.Second, term: 3);
        await append;
        Assert.Single(scene.Second.Received);
    }

    [Fact]
    public async Task A_client_cannot_bring_a_node_down_by_a_request_that_its_server_refuses_unread()
    {
        await using var scene = await Scene.StartAsync();
        scene.First.Answer = (context, _, _) => HealthAsync(context, "a", "node-1");
        scene.Second.Answer = (context, _, _) => HealthAsync(context, "a", "node-2");

        // In its own form the path has a byte in it that no server takes.
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(scene.Gateway.Address, "metadata/topics/a%2500"));
        using var answer = await scene.Gateway.Client.SendAsync(request);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Equal(["/health"], scene.First.Received.Concat(scene.Second.Received).Select(r => r.Path));
        Assert.Empty(scene.Plane.Reports);
    }

    private static Task HealthAsync(HttpContext context, string clusterId, string nodeId) =>
        context.Response.WriteAsJsonAsync(new { status = "ok", nodeId, clusterId, incarnation = 11, channelsLed = 1 });

    private static Task NotFound(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status404NotFound;
        return Task.CompletedTask;
    }
}
