using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Cluster;

/// <summary>What an operator does with one cluster, by nothing but <c>baton</c>.</summary>
public sealed class OperatorCommandTests
{
    private const string Channel = "a-ch0";

    [Fact, Tier(Tier.Nightly)]
    public Task Status_shows_nodes_and_channels_and_ends_with_zero_once_all_copies_are_in_sync() => RunAsync(async (cluster, _) =>
    {
        var lines = (await cluster.ExpectAsync("status")).Split('\n');
        var json = JsonSerializer.Deserialize<JsonElement>(await cluster.ExpectAsync("status --json"));

        Assert.Contains(lines, l => l.StartsWith("a-node1  live", StringComparison.Ordinal));
        Assert.Contains(lines, l => l.StartsWith(Channel, StringComparison.Ordinal) && l.Contains("2 of 2", StringComparison.Ordinal));
        Assert.Equal("a", json.GetProperty("topology").GetProperty("clusterId").GetString());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task In_a_pause_a_failover_moves_what_a_node_leads_and_a_move_brings_it_back() => RunAsync(async (cluster, a) =>
    {
        var leader = await a.LeaderAsync(Channel);
        await cluster.ExpectAsync("pause --for 1h --reason test");

        await cluster.ExpectAsync($"failover {leader}", 0, "1 log without a topic");
        Assert.NotSame(leader, await a.LeaderAsync(Channel));
        await cluster.EventuallyAsync("the node is back", async () => (await a.TopologyAsync()).Nodes.All(n => !n.Failed));
        await cluster.ExpectAsync($"move {Channel} {leader} --reason Köln", 0, "\nDone in");

        Assert.Same(leader, await a.LeaderAsync(Channel));
        await cluster.ExpectAsync(
            "timeline", 0, $"By a key of the function app (client: {Environment.UserName}@{Environment.MachineName}). Reason: Köln");
        await cluster.ExpectAsync("resume");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_drained_node_leads_nothing_and_stays_until_that_is_undone() => RunAsync(async (cluster, a) =>
    {
        var node = (await a.LeaderAsync(Channel)).Host;

        await cluster.ExpectAsync($"drain {node} --keep");

        Assert.DoesNotContain((await a.TopologyAsync()).Channels, c => c.Leader == node);
        Assert.Contains(
            (await cluster.ExpectAsync("operation")).Split('\n'),
            l => l.StartsWith($"drain-node-{node}", StringComparison.Ordinal) && l.Contains("succeeded", StringComparison.Ordinal));
        await cluster.ExpectAsync($"drain {node} --undo");
        Assert.False((await a.TopologyAsync()).Nodes.Single(n => n.NodeId == node).Draining);
    });

    [Fact]
    public Task Topics_are_listed_with_their_partitions() => RunAsync(async (cluster, a) =>
    {
        await a.RunAsync(new CreateTopic("clicks"));

        await cluster.ExpectAsync("topics", 0, "\nclicks");
        await cluster.ExpectAsync("topics clicks", 0, (await a.LeaderAsync("clicks-0")).Host);
    });

    private static Task RunAsync(Func<TestCluster, RegionClient, Task> test) =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1 }, async cluster =>
        {
            var a = cluster.A.Client;
            await a.CreateChannelAsync(Channel, copies: 2);
            await a.UntilReplicatedAsync(Channel);
            await test(cluster, a);
        });
}
