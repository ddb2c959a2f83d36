using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Tests.Monitoring;

/// <summary>When <c>baton doctor</c> says that a cluster has outgrown its settings.</summary>
public sealed class LoadCheckTests
{
    // The columns of the sizing table, with 10% of framing.
    [Theory]
    [InlineData(2, false, new[] { 1.1, 0, 0 })]
    [InlineData(2, false, new[] { 11.0, 0, 0 })]
    [InlineData(4, true, new[] { 22.0, 22, 22, 22, 22 })]
    public void A_cluster_that_is_sized_by_the_manual_gets_no_advice(int cores, bool isSpread, double[] megabytes) =>
        Assert.Null(LoadCheck.Of(Topology(cores, isSpread, megabytes))!.Fix);

    [Theory]
    [InlineData(false, new[] { 13.0, 0, 0 }, "Set BATON_LEADER_POLICY (Placement:LeaderPolicy) to Spread.")]
    [InlineData(true, new[] { 13.0, 13, 13 }, "Set BATON_NODES to 4.")]
    [InlineData(false, new[] { 39.0, 0, 0 }, "Set BATON_NODES to 4 and BATON_LEADER_POLICY (Placement:LeaderPolicy) to Spread.")]
    [InlineData(false, new[] { 18.0 }, "Set BATON_NODES to 3 and BATON_LEADER_POLICY")]
    [InlineData(true, new[] { 20.0, 1, 1 }, "Give its busiest channels to other nodes")]
    public void A_cluster_that_has_outgrown_its_settings_is_told_which_to_change(bool isSpread, double[] megabytes, string fix) =>
        Assert.StartsWith(fix, LoadCheck.Of(Topology(cores: 2, isSpread, megabytes))!.Fix, StringComparison.Ordinal);

    [Fact]
    public void The_last_load_of_a_failed_node_does_not_count_and_the_node_still_does()
    {
        var topology = Topology(cores: 2, isSpread: true, 11, 11, 30);

        var check = LoadCheck.Of(topology with { Nodes = [.. topology.Nodes.Select(n => n with { Failed = n.NodeId == "n2" })] })!;

        Assert.Null(check.Fix);
    }

    [Fact]
    public void Nodes_that_report_no_load_get_no_verdict()
    {
        var topology = Topology(cores: 2, isSpread: false, 0, 0, 0);

        Assert.Null(LoadCheck.Of(topology with { Nodes = [.. topology.Nodes.Select(n => n with { Load = null })] }));
    }

    private static TopologyView Topology(int cores, bool isSpread, params double[] megabytes) => new(
        "a",
        1,
        ClusterRole.Standalone,
        [
            .. megabytes.Select((load, i) => new NodeView($"n{i}", new Uri("http://127.0.0.1:1"), 1, Failed: false, null, 1, null)
            {
                Load = new NodeLoad((long)(load * 1e6), cores),
            }),
        ],
        [
            .. Enumerable.Range(0, 100)
                .Select(i => new ChannelView($"t-{i}", $"n{(isSpread ? i % megabytes.Length : 0)}", 1, [], ChannelAvailability.Online)),
        ]);
}
