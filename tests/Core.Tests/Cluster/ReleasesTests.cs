using Baton.Core.Cluster;

namespace Baton.Core.Tests.Cluster;

public sealed class ReleasesTests
{
    private static readonly NodeState Old =
        new(new Uri("http://old"), Incarnation: 3, Instance: "first") { Level = 9, KnowsJournal = true };

    [Theory]
    [InlineData("old", "first", 3, true)]
    [InlineData("old", "first", 0, true)]
    [InlineData("old", null, 3, true)]
    [InlineData("old", "second", 0, false)]
    [InlineData("other", null, 3, false)]
    public void An_old_member_blocks_if_its_own_process_responds(string nodeId, string? instance, long incarnation, bool blocks)
    {
        var call = new AddressCall(new ProcessIdentity(nodeId, "a", instance, incarnation), "");

        Assert.Equal(blocks, Releases.CheckStopped(With(Old), "old", call, hasRecentHeartbeat: !blocks) is not null);
    }

    [Theory]
    [InlineData(null, 10, "version 0.3.0 or older, which is too old for a node of 0.11.0")]
    [InlineData("0.9.0", 10, "version 0.9.0, which is too old for a node of 0.11.0")]
    [InlineData("0.10.0", 9, "Upgrade that node to 0.10.0, or the control plane to 0.11.0")]
    public void A_node_refuses_a_control_plane_that_cannot_keep_old_nodes_out(string? version, int level, string reason) => Assert.Contains(
        reason, Releases.CheckControlPlane(version, With(Old with { Level = level }))?.Detail, StringComparison.Ordinal);

    [Theory]
    [InlineData("0.10.0", 10)]
    [InlineData("0.11.0", 9)]
    [InlineData("0.12.0-preview", 10)]
    [InlineData("1.0.0", 10)]
    public void A_node_asks_any_other_control_plane(string version, int level) =>
        Assert.Null(Releases.CheckControlPlane(version, With(Old with { Level = level })));

    [Theory]
    [InlineData(null, false, true)]
    [InlineData(8, true, true)]
    [InlineData(8, false, false)]
    public void A_raised_member_keeps_the_journal_off_only_if_it_has_declined_it(int? level, bool knowsJournal, bool usesJournal)
    {
        var raised = Releases.Raise(With(Old with { Level = level, KnowsJournal = knowsJournal }), ["old"]);

        Assert.Equal((Releases.Previous, usesJournal), (raised.FeatureLevel, raised.UsesJournal));
    }

    [Fact]
    public void A_restore_keeps_old_nodes_out_and_leaves_the_way_back_to_the_previous_release()
    {
        var required = Releases.RequirePrevious(With(Old with { Level = (int)Releases.Current }));

        Assert.Equal((int)Releases.Previous, required.RequiredLevel);
        Assert.Null(Releases.CheckJoin(required, "back", Releases.Previous));
        Assert.Same(required, Releases.RequirePrevious(required));
        Assert.Throws<Core.Api.ApiException>(() => Releases.RequirePrevious(With(Old with { Failed = true })));
    }

    [Fact]
    public void A_level_that_a_later_release_has_required_keeps_this_one_out()
    {
        var later = With(Old with { Level = 99 }) with { RequiredLevel = 99 };

        Assert.Contains("only 0.99.0 can read", Releases.CheckJoin(later, "back", Releases.Current)?.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public void An_old_node_that_got_in_beside_a_new_one_cannot_join_again()
    {
        var mixed = ClusterMembership.Join(With(Old), "new", new Uri("http://new"), null, null, level: (int)Releases.Current).State;

        Assert.NotNull(Releases.CheckJoin(mixed, "old", FeatureLevel.Version09));
    }

    private static ClusterState With(NodeState old) =>
        ClusterState.Empty("a") with { Nodes = new Dictionary<string, NodeState>(StringComparer.Ordinal) { ["old"] = old } };
}
