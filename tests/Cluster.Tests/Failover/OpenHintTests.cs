using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Cluster.Tests.Failover;

/// <summary>The requests by which a failover tells new leaders that they lead.</summary>
public sealed class OpenHintTests
{
    private static readonly ClusterPlan Plan = new()
    {
        Gateways = 1,
        Settings = [NodeControls.NoFailover, "Placement:LeaderPolicy=Spread", "Placement:AutoRebalance=false"],
    };

    [Fact]
    public Task A_new_leader_that_hangs_costs_one_deadline_and_the_others_are_told() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var (a, failed, hung, healthy) = (cluster.A.Client, cluster.A.Nodes[0], cluster.A.Nodes[1], cluster.A.Nodes[2]);
        await cluster.EventuallyAsync("all nodes have joined", async () => (await a.TopologyAsync()).Nodes.Count == 3);
        for (var i = 0; i < 12; i++)
        {
            await a.CreateChannelAsync($"ch{i}", copies: 1);
        }

        var before = await cluster.A.StateAsync();
        var hints = Tap.Watch(healthy, "POST /channels/open");
        Tap.Intercept(hung, "POST /channels/open", (_, _) => hung.Process.Ended);

        // Otherwise the other nodes' reports race the operator's, which does not use the queue.
        cluster.A.Queues.Triggers.Remove(QueueNames.Urgent);
        failed.KillForNow();
        await cluster.ExpectAsync($"failover {failed}");

        await a.UntilTimelineSaysAsync($"Node {failed} was failed over");
        var timeline = await cluster.A.ControlPlane.Service<TimelineStore>().ReadAsync(100, default);
        var open = timeline.Single(e => e.Kind == TimelineKinds.Failover).Steps!.Single(step => step.Name == "Open");
        var deadlineMs = (long)FailoverOptions.Default.OpenTimeout.TotalMilliseconds;
        Assert.Contains("failed to notify 1 new leaders", open.Detail, StringComparison.Ordinal);
        Assert.InRange(open.ElapsedMs, deadlineMs, (2 * deadlineMs) - 1);
        var taken = (await cluster.A.StateAsync()).Channels
            .Where(c => c.Value.Leader == healthy.Host && before.Channels[c.Key].Leader == failed.Host)
            .Select(c => new ChannelAtTerm(c.Key, c.Value.Term));
        Assert.Equal(taken.ToHashSet(), hints.Requests[0].BodyAs<OpenChannelsRequest>().Channels.ToHashSet());
    });
}
