using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Cluster.NodeControls;

namespace Baton.Cluster.Tests.Cluster;

/// <summary>When a node goes on, when it joins again, and when its process ends.</summary>
public sealed class MembershipTests
{
    private const string LostSoon = "Node:RejoinTimeoutMs=1000";

    private static readonly TimeSpan LongerThanThat = TimeSpan.FromSeconds(5);

    [Fact, Tier(Tier.Nightly)]
    public Task Told_to_join_again_and_unable_to_it_ends_with_3() => RunAsync(nodes: 2, [LostSoon], async (cluster, node) =>
    {
        var exit = ExitCodeAsync(node);
        Tap.Reject(cluster.A.ControlPlane, node.JoinRoute(), 503);

        await cluster.Operator.InsistAsync($"failover {node}");

        Assert.Equal(Membership.LostExitCode, await exit);
    });

    [Fact]
    public Task While_it_leads_something_it_goes_on_without_heartbeats() => RunAsync(nodes: 1, [LostSoon], async (cluster, node) =>
    {
        await cluster.Operator.InsistAsync("create lost");
        await cluster.UntilAsync("it is open", () => node.Leads("lost"));
        var process = node.Process;
        cluster.A.FailHeartbeatsOf(node);
        await cluster.AdvanceAsync(LongerThanThat);

        await using (var rival = cluster.A.ControlPlane.Service<WalStore>().NewJournal("rival", opensAtOnce: 1))
        {
            var term = node.Service<ChannelTable>().Led("lost").Term + 1;
            await rival.OpenAsync("lost", term, new WalReplay(_ => ValueTask.CompletedTask));
        }

        (await node.TryAppendAsync("lost")).AssertProblem(ApiErrorCode.NotLeader);
        await cluster.AdvanceAsync(LongerThanThat);

        Assert.True(process.IsAlive);
        Assert.Equal(1, (await node.AppendAsync("ch")).FirstLsn);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_join_response_without_its_parts_is_none_and_the_node_asks_again() => RunAsync(nodes: 1, [], async (cluster, node) =>
    {
        var responses = new Queue<string>(
            ["{}", """{"assignments":[{}]}""", """{"assignments":[null]}""", """{"assignments":[{"channel":"c","term":3}]}"""]);
        var joins = Tap.Intercept(cluster.A.ControlPlane, node.JoinRoute(), (http, next) =>
            responses.TryDequeue(out var json) ? Results.Text(json, "application/json").ExecuteAsync(http) : next(http));
        await node.RestartAsync();
        var process = node.Process;

        await cluster.UntilAsync("it leads again", () => node.Leads("ch"));

        Assert.Equal((5, true), (joins.Count, process.IsAlive));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_never_owned_anything_waits_however_long_it_takes() =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1, Settings = [LostSoon] }, async cluster =>
        {
            var idle = cluster.A.OtherThan(cluster.A.BusiestNode);
            var process = idle.Process;

            cluster.A.FailHeartbeatsOf(idle);
            await cluster.AdvanceAsync(2 * LongerThanThat);

            Assert.True(process.IsAlive);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_has_lost_everything_and_is_back_in_time_is_taken_in_again() => RunAsync(nodes: 2, [], async (cluster, node) =>
    {
        var (process, other) = (node.Process, cluster.A.OtherThan(node));
        cluster.A.FailHeartbeatsOf(node);
        await cluster.UntilAsync("the other node leads", () => other.Leads("ch"));
        (await node.TryAppendAsync("ch")).AssertProblem(ApiErrorCode.NotLeader);
        await cluster.AdvanceAsync(LongerThanThat);

        cluster.A.Storage.Faults = (_, _) => StorageFault.None;
        await cluster.Operator.InsistAsync($"move ch {node}");

        await node.AppendAsync("ch");
        Assert.True(process.IsAlive);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_drained_node_ends_with_4() => RunAsync(nodes: 2, [], async (cluster, node) =>
    {
        var (exit, joins) = (ExitCodeAsync(node), Tap.Watch(cluster.A.ControlPlane, node.JoinRoute()));
        await node.AppendAsync("ch", "before");

        var draining = cluster.Operator.InsistAsync($"drain {node} --yes");

        Assert.Equal((Membership.RemovedExitCode, 0), (await exit, joins.Count));
        await draining;
        Assert.Equal(["before"], await cluster.A.Gateways[0].TextsAsync("ch"));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Removed_before_its_successor_has_opened_the_channels_it_serves_until_then() =>
        RunAsync(nodes: 2, [NoFailover, "Node:DrainTimeoutMs=90000"], async (cluster, node) =>
        {
            var (exit, next) = (ExitCodeAsync(node), cluster.A.OtherThan(node));
            var joins = Tap.Watch(cluster.A.ControlPlane, node.JoinRoute());
            var leaves = Tap.Watch(cluster.A.ControlPlane, node.LeaveRoute());
            await node.AppendAsync("ch", "before");
            next.Pause(LongerThanThat);

            // The state that a drain ends with. A drain itself would wait for the successor.
            await cluster.A.ControlPlane.Service<ClusterStateStore>().UpdateAsync(
                state => state with
                {
                    Version = state.Version + 1,
                    Nodes = state.Nodes.ToDictionary(
                        n => n.Key, n => n.Key == node.Host ? n.Value with { RemovedAt = cluster.Clock.Now } : n.Value),
                    Channels = state.Channels.ToDictionary(
                        c => c.Key, c => c.Value with { Leader = next.Host, Term = c.Value.Term + 1, Replicas = [] }),
                },
                CancellationToken.None);
            await cluster.UntilAsync("it leaves, and says so while it waits", () => leaves.Count >= 2);
            await node.AppendAsync("ch", "meanwhile");
            Assert.False(exit.IsCompleted);

            Assert.Equal((Membership.RemovedExitCode, 0), (await exit, joins.Count));
            Assert.Equal(["before", "meanwhile"], await cluster.A.Gateways[0].TextsAsync("ch"));
        });

    [Fact]
    public Task One_that_is_removed_while_it_tries_to_join_again_ends_with_4() => RunAsync(nodes: 2, [], async (cluster, node) =>
    {
        var (exit, joins) = (ExitCodeAsync(node), Tap.Reject(cluster.A.ControlPlane, node.JoinRoute(), 503));
        await cluster.Operator.InsistAsync($"failover {node}");
        await cluster.UntilAsync("it tries to join", () => joins.Count > 0);
        await cluster.Operator.InsistAsync($"drain {node} --yes");

        joins.Remove();

        Assert.Equal(Membership.RemovedExitCode, await exit);
    });

    [Fact]
    public Task A_409_that_is_not_the_control_planes_own_removes_nobody() => RunAsync(nodes: 1, [], async (cluster, node) =>
    {
        var proxy = Tap.Reject(cluster.A.ControlPlane, node.JoinRoute(), 409);
        await node.RestartAsync();
        var process = node.Process;
        await cluster.UntilAsync("it asks again", () => proxy.Count >= 2);

        proxy.Remove();

        await cluster.UntilAsync("it leads", () => node.Leads("ch"));
        Assert.Equal((true, 0), (process.IsAlive, node.Service<Membership>().ExitCode));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Each_join_of_a_process_names_the_same_instance_and_each_process_another() => RunAsync(nodes: 2, [], async (cluster, node) =>
    {
        var first = (await cluster.A.StateAsync()).Nodes[node.Host].Instance;
        var joins = Tap.Watch(cluster.A.ControlPlane, node.JoinRoute());
        await cluster.Operator.InsistAsync($"failover {node}");
        await cluster.UntilAsync("it joins again", () => joins.Count == 1);
        await node.RestartAsync();
        await cluster.UntilAsync("the next process joins", () => joins.Count == 2);

        var instances = joins.Requests.ConvertAll(join => join.BodyAs<JoinNodeRequest>().Instance);
        Every.Item(instances, instance => Assert.True(Names.IsValidId(instance)));
        Assert.Equal(first, instances[0]);
        Assert.NotEqual(first, instances[1]);
    });

    [Fact]
    public Task One_that_was_frozen_and_finds_its_place_taken_lets_go_of_everything_and_ends_with_5() =>
        RunAsync(nodes: 1, [], async (cluster, node) =>
        {
            var (exit, leaves) = (ExitCodeAsync(node), Tap.Watch(cluster.A.ControlPlane, node.LeaveRoute()));
            var channels = node.Service<ChannelTable>();
            var twin = cluster.A.NewTwin(node);
            node.Pause(3 * LongerThanThat);
            twin.Start();
            await cluster.UntilAsync("the twin leads", () => twin.Leads("ch"));

            Assert.Equal(Membership.IdInUseExitCode, await exit);
            Assert.Empty(channels.Held());
            Assert.Empty(leaves.Requests);
            await twin.AppendAsync("ch");
        });

    [Fact]
    public Task It_says_at_its_address_which_process_it_is_and_whether_it_has_joined() => RunAsync(nodes: 1, [], async (cluster, node) =>
    {
        var joins = Tap.Reject(cluster.A.ControlPlane, node.JoinRoute(), 503);
        await node.RestartAsync();
        var asking = (await node.GetAsync<ProcessIdentity>("health")).Value;
        joins.Remove();
        await cluster.UntilAsync("it has joined", () => node.Leads("ch"));

        var joined = (await cluster.A.StateAsync()).Nodes[node.Host];
        Assert.Equal(new ProcessIdentity(node.Host, "a", joined.Instance, 0), asking);
        Assert.Equal(asking with { Incarnation = joined.Incarnation }, (await node.GetAsync<ProcessIdentity>("health")).Value);
    });

    // Of the present process.
    private static async Task<int> ExitCodeAsync(Server node)
    {
        var membership = node.Service<Membership>();
        await node.Process.Ended;
        return membership.ExitCode;
    }
}
