using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Topology;

namespace Baton.Functions.Tests.Topology;

/// <summary>Joins of, and beside, nodes that are older than the previous release.</summary>
public sealed class OldNodeTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const FeatureLevel Old = FeatureLevel.Version09;

    [Theory]
    [InlineData(Releases.Previous)]
    [InlineData(Releases.Current)]
    public async Task An_upgraded_cluster_refuses_an_old_node_and_writes_nothing(FeatureLevel level)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await JoinAsync(plane, "n1", level);
        var before = await plane.StateAsync();

        Answer[] responses = [await JoinAsync(plane, "n1", Old), await JoinAsync(plane, "n2", Old)];

        Assert.All(responses, r => AssertRefused(r, "has version 0.9.0, but this cluster has been upgraded and needs 0.10.0"));
        Assert.Equal(before.Version, (await plane.StateAsync()).Version);
        Assert.Equal(["n1"], (await plane.Get<HeartbeatStore>().ReadAllAsync(default)).Keys);
        Assert.Equal(200, (await JoinAsync(plane, "n2", Releases.Previous)).Status);
    }

    [Fact]
    public async Task Old_nodes_and_those_of_the_previous_release_join_until_the_last_old_one_is_upgraded()
    {
        await using var plane = await StartWithOldNodesAsync();

        Assert.Equal(200, (await JoinAsync(plane, "n1", Releases.Previous)).Status);
        Assert.Equal(200, (await JoinAsync(plane, "n1", Old)).Status);
        Assert.Equal(200, (await JoinAsync(plane, "n1", Releases.Previous)).Status);
        Assert.NotNull(Releases.CheckNodes(await plane.StateAsync()));
        Assert.Equal(200, (await JoinAsync(plane, "n2", Releases.Previous)).Status);

        Assert.Null(Releases.CheckNodes(await plane.StateAsync()));
        Assert.Equal(503, (await JoinAsync(plane, "n1", Old)).Status);
    }

    [Fact]
    public async Task The_first_new_node_takes_over_from_old_ones_that_are_only_listed()
    {
        await using var plane = await StartWithOldNodesAsync();
        var before = await plane.StateAsync();

        Assert.Equal(200, (await JoinAsync(plane, "n3", Releases.Current)).Status);

        var state = await plane.StateAsync();
        Assert.Equal((before.Version + 1, Releases.Previous), (state.Version, state.FeatureLevel));
        Assert.Equal(["n3"], state.Nodes.Where(n => n.Value.IsLive).Select(n => n.Key));
        Assert.All(state.Channels, c => Assert.Equal(("n3", before.Channels[c.Key].Term + 1), (c.Value.Leader, c.Value.Term)));
    }

    [Fact]
    public async Task A_frozen_old_node_blocks_until_its_heartbeat_is_stale_and_is_then_refused()
    {
        await using var plane = await StartWithOldNodesAsync();
        plane.Network.TimesOut = request => request.NodeId == "n2";
        var before = await plane.StateAsync();

        AssertRefused(await JoinAsync(plane, "n3", Releases.Current), "A node of 0.11.0 cannot join while node n2 runs 0.9.0");
        Assert.Equal(before.Version, (await plane.StateAsync()).Version);

        await TestMachine.AdvanceAsync(plane.Get<FailoverOptions>().HeartbeatTimeout);
        Assert.Equal(200, (await JoinAsync(plane, "n3", Releases.Current)).Status);
        Assert.True((await plane.BeatAsync("n2", 1)).Read<HeartbeatResponse>().MustRejoin);
        AssertRefused(await JoinAsync(plane, "n2", Old), "has been upgraded");
    }

    [Theory]
    [InlineData(Old, Releases.Current)]
    [InlineData(Releases.Current, Old)]
    public async Task Of_an_old_and_a_new_node_that_join_at_once_only_the_first_to_write_is_admitted(FeatureLevel first, FeatureLevel last)
    {
        await using var plane = await StartWithOldNodesAsync();
        var checkedLast = new TaskCompletionSource();
        var joinedFirst = new TaskCompletionSource();
        plane.Storage.Before = call => call == "PUT Nodes" && checkedLast.TrySetResult() ? joinedFirst.Task : Task.CompletedTask;
        var joiningLast = JoinAsync(plane, "n1", last);
        await checkedLast.Task;

        Assert.Equal(200, (await JoinAsync(plane, "n2", first)).Status);
        joinedFirst.SetResult();

        Assert.Equal(503, (await joiningLast).Status);
    }

    private static Task<Answer> JoinAsync(ControlPlane plane, string nodeId, FeatureLevel level) =>
        plane.JoinAsync(nodeId, NodeNetwork.EndpointOf(nodeId), $"{TestMachine.Ids.NewGuid():N}", level);

    private static void AssertRefused(Answer response, string reason)
    {
        Assert.Equal(503, response.Status);
        Assert.Contains(reason, response.Problem.Detail, StringComparison.Ordinal);
    }

    private async Task<ControlPlane> StartWithOldNodesAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        Assert.Equal(200, (await JoinAsync(plane, "n1", Old)).Status);
        Assert.Equal(200, (await JoinAsync(plane, "n2", Old)).Status);
        await plane.AddChannelAsync("ch1");
        return plane;
    }
}
