using Baton.Core.Cluster;
using Baton.Functions.Cluster;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Cluster;

/// <summary>Joins of, and beside, nodes that are older than the previous release.</summary>
public sealed class OldNodeTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const int Old = 10;

    [Theory]
    [InlineData(null, "0.4.0 or older")]
    [InlineData(Old, "0.10.0")]
    public async Task An_old_node_is_refused_and_nothing_is_written(int? level, string version)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        AssertRefused(await JoinAsync(plane, "n1", level), $"Node n1 has version {version}, which is too old");

        Assert.Equal(0, (await plane.StateAsync()).Version);
        Assert.Empty(await plane.Get<HeartbeatStore>().ReadAllAsync(default));
    }

    [Fact]
    public async Task A_join_keeps_old_nodes_out_after_a_rollback_of_the_control_plane()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        Assert.Equal(200, (await JoinAsync(plane, "n1", Releases.Previous)).Status);

        Assert.Equal(Releases.Previous, (await plane.StateAsync()).RequiredLevel);
    }

    [Fact]
    public async Task The_first_new_node_takes_over_from_old_ones_that_are_only_listed()
    {
        await using var plane = await StartWithOldNodesAsync();
        var before = await plane.StateAsync();

        Assert.Equal(200, (await JoinAsync(plane, "n3", Releases.Current)).Status);

        var state = await plane.StateAsync();
        Assert.Equal(before.Version + 1, state.Version);
        Assert.Empty(Releases.FindOldMembers(state));
        Assert.Equal(["n3"], state.Nodes.Where(n => n.Value.IsLive).Select(n => n.Key));
        Every.Item(state.Channels, c => Assert.Equal(("n3", before.Channels[c.Key].Term + 1), (c.Value.Leader, c.Value.Term)));
    }

    [Fact]
    public async Task A_frozen_old_node_blocks_until_its_heartbeat_is_stale_and_is_then_refused()
    {
        await using var plane = await StartWithOldNodesAsync();
        plane.Network.TimesOut = request => request.NodeId == "n2";
        var before = await plane.StateAsync();

        AssertRefused(await JoinAsync(plane, "n3", Releases.Current), "No node can join while node n2 runs 0.10.0");
        Assert.Equal(before.Version, (await plane.StateAsync()).Version);

        await TestMachine.AdvanceAsync(plane.Get<FailoverOptions>().HeartbeatTimeout);
        Assert.Equal(200, (await JoinAsync(plane, "n3", Releases.Current)).Status);
        Assert.True((await plane.BeatAsync("n2", 1)).MustRejoin);
        AssertRefused(await JoinAsync(plane, "n2", Old), "too old");
    }

    [Fact]
    public async Task A_join_fails_if_an_old_control_plane_has_admitted_an_old_node_meanwhile()
    {
        await using var plane = await StartWithOldNodesAsync();
        var isChecked = new TaskCompletionSource();
        var isAdmitted = new TaskCompletionSource();
        plane.Storage.Before = call => call == "PUT Nodes" && isChecked.TrySetResult() ? isAdmitted.Task : Task.CompletedTask;
        var joining = JoinAsync(plane, "n1", Releases.Current);
        await isChecked.Task;

        await AdmitOldAsync(plane, "n2");
        isAdmitted.SetResult();

        AssertRefused(await joining, "Node 'n2' joined concurrently");
    }

    // As a control plane of that release does.
    private static Task<ClusterState> AdmitOldAsync(ControlPlane plane, string nodeId) => plane.Get<ClusterStateStore>().UpdateAsync(
        state => ClusterMembership.Join(state, nodeId, NodeNetwork.EndpointOf(nodeId), null, null, "old", level: Old).State, default);

    private static Task<Answer> JoinAsync(ControlPlane plane, string nodeId, int? level) =>
        plane.JoinAsync(nodeId, NodeNetwork.EndpointOf(nodeId), $"{TestMachine.Ids.NewGuid():N}", level);

    private static void AssertRefused(Answer response, string reason)
    {
        Assert.Equal(503, response.Status);
        Assert.Contains(reason, response.Problem.Detail, StringComparison.Ordinal);
    }

    private async Task<ControlPlane> StartWithOldNodesAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.JoinNodesAsync("n1", "n2");
        await plane.AddChannelAsync("ch1");
        await AdmitOldAsync(plane, "n1");
        await AdmitOldAsync(plane, "n2");
        return plane;
    }
}
