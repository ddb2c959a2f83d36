using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster;
using Baton.Functions.Recovery;
using Baton.Storage.Cluster;

namespace Baton.Cluster.Tests.Recovery.Reconcile;

/// <summary>What a pass of the reconciliation tells nodes that respond.</summary>
public sealed class ReconcileTests
{
    private const string Probes = "GET ^/health", Opens = "POST /open";

    [Fact, Tier(Tier.Nightly)]
    public Task A_pass_tells_a_leader_what_it_lacks_in_one_request_and_others_nothing() => Passes.RunAsync(2, [], async cluster =>
    {
        var (behind, other) = (cluster.A.Nodes[0], cluster.A.Nodes[1]);
        var lacked = await MissAssignmentsAsync(cluster, behind);
        var (probes, opens, otherOpens) = (Tap.Watch(behind, Probes), Tap.Watch(behind, Opens), Tap.Watch(other, Opens));

        var pass = await cluster.PassAsync();

        Assert.Equal((1, 0), (probes.Count, otherOpens.Count));
        Assert.Equal(lacked, Assert.Single(opens.Requests).BodyAs<OpenChannelsRequest>().Channels);
        await cluster.UntilAsync("it leads them", () => lacked.TrueForAll(c => behind.Leads(c.Channel)));
        Assert.Contains("2 channels to be opened", pass.Summary, StringComparison.Ordinal);
        Assert.Equal(["Answering", "NotAnswering", "Replicas", "Pass"], pass.Steps!.Select(s => s.Name));
        var operation = await cluster.A.Client.GetAsync<Operation>($"api/operations/{ReconcileRequests.OperationId}");
        Assert.Equal(["Plan", "Nodes", "Replicas", "Report"], operation.Steps.Select(s => s.Name));
    });

    [Fact]
    public Task A_pass_over_a_healthy_cluster_only_probes_and_writes_neither_state_nor_circuits() => Passes.RunAsync(2, [], async cluster =>
    {
        await UntilReportedOpenAsync(cluster, await cluster.A.Client.LeaderAsync(MetadataChannel.Name));
        var taps = cluster.A.Nodes.Select(node => (Probes: Tap.Watch(node, Probes), Opens: Tap.Watch(node, Opens))).ToList();
        var written = new List<string>();
        cluster.A.Storage.Faults = (caller, request) =>
        {
            if (caller == cluster.A.ControlPlane.Process && request.Method != HttpMethod.Get)
            {
                written.AddRange(request.RequestUri!.AbsolutePath.Split('/', '('));
            }

            return StorageFault.None;
        };

        await cluster.PassAsync();

        Every.Item(taps, tap => Assert.Equal((1, 0), (tap.Probes.Count, tap.Opens.Count)));
        Assert.Contains("Timeline", written);
        Assert.DoesNotContain(TableNames.ClusterState, written);
        Assert.DoesNotContain(TableNames.Nodes, written);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_node_that_has_taken_over_the_address_of_another_is_told_nothing() => Passes.RunAsync(2, [], async cluster =>
    {
        var (gone, stranger) = (cluster.A.Nodes[0], cluster.A.Nodes[1]);
        _ = new UrgentQueue(cluster.A);
        await MissAssignmentsAsync(cluster, gone);
        gone.KillForNow();
        cluster.Network.Balance(gone.Host, [stranger.Host]);
        var opens = Tap.Watch(stranger, Opens);

        var pass = await cluster.PassAsync();

        Assert.Empty(opens.Requests);
        Assert.Contains($"{gone}: http://{gone}/ is node '{stranger}'", pass.Summary, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failover_in_the_middle_of_a_pass_wins_and_the_stale_request_changes_nothing() =>
        Passes.RunAsync(2, ["Reconcile:ProbeTimeoutMs=10000", "Reconcile:NodeTimeoutMs=60000"], async cluster =>
        {
            var (failed, next) = (cluster.A.Nodes[0], cluster.A.Nodes[1]);
            var lacked = await MissAssignmentsAsync(cluster, failed);
            var (channel, term) = lacked[0];
            var hold = new TaskCompletionSource();
            var opens = Tap.Watch(failed, Opens);
            var probes = Tap.Intercept(failed, Probes, async (http, program) =>
            {
                await hold.Task;
                await program(http);
            });
            Tap.Reject(cluster.A.ControlPlane, failed.JoinRoute(), 503);
            await cluster.RequestPassAsync();
            await cluster.UntilAsync("the probe is in flight", () => probes.Count == 1);

            await cluster.ExpectAsync($"failover {failed}");
            await cluster.UntilAsync("the other node leads", () => next.Leads(channel));
            hold.SetResult();
            await cluster.UntilNoPassRunsAsync();
            await cluster.PassAsync();

            // The pass went by the state that it had read. Later passes do not call a failed node.
            Assert.Equal(lacked, Assert.Single(opens.Requests).BodyAs<OpenChannelsRequest>().Channels);
            Assert.Equal(1, probes.Count);
            var after = await cluster.A.StateAsync();
            Assert.Equal((next.Host, term + 1), (after.Channels[channel].Leader, after.Channels[channel].Term));
            Assert.True(after.Nodes[failed.Host].Failed);
            Assert.False(failed.Leads(channel));
            Assert.Equal(term + 1, (await next.AppendAsync(channel)).Term);
        });

    // Creates four channels. The node neither reads the state nor gets the hints; returns those that it should lead.
    private static async Task<List<ChannelAtTerm>> MissAssignmentsAsync(TestCluster cluster, Server node)
    {
        await UntilReportedOpenAsync(cluster, node);
        cluster.A.FailHeartbeatsOf(node);
        var hints = Tap.Reject(node, Opens, 503);
        foreach (var name in (string[])["ch1", "ch2", "ch3", "ch4"])
        {
            await cluster.A.Client.ControlAsync<ChannelView>(HttpMethod.Put, $"api/channels/{name}", new CreateChannelRequest());
        }

        hints.Remove();
        await UntilReportedOpenAsync(cluster, cluster.A.OtherThan(node));
        var missed = (await cluster.A.StateAsync()).PChannels.Where(c => c.Value.Leader == node.Host).OrderBy(c => c.Value.Index).ToList();
        Assert.Equal(2, missed.Count);
        return missed.ConvertAll(c => new ChannelAtTerm(c.Key, c.Value.Term));
    }

    private static Task UntilReportedOpenAsync(TestCluster cluster, Server node) => cluster.EventuallyAsync(
        $"the heartbeat of {node} has all that it leads",
        async () => await cluster.A.ControlPlane.Service<HeartbeatStore>().ReadBeatAsync(node.Host, default) is { } heartbeat
            && Assignments.Lacking(await cluster.A.StateAsync(), node.Host, heartbeat.Channels).Count == 0);
}
