using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Functions.Metadata;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Cluster;

/// <summary>A cluster state near the size of its row.</summary>
public sealed class FullStateRowTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_cluster_above_the_limit_refuses_channels_by_both_routes_and_still_accepts_a_join()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.JoinNodesAsync("n1");
        var before = await AddChannelsAsync(plane, 7_000, i => new ChannelState("elsewhere", 1, 7, [], i));

        var channel = await plane.CallAsync<ChannelCreate>((f, r) => f.RunAsync(r, default), new CreateChannelRequest(), ("name", "more"));
        var topic = await plane.CallAsync<TopicChannelsCreate>(
            (f, r) => f.RunAsync(r, default), new CreateTopicChannelsRequest(1, [new TopicChannel("orders-0", 5, 1)]));

        Assert.Equal((409, 409, before.Version), (channel.Status, topic.Status, (await plane.StateAsync()).Version));
        Assert.Equal(200, (await plane.JoinProcessAsync("n2")).Status);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_state_whose_lists_of_declining_nodes_overflow_the_row_is_written_without_them()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        var random = new Random(1);
        string[] nodes = [.. Enumerable.Range(0, 100).Select(i => $"node-{i}")];

        await AddChannelsAsync(plane, 10_000, i => new ChannelState("node-1", 101, 1, [], i, random.GetItems(nodes, nodes.Length)));

        var stored = (await plane.StateAsync()).Channels.Values;
        Assert.Equal(10_000, stored.Count(c => c is { Leader: "node-1", Term: 101, Declined: null }));
    }

    private static Task<ClusterState> AddChannelsAsync(ControlPlane plane, int count, Func<int, ChannelState> channel) =>
        plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Channels = s.Channels
                    .Concat(Enumerable.Range(0, count).Select(i => KeyValuePair.Create($"c{i}", channel(i))))
                    .ToDictionary(StringComparer.Ordinal),
            },
            default);
}
