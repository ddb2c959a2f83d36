using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime;
using Baton.Node.Cluster.Leadership;
using static Baton.Cluster.Tests.Cluster.NodeControls;

namespace Baton.Cluster.Tests.Cluster;

/// <summary>Which process may join: the control plane calls it back at its address, and the last process of its id too.</summary>
public sealed class AdmissionTests
{
    private const string Health = "GET ^/health";

    [Fact, Tier(Tier.Nightly)]
    public Task A_join_with_the_address_of_another_is_refused_and_says_who_responded() =>
        RunAsync(nodes: 1, [], async (cluster, node) =>
        {
            (ProcessIdentity? Identity, string Detail)[] cases =
            [
                (null, $"node '{node}' of cluster 'a' responded"),
                (new("new", "another"), "node 'new' of cluster 'another' responded"),
                (new("<b>not an id</b>", "a"), "the response is not from a Baton node"),
            ];
            foreach (var (identity, detail) in cases)
            {
                var tap = Tap.Rewrite<ProcessIdentity>(node, Health, (_, real) => identity ?? real);

                var join = new JoinNodeRequest(new Uri($"http://{node}"), Instance: "first") { Level = Releases.Current };
                var response = await cluster.A.Client.AsNodeAsync<JoinNodeResponse>(HttpMethod.Put, "api/nodes/new", join);

                var problem = response.AssertProblem(ApiErrorCode.Unavailable);
                Assert.Contains(detail, problem.Detail, StringComparison.Ordinal);
                Assert.DoesNotContain("<b>", problem.Detail, StringComparison.Ordinal);
                tap.Remove();
            }
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_joins_as_soon_as_it_can_be_reached() => RunAsync(nodes: 1, [], async (cluster, node) =>
    {
        var statuses = WatchJoins(node);
        var reset = Tap.Intercept(node, Health, (http, _) =>
        {
            http.Abort();
            return Task.CompletedTask;
        });
        await node.RestartAsync();
        await cluster.UntilAsync("it has asked", () => statuses.Count > 0);
        Every.Item(statuses, status => Assert.Equal(503, status));

        reset.Remove();

        await cluster.UntilAsync("it leads again", () => node.Leads("ch"));
        Assert.Equal(200, statuses[^1]);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task While_the_first_process_lives_each_second_one_is_refused_and_the_timeline_names_both() =>
        RunAsync(nodes: 1, [NoFailover], async (cluster, node) =>
        {
            var (twin, process, refusals) = (cluster.A.NewTwin(node), node.Process, 0);
            await AssertTwinIsRefusedAsync("the first leads");

            await cluster.A.ControlPlane.RestartAsync();
            await AssertTwinIsRefusedAsync("the control plane has restarted");

            // With its next heartbeat, a failed node would learn of that and join again.
            cluster.A.FailHeartbeatsOf(node);
            var report = new NodeFailedRequest("connection reset", ObservedBy: "a-gateway1");
            await cluster.A.Client.ControlAsync<object>(HttpMethod.Post, $"api/nodes/{node}/failed", report);
            await cluster.EventuallyAsync("it has failed", async () => (await cluster.A.StateAsync()).Nodes[node.Host].Failed);
            await AssertTwinIsRefusedAsync("the first is suspected");

            cluster.A.Storage.Heal();
            await cluster.EventuallyAsync("it is back", async () => (await cluster.A.StateAsync()).Nodes[node.Host].IsLive);
            Assert.True(process.IsAlive);

            async Task AssertTwinIsRefusedAsync(string when)
            {
                var version = (await cluster.A.StateAsync()).Version;
                twin.Start();

                Assert.Equal((when, Membership.IdInUseExitCode), (when, await twin.ExitAsync()));
                var entries = (await cluster.A.Client.TimelineAsync()).FindAll(e => e.Kind == TimelineKinds.NodeRefused);
                Assert.Equal((when, ++refusals, version), (when, entries.Count, (await cluster.A.StateAsync()).Version));
                Assert.Matches($"responds at http://{node}/.*advertises http://{twin}/", entries[0].Summary);
            }
        });

    [Fact]
    public Task A_node_of_a_release_that_names_no_instance_keeps_its_place_while_it_lives() =>
        RunAsync(nodes: 1, [NoFailover], async (cluster, node) =>
        {
            var twin = cluster.A.NewTwin(node);
            Tap.Rewrite<ProcessIdentity>(node, Health, (_, identity) => identity with { Instance = null });
            Tap.Rewrite<ProcessIdentity>(twin, Health, (_, identity) => identity with { Instance = null });

            twin.Start();
            Assert.Equal(Membership.IdInUseExitCode, await twin.ExitAsync());

            node.KillForNow();
            twin.Start();
            await cluster.UntilAsync("the twin leads", () => twin.Leads("ch"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_successor_of_a_killed_process_joins_at_its_first_attempt_at_the_same_address_or_another() =>
        RunAsync(nodes: 1, [NoFailover], async (cluster, node) =>
        {
            // Nobody has noticed the kill.
            _ = new UrgentQueue(cluster.A);
            var statuses = WatchJoins(node);

            foreach (var next in (Server[])[node, cluster.A.NewTwin(node)])
            {
                node.KillForNow();
                next.Start();
                await cluster.UntilAsync($"{next} leads", () => next.Leads("ch"));
            }

            Assert.Equal([200, 200], statuses);
            Assert.Equal(3, (await cluster.A.StateAsync()).Nodes[node.Host].Incarnation);
        });

    private static List<int> WatchJoins(Server node)
    {
        var statuses = new List<int>();
        Tap.Intercept(node.Region.ControlPlane, node.JoinRoute(), async (http, next) =>
        {
            await next(http);
            statuses.Add(http.Response.StatusCode);
        });
        return statuses;
    }
}
