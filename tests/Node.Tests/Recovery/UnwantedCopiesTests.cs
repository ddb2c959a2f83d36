using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Recovery;

/// <summary>Which copies go from a node's disk, and which stay.</summary>
public sealed class UnwantedCopiesTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Self = ReplicaScene.Follower;

    private static readonly (string, string)[] Soon = [("Replicas:KeepUnwantedMs", "200")];

    [Theory]
    [InlineData(null, false)]
    [InlineData("other<-", false)]
    [InlineData("other<-third", false)]
    [InlineData("<-", true)]
    [InlineData("<-third", true)]
    [InlineData("node-f<-", true)]
    [InlineData("other<-node-f", true)]
    [InlineData("other<-third,node-f", true)]
    public void A_copy_is_wanted_where_the_state_gives_it_to_the_node_or_nobody_leads_the_channel(string? channel, bool wanted) =>
        Assert.Equal(wanted, UnwantedCopies.IsWanted(Topology(channel is null ? [] : [("ch", channel)]), Self, "ch"));

    [Theory, Tier(Tier.Gate)]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_copy_of_a_channel_that_is_gone_or_others_is_deleted_also_where_the_node_was_down_then(bool wasDown)
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        var follower = await FollowingAsync(scene, leader);
        var foreign = Directory.CreateDirectory(Path.Combine(scene.Folder, "not-ours")).FullName;
        File.WriteAllText(Path.Combine(foreign, "notes"), "somebody's");
        if (wasDown)
        {
            await follower.DisposeAsync();
        }

        scene.Plane.Unassign(Self);
        follower = wasDown ? await scene.StartFollowerAsync(Soon) : follower;

        await Eventually.HoldsAsync(async () => !await ReplicaFiles.HoldAsync(scene.Folder, scene.Channel, 1, 1), "the copy is gone");
        Assert.True(File.Exists(Path.Combine(foreign, "notes")));

        // Given to it again, it begins anew.
        scene.AssignFollower();
        await scene.FollowsAsync(follower, (await leader.AppendAsync(scene.Channel, "b")).LastLsn);
        await follower.DisposeAsync();
        Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("the channel is offline")]
    [InlineData("the copy is still this node's")]
    [InlineData("the state cannot be read")]
    [InlineData("the node counts as failed")]
    [InlineData("the state is of an earlier incarnation")]
    [InlineData("the state is another cluster's")]
    [InlineData("the state was put back")]
    public async Task It_stays_where(string why)
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        await using var follower = await FollowingAsync(scene, leader);
        var wanted = scene.Plane.State;
        scene.Plane.Change(state => With(state, scene.Channel, new ChannelState(Leader: null, Term: 1, ReplicationFactor: 2, [], 0)));
        await Eventually.HoldsAsync(async () => (await follower.StatusAsync(scene.Channel)).Role == "none", "it follows no more");

        // A heartbeat would make it follow or join again.
        var (held, resumed) = (new TaskCompletionSource(), new TaskCompletionSource());
        follower.Tables.BeforeHeartbeat = () =>
        {
            held.TrySetResult();
            return resumed.Task;
        };
        try
        {
            await Eventually.HoldsAsync(() => held.Task.IsCompleted, "its heartbeat hangs");
            await LooksAsync(follower, "ok", count: 2);
            var (offline, self) = (scene.Plane.State, wanted.Nodes[Self]);
            var gone = offline with { Version = offline.Version + 1, Channels = ClusterState.Empty(offline.ClusterId).Channels };
            follower.Tables.IsDown = why == "the state cannot be read";
            scene.Plane.Restore(why switch
            {
                "the channel is offline" => offline,
                "the copy is still this node's" => wanted with { Version = gone.Version },
                "the node counts as failed" => With(gone, self with { Failed = true }),
                "the state is of an earlier incarnation" => With(gone, self with { Incarnation = 0 }),
                "the state is another cluster's" => gone with { ClusterId = "another" },
                "the state was put back" => gone with { Version = wanted.Version },
                _ => gone,
            });
            await LooksAsync(follower, follower.Tables.IsDown ? "failed" : "ok", count: 6);

            Assert.Equal(await scene.StoredAsync(), await scene.OnDiskAsync());
        }
        finally
        {
            resumed.SetResult();
        }
    }

    private static async Task<TestNode> FollowingAsync(ReplicaScene scene, TestNode leader)
    {
        scene.AssignFollower();
        var follower = await scene.StartFollowerAsync(Soon);
        await scene.FollowsAsync(follower, (await leader.AppendAsync(scene.Channel, "a")).LastLsn);
        return follower;
    }

    private static async Task LooksAsync(TestNode node, string outcome, int count) =>
        await node.CalledAsync("topology", await node.CountCallsAsync("topology", outcome) + count, outcome);

    private static ClusterState With(ClusterState state, string name, ChannelState channel) =>
        state with { Channels = new Dictionary<string, ChannelState>(state.Channels, StringComparer.Ordinal) { [name] = channel } };

    private static ClusterState With(ClusterState state, NodeState self) =>
        state with { Nodes = new Dictionary<string, NodeState>(state.Nodes, StringComparer.Ordinal) { [Self] = self } };

    private static TopologyView Topology((string Name, string Copies)[] channels) => new(
        TestNode.ClusterId,
        7,
        ClusterRole.Standalone,
        [],
        [.. channels.Select(c => (c.Name, Sides: c.Copies.Split("<-"))).Select(c => new ChannelView(
            c.Name,
            c.Sides[0].Length == 0 ? null : c.Sides[0],
            1,
            [.. c.Sides[1].Split(
                ',', StringSplitOptions.RemoveEmptyEntries).Select(n => new ReplicaView(n, ReplicaMode.Sync, ReplicaProgress.InSync, 1))],
            ChannelAvailability.Online))]);
}
