using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Tests.Cluster;

namespace Baton.Core.Tests.Monitoring;

public sealed class DrillTests
{
    [Theory]
    [InlineData(new long[] { 1, 2, 3 }, 0, 0, 0)]
    [InlineData(new long[] { 1, 2, 3, 4 }, 0, 0, 0)]
    [InlineData(new long[] { 1, 3 }, 1, 0, 0)]
    [InlineData(new long[] { 1, 2, 2, 3, 1 }, 0, 2, 0)]
    [InlineData(new long[] { 2, 1, 3 }, 0, 0, 1)]
    [InlineData(new long[0], 3, 0, 0)]
    public void Writes_are_lost_doubled_or_out_of_order(long[] read, int lost, int doubled, int misplaced) =>
        Assert.Equal(new DrillLog(lost, doubled, misplaced), DrillLog.Of([1, 2, 3], read));

    [Fact]
    public void A_cluster_can_bear_it_where_another_live_node_has_a_copy_in_sync_of_everything() =>
        Assert.Empty(Failed(Whole, "n1"));

    [Fact]
    public void It_cannot_where_a_copy_is_behind_or_its_node_is_gone_or_drained()
    {
        const string copies = "in-sync replica";
        var channels = Whole.Channels.ToDictionary(
            c => c.Key,
            c => c.Value with { Replicas = [.. c.Value.Replicas.Select(r => r with { State = ReplicaProgress.CatchingUp })] },
            StringComparer.Ordinal);

        Assert.Contains(copies, Assert.Single(Failed(Whole with { Channels = channels }, "n1")), StringComparison.Ordinal);
        Assert.Collection(
            Failed(WithNode("n2", n => n with { Failed = true }), "n1"),
            check => Assert.Equal("all other nodes are live", check),
            check => Assert.Contains(copies, check, StringComparison.Ordinal));
        Assert.Equal(["all other nodes are live"], Failed(WithNode("n3", n => n with { Draining = true }), "n1"));
        Assert.Equal(["n1 is live and leads channels"], Failed(WithNode("n1", n => n with { Draining = true }), "n1"));
    }

    [Fact]
    public void It_cannot_for_a_node_that_leads_nothing_or_is_unknown_nor_beside_something_else()
    {
        Assert.Equal(["n3 is live and leads channels"], Failed(Whole, "n3"));
        Assert.Equal(["nobody is live and leads channels"], Failed(Whole, "nobody"));
        Assert.Equal(["no other operation is running"], Failed(Whole, "n1", "move-x"));
    }

    [Fact]
    public void It_cannot_while_automatic_failover_is_paused()
    {
        var pause = new FailoverPause(Now, Now.AddHours(1));

        Assert.Equal(["automatic failover is not paused"], Failed(Whole with { Pause = pause }, "n1"));
        Assert.Empty(Failed(Whole with { Pause = pause with { Until = Now } }, "n1"));
    }

    private static DateTimeOffset Now { get; } = new(2026, 12, 24, 0, 0, 0, TimeSpan.Zero);

    private static ClusterState Whole { get; } = States.Of(
        ["n1", "n2", "n3"],
        (MetadataChannel.Name, States.Led("n1", 1)),
        ("x", States.Led("n1", 1) with
        {
            ReplicationFactor = 2,
            Replicas = [new ReplicaState("n2", ReplicaMode.Sync, ReplicaProgress.InSync, 1)],
        }),
        ("y", States.Led("n2", 1)));

    private static IEnumerable<string> Failed(ClusterState state, string node, params string[] underWay) =>
        DrillCheck.Of(state, node, underWay, Now).Where(p => !p.Passed).Select(p => p.What);

    private static ClusterState WithNode(string id, Func<NodeState, NodeState> change) => Whole with
    {
        Nodes = Whole.Nodes.ToDictionary(n => n.Key, n => n.Key == id ? change(n.Value) : n.Value, StringComparer.Ordinal),
    };
}
