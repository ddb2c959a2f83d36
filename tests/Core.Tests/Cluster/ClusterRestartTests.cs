using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;

namespace Baton.Core.Tests.Cluster;

/// <summary>Three nodes and thirty channels, all stopped and started again.</summary>
public sealed class ClusterRestartTests
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UnixEpoch.AddDays(20_000);
    private static readonly string[] Nodes = ["n1", "n2", "n3"];

    [Fact]
    public void The_first_node_leads_everything_at_once_and_each_further_one_takes_its_share_at_a_higher_term()
    {
        var first = Join(Stopped(), "n1", Start);
        var second = Join(first, "n2", Start.AddSeconds(1), "n1");
        var third = Join(second, "n3", Start.AddSeconds(20), "n1", "n2");

        Assert.Equal([30, 0, 0], Leads(first));
        Assert.Equal([15, 15, 0], Leads(second));
        Assert.Equal([10, 10, 10], Leads(third));
        Every.Item(third.Channels, c => Assert.Equal(c.Value.Leader == "n3", c.Value.Term > second.Channels[c.Key].Term));
    }

    [Fact]
    public void A_node_that_was_failed_over_while_it_was_still_starting_takes_its_share_too()
    {
        var first = Join(Cluster(i => Nodes[i % 3]), "n1", Start);
        var failedOver = first with { Channels = Cluster(_ => "n1").Channels };

        Assert.Equal([15, 15, 0], Leads(Join(failedOver, "n2", Start.AddSeconds(5), "n1")));
    }

    [Fact]
    public void Nodes_that_still_lead_their_channels_keep_them()
    {
        var before = Cluster(i => Nodes[i % 3]);

        var after = Join(Join(Join(before, "n1", Start), "n2", Start, "n1"), "n3", Start, "n1", "n2");

        Every.Item(after.Channels, c => Assert.Equal(before.Channels[c.Key].Leader, c.Value.Leader));
    }

    [Fact]
    public void A_node_that_restarts_beside_a_running_one_or_comes_too_late_takes_nothing()
    {
        var running = Join(Cluster(_ => "n1"), "n2", Start, "n1");

        Assert.Equal([30, 0, 0], Leads(Join(running, "n3", Start, "n1", "n2")));
        Assert.Equal([30, 0, 0], Leads(Join(Join(Stopped(), "n1", Start), "n2", Start + ClusterRestart.Window, "n1")));
    }

    [Theory]
    [InlineData(3, 30)]
    [InlineData(1, 15)]
    public void With_PreferCoordinator_the_first_node_keeps_the_replicated_channels(int replicationFactor, int kept)
    {
        var stopped = Stopped();
        var channels = stopped.Channels.ToDictionary(c => c.Key, c => c.Value with { ReplicationFactor = replicationFactor });
        var first = Join(LeaderPolicy.PreferCoordinator, stopped with { Channels = channels }, "n1", Start);

        Assert.Equal([kept, 30 - kept, 0], Leads(Join(LeaderPolicy.PreferCoordinator, first, "n2", Start, "n1")));
    }

    [Fact]
    public void A_draining_node_takes_nothing()
    {
        var stopped = Stopped();
        var draining = stopped with { Nodes = stopped.Nodes.ToDictionary(n => n.Key, n => n.Value with { Draining = n.Key == "n2" }) };

        Assert.Equal([30, 0, 0], Leads(Join(Join(draining, "n1", Start), "n2", Start, "n1")));
    }

    private static ClusterState Cluster(Func<int, string?> leader) =>
        States.Of(Nodes, [.. Enumerable.Range(0, 30).Select(i => ($"ch{i}", States.Led(leader(i), 4) with { ReplicationFactor = 3 }))]);

    private static ClusterState Stopped()
    {
        var state = Cluster(_ => null);
        return state with { Nodes = state.Nodes.ToDictionary(n => n.Key, n => n.Value with { Failed = true }) };
    }

    private static ClusterState Join(ClusterState state, string node, DateTimeOffset now, params string[] beating) =>
        Join(LeaderPolicy.Spread, state, node, now, beating);

    private static ClusterState Join(LeaderPolicy policy, ClusterState state, string node, DateTimeOffset now, params string[] beating)
    {
        var joined = ClusterMembership.Join(state, node, new Uri($"http://{node}"), null, null, policy: policy).State;
        return ClusterRestart.Apply(state, joined, node, beating.ToHashSet(), now, policy);
    }

    private static int[] Leads(ClusterState state) => [.. Nodes.Select(n => state.Channels.Values.Count(c => c.Leader == n))];
}
