using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Cluster;

namespace Baton.Core.Tests.Cluster;

public sealed class FeatureLevelTests
{
    private static readonly ClusterState Upgraded = Join(ClusterState.Empty("a"), "new", journal: true, consumerProtocol: true);
    private static readonly ClusterState Mixed = Join(Upgraded, "old", journal: false, consumerProtocol: false);

    [Theory]
    [InlineData(false, false, FeatureLevel.Initial)]
    [InlineData(true, false, FeatureLevel.Version03)]
    [InlineData(true, true, FeatureLevel.Version04)]
    public void The_cluster_has_the_level_of_its_oldest_node(bool journal, bool consumerProtocol, FeatureLevel level)
    {
        var state = Join(Upgraded, "other", journal, consumerProtocol);

        Assert.Equal(level, state.FeatureLevel);
    }

    [Theory]
    [InlineData(null, FeatureLevel.Version04)]
    [InlineData(5, FeatureLevel.Version05)]
    [InlineData(6, (FeatureLevel)6)]
    public void The_stored_state_keeps_the_level_of_the_last_join_even_if_it_is_of_a_later_release(int? level, FeatureLevel expected)
    {
        var first = Join(ClusterState.Empty("a"), "n", journal: true, consumerProtocol: true, level: 5);
        var stored = JsonSerializer.Serialize(Join(first, "n", journal: true, consumerProtocol: true, level), BatonJson.Options);

        Assert.Equal(expected, JsonSerializer.Deserialize<ClusterState>(stored, BatonJson.Options)!.FeatureLevel);
    }

    [Theory]
    [InlineData("", FeatureLevel.Version04)]
    [InlineData(""","level":5""", FeatureLevel.Version05)]
    public void A_join_response_without_a_level_counts_by_its_flags(string level, FeatureLevel expected)
    {
        var json = $$"""{"nodeId":"n","incarnation":1,"assignments":[],"servesConsumerProtocol":true{{level}}}""";

        Assert.Equal(expected, JsonSerializer.Deserialize<JoinNodeResponse>(json, BatonJson.Options)!.FeatureLevel);
    }

    [Fact]
    public void Nodes_join_with_the_highest_level() => Assert.Equal(Releases.Current, Enum.GetValues<FeatureLevel>().Max());

    [Fact]
    public void The_highest_level_is_the_minor_number_of_the_version() =>
        Assert.Equal((int)Releases.Current, Version.Parse(ProgramVersion.Number).Minor);

    [Fact]
    public void A_cluster_without_nodes_has_the_initial_level() => Assert.Equal(FeatureLevel.Initial, ClusterState.Empty("a").FeatureLevel);

    [Fact]
    public void A_node_that_declines_the_journal_holds_back_nothing_else()
    {
        var state = Join(Upgraded, "other", journal: false, consumerProtocol: true);

        Assert.Equal((FeatureLevel.Version04, false), (state.FeatureLevel, state.UsesJournal));
    }

    [Fact]
    public void An_older_node_counts_until_it_is_upgraded_or_removed_even_if_it_has_failed()
    {
        var failed = WithOld(old => old with { Failed = true });
        var removed = WithOld(old => old with { RemovedAt = DateTimeOffset.UnixEpoch });
        var upgraded = Join(Mixed, "old", journal: true, consumerProtocol: true);

        Assert.All([Mixed, failed], state => Assert.Equal((FeatureLevel.Initial, false), (state.FeatureLevel, state.UsesJournal)));
        Assert.All([removed, upgraded], state => Assert.Equal((FeatureLevel.Version04, true), (state.FeatureLevel, state.UsesJournal)));
    }

    private static ClusterState WithOld(Func<NodeState, NodeState> change) =>
        Mixed with { Nodes = new Dictionary<string, NodeState>(Mixed.Nodes) { ["old"] = change(Mixed.Nodes["old"]) } };

    private static ClusterState Join(ClusterState state, string nodeId, bool journal, bool consumerProtocol, int? level = null) =>
        ClusterMembership.Join(
            state, nodeId, new Uri($"http://{nodeId}"), null, null, null, default, journal, consumerProtocol, level).State;
}
