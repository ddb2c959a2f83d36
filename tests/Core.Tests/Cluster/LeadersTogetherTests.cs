using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;

namespace Baton.Core.Tests.Cluster;

/// <summary>Under <see cref="LeaderPolicy.PreferCoordinator"/> one node leads all replicated channels.</summary>
public sealed class LeadersTogetherTests
{
    private static readonly string[] Nodes = ["n1", "n2", "n3"];

    [Theory]
    [InlineData("n1", "n2")]
    [InlineData("n2", "n1")]
    public void A_failover_does_not_part_the_metadata_from_the_partitions_for_a_node_that_has_just_restarted(string restarted, string ready)
    {
        var after = Fail(Join(Cluster("n3", _ => "n3"), restarted), "n3");

        Assert.Equal([ready], LeadersOf(after), StringComparer.Ordinal);
    }

    [Fact]
    public void The_metadata_fails_over_to_the_node_that_leads_the_partitions() =>
        Assert.Equal(["n3"], LeadersOf(Fail(Cluster("n1", _ => "n3"), "n1")), StringComparer.Ordinal);

    [Fact]
    public void They_stay_together_through_a_rolling_restart_and_no_rebalance_moves_them_afterwards()
    {
        var state = Cluster("n1", _ => "n1");
        foreach (var node in Nodes)
        {
            state = Join(Fail(state, node), node);
            Assert.Single(LeadersOf(state));
        }

        Assert.Empty(RebalancePlanner.Leaders(state));
    }

    [Fact]
    public void A_rebalance_gathers_leaders_that_were_spread()
    {
        var spread = Cluster("n2", i => Nodes[i % 3]);

        Assert.Equal((3, 1), (spread.FindLeaders().Count(), RebalancePlanner.Plan(spread).After.FindLeaders().Count()));
    }

    [Fact]
    public void The_leader_of_the_metadata_alone_takes_no_share_of_the_budget() => Assert.Single(Cluster("n1", _ => "n3").FindLeaders());

    private static ClusterState Cluster(string coordinator, Func<int, string> leader) => States.Of(
        Nodes, [(MetadataChannel.Name, States.Led(coordinator, 1)), .. Enumerable.Range(0, 6).Select(i => ($"ch{i}", InSync(leader(i))))]);

    private static ChannelState InSync(string leader) => States.Led(leader, 1) with
    {
        ReplicationFactor = 3,
        Replicas = [.. Nodes.Where(n => n != leader).Select(n => new ReplicaState(n, ReplicaMode.Sync, ReplicaProgress.InSync, 5))],
    };

    private static ClusterState Fail(ClusterState state, string node) =>
        FailoverPlanner.Plan(state, new FailureEvidence(node, FailureEvidenceKind.Operator), TimeSpan.Zero, DateTimeOffset.UnixEpoch).State;

    private static ClusterState Join(ClusterState state, string node) =>
        ClusterMembership.Join(state, node, new Uri($"http://{node}"), null, null).State;

    private static IEnumerable<string?> LeadersOf(ClusterState state) =>
        state.Channels.Values.Select(c => c.Leader).Distinct(StringComparer.Ordinal);
}
