using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Harness.Interception.ResponseFaults;
using static Baton.Cluster.Tests.Http.HttpScenario;

namespace Baton.Cluster.Tests.Http;

/// <summary>Another server has a leader's address. No client gets its response, and the gateway does not act on it.</summary>
public sealed class StrangerTests
{
    private const string NoNode = "a server that is not a Baton node", OtherCluster = "node a-node1 of cluster other";

    private static readonly Stranger[] Strangers =
    [
        new("a web server", null, NoNode, AcknowledgeAsync),
        new("a web server with other paths", null, NoNode, http => Results.NotFound().ExecuteAsync(http)),
        new("a web server that says anything", "<b>/a-node1", NoNode, AcknowledgeAsync),
        new("a node of another cluster", "other/a-node1", OtherCluster, http => RejectAsync(http, ApiErrorCode.Unauthorized)),
        new("a first-release node of another cluster", null, OtherCluster, http => http.Request.Path == "/health"
            ? http.Response.WriteAsJsonAsync(new { status = "ok", nodeId = "a-node1", clusterId = "other", incarnation = 11 })
            : AcknowledgeAsync(http)),
        new("another node of this cluster", "a/a-node7", "node a-node7 of cluster a", AcknowledgeAsync),
        new("another node that names a leader", "a/a-node7", "node a-node7 of cluster a",
            http => RejectAsync(http, ApiErrorCode.NotLeader, new LeaderHint("a-node7", new Uri("http://a-node1"), 99))),
    ];

    [Fact]
    public Task A_strangers_response_is_not_passed_on_and_the_leader_is_reported() => RunAsync(nodes: 1, async s =>
    {
        foreach (var stranger in Strangers)
        {
            var before = s.Reports.Count;
            string[] routes = [Appends, Reads, "GET ^/health"];
            var taps = routes.Select(route => Tap.Intercept(s.Leader, route, stranger.ServeAsync)).ToList();

            var (append, read) = (s.AppendAsync(stranger.Kind), s.SendAsync("GET", "channels/ch/messages"));
            await s.Cluster.UntilAsync($"{stranger.Kind} is reported", () => s.Reports.Count > before);
            await s.UntilHeldAsync(2);
            taps.ForEach(tap => tap.Remove());

            Assert.Equal(new Entry((await append).FirstLsn, stranger.Kind), (await s.Client.ReadAsync("ch"))[^1]);
            using var response = await read;
            Assert.Contains("\"nextLsn\"", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            Assert.False(response.Headers.Contains(BatonHeaders.Node));
            foreach (var r in taps[0].Requests)
            {
                Assert.Equal((stranger.Kind, $"{s.Route!.Term}"), (stranger.Kind, r.Term()));
            }

            foreach (var report in s.Reports.Skip(before))
            {
                Assert.Equal((stranger.Kind, s.Leader.Host, s.Route!.Incarnation), (stranger.Kind, report.NodeId, report.Incarnation));
                Assert.Contains($"node {s.Leader} ", report.Reason, StringComparison.Ordinal);
                Assert.EndsWith($"served by {stranger.ReportedAs}", report.Reason, StringComparison.Ordinal);
            }
        }

        await s.AssertRetriedAsync("stranger");
    });

    [Fact]
    public Task A_node_of_the_first_release_does_not_name_itself_and_is_identified_by_its_health() => RunAsync(nodes: 1, async s =>
    {
        var (appends, health) = (Rename(s.Leader, null), Tap.Watch(s.Leader, "GET ^/health"));

        var written = await s.CallAsync<AppendResponse>("channels/ch/messages", RegionClient.Messages("m"), producer: "mine;5");
        var stale = await s.CallAsync<AppendResponse>("channels/ch/messages", RegionClient.Messages("m"), producer: "mine;3");

        Assert.Equal((200, 409, 2, 2), (written.Status, stale.Status, appends.Count, health.Count));
        await s.AssertNoReportAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task With_a_first_release_route_that_names_no_cluster_the_nodes_id_is_still_checked() => RunAsync(nodes: 1, async s =>
    {
        await s.RewriteRoutesAsync(route => route with { ClusterId = null });
        await s.AppendAsync();
        await s.AssertNoReportAsync();

        var renamed = Rename(s.Leader, "a/a-node7");
        var append = s.AppendAsync();
        await s.Cluster.UntilAsync("the leader is reported", () => s.Reports.Count > 0);

        Assert.False(append.IsCompleted);
        renamed.Remove();
        await append;
    });

    [Fact]
    public Task A_request_that_the_nodes_web_server_rejects_unread_does_not_get_the_node_reported() => RunAsync(nodes: 1, async s =>
    {
        var (reads, health) = (Tap.Watch(s.Leader, "GET *"), Tap.Watch(s.Leader, "GET ^/health"));

        // Forwarded, the path has an encoded NUL.
        var response = await s.CallAsync<object>("metadata/topics/a%2500");

        Assert.Equal((400, 1), (response.Status, health.Count));
        Assert.DoesNotContain(reads.Requests, r => r.Path.StartsWith("/metadata/topics", StringComparison.Ordinal));
        await s.AssertNoReportAsync();
    });

    private static Task AcknowledgeAsync(HttpContext http) =>
        http.Response.WriteAsJsonAsync(new AppendResponse(99, 99, 1_024, 1), BatonJson.Options);

    // Callbacks run in reverse order, so this one follows the node's own.
    private static Tap Rename(Server node, string? name) => Tap.Intercept(node, Appends, (http, next) =>
    {
        http.Response.OnStarting(() =>
        {
            http.Response.Headers[BatonHeaders.Node] = name;
            return Task.CompletedTask;
        });
        return next(http);
    });

    private sealed record Stranger(string Kind, string? Name, string ReportedAs, RequestDelegate Respond)
    {
        public Task ServeAsync(HttpContext http, RequestDelegate _)
        {
            http.Response.Headers[BatonHeaders.Node] = Name;
            return Respond(http);
        }
    }
}
