using Baton.Core.Cluster;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Cluster;

public sealed class ReleasesTests
{
    private static readonly NodeState Old =
        new(new Uri("http://old"), Incarnation: 3, Instance: "first") { Level = 10 };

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
    [InlineData(null, 11, "version 0.4.0 or older, which is too old for a node of 0.12.0")]
    [InlineData("0.10.0", 11, "version 0.10.0, which is too old for a node of 0.12.0")]
    [InlineData("0.11.0", 10, "Node old is too old to run beside a node of 0.12.0")]
    public void A_node_refuses_a_control_plane_that_cannot_keep_old_nodes_out(string? version, int level, string reason) => Assert.Contains(
        reason, Releases.CheckControlPlane(version, With(Old with { Level = level }))?.Detail, StringComparison.Ordinal);

    [Theory]
    [InlineData("0.11.0", 11)]
    [InlineData("0.12.0", 10)]
    [InlineData("0.13.0-preview", 11)]
    [InlineData("1.0.0", 11)]
    public void A_node_asks_any_other_control_plane(string version, int level) =>
        Assert.Null(Releases.CheckControlPlane(version, With(Old with { Level = level })));

    [Theory]
    [InlineData(null, false)]
    [InlineData("", false)]
    [InlineData("0.10.0", false)]
    [InlineData("0.11.0", true)]
    [InlineData("0.13.0-preview", true)]
    [InlineData("1.0.0", true)]
    public void A_peer_must_name_the_previous_release_or_a_later_one(string? version, bool isAccepted) =>
        Assert.Equal(isAccepted, Releases.Accepts(version));

    [Fact]
    public void Nodes_join_with_the_minor_number_of_their_version() =>
        Assert.Equal(Releases.Current, Version.Parse(ProgramVersion.Number).Minor);

    [Theory]
    [InlineData(null)]
    [InlineData(8)]
    public void An_old_member_that_has_stopped_can_return_with_the_previous_release(int? level)
    {
        var state = Releases.FailOldMembers(With(Old with { Level = level }));

        Assert.True(state.Nodes["old"].Failed);
        Assert.Empty(Releases.FindOldMembers(state));
    }

    [Fact]
    public void The_required_level_keeps_old_nodes_out_and_leaves_the_way_back_to_the_previous_release()
    {
        var required = Releases.RequirePrevious(With(Old with { Level = Releases.Current }));

        Assert.Equal(Releases.Previous, required.RequiredLevel);
        Assert.Null(Releases.CheckJoin(required, "back", Releases.Previous));
        Assert.Same(required, Releases.RequirePrevious(required));
        Assert.Throws<ApiException>(() => Releases.RequirePrevious(With(Old with { Failed = true })));
    }

    [Fact]
    public void A_level_that_a_later_release_has_required_keeps_this_one_out()
    {
        var later = With(Old with { Level = 99 }) with { RequiredLevel = 99 };

        Assert.Contains("this cluster needs 0.99.0", Releases.CheckJoin(later, "back", Releases.Current)?.Detail, StringComparison.Ordinal);
    }

    private static ClusterState With(NodeState old) =>
        ClusterState.Empty("a") with { Nodes = new Dictionary<string, NodeState>(StringComparer.Ordinal) { ["old"] = old } };
}
