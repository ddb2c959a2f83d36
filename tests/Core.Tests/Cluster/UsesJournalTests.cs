using Baton.Core.Cluster;

namespace Baton.Core.Tests.Cluster;

public sealed class UsesJournalTests
{
    [Fact]
    public void The_journal_is_used_once_every_node_has_joined_knowing_it_and_a_failed_node_counts_until_it_is_removed()
    {
        var mixed = Join(Join(ClusterState.Empty("a"), "old", knowsJournal: false), "new", knowsJournal: true);

        Assert.False(mixed.UsesJournal);
        Assert.False(WithOld(old => old with { Failed = true }).UsesJournal);
        Assert.True(WithOld(old => old with { RemovedAt = DateTimeOffset.UnixEpoch }).UsesJournal);
        Assert.True(Join(mixed, "old", knowsJournal: true).UsesJournal);

        ClusterState WithOld(Func<NodeState, NodeState> change) =>
            mixed with { Nodes = new Dictionary<string, NodeState>(mixed.Nodes) { ["old"] = change(mixed.Nodes["old"]) } };
    }

    private static ClusterState Join(ClusterState state, string nodeId, bool knowsJournal) =>
        ClusterMembership.Join(state, nodeId, new Uri($"http://{nodeId}"), null, null, knowsJournal: knowsJournal).State;
}
