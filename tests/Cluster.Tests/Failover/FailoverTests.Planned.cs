using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Runtime.Json;

namespace Baton.Cluster.Tests.Failover;

/// <content>Leadership that moves on request.</content>
public sealed partial class FailoverTests
{
    private const int RemovedExitCode = 4;

    [Fact, Tier(Tier.Nightly)]
    public Task A_moved_channel_goes_to_the_chosen_node_and_its_former_leader_follows_it() => UnderLoadAsync(async (a, leader, _) =>
    {
        var before = await a.ChannelAsync(Channel);
        var target = a.NodeOf(before.Replicas[0].NodeId);

        await a.MoveAsync(Channel, target);

        var after = await a.ChannelAsync(Channel);
        Assert.Equal((target.Host, before.Term + 1), (after.Leader, after.Term));
        Assert.Contains(after.Replicas, r => r.NodeId == leader.Host);
    });

    [Fact]
    public Task A_removed_node_hands_over_and_ends_and_its_copies_are_made_elsewhere() => UnderLoadAsync(async (a, leader, _) =>
    {
        var exit = leader.ExitAsync();

        await a.OperateAsync(HttpMethod.Delete, $"api/nodes/{leader}");

        Assert.Equal(RemovedExitCode, await exit);
        Assert.DoesNotContain((await a.TopologyAsync()).Nodes, n => n.NodeId == leader.Host);
        await a.Cluster.EventuallyAsync(
            "every channel has three copies on the others",
            async () => (await a.TopologyAsync()).PChannels.All(
                c => c is { Leader: not null, Replicas.Count: >= 2 } && c.Replicas.All(r => r.NodeId != leader.Host)));
    });

    [Fact, Tier(Tier.Nightly)]
    public async Task A_node_that_gets_SIGTERM_hands_its_channels_over_and_the_last_one_ends_without_that()
    {
        var log = new List<string>();
        var plan = Plan with { Nodes = 2, OnLog = log.Add, Settings = [.. Plan.Settings, "Node:DrainTimeoutMs=600000"] };
        await TestCluster.RunAsync(plan, async cluster =>
        {
            var a = await CreateChannelsAsync(cluster);
            var (first, second) = (cluster.A.Nodes[0], cluster.A.Nodes[1]);
            var load = await HttpLoad.StartAsync(a, Channels);

            await HandOverAsync(a, first, second);
            await load.MoreAsync();
            await a.StartNodeAsync(first);
            await HandOverAsync(a, second, first);
            await load.MoreAsync();
            await load.AssertExactAsync();

            var began = cluster.Now;
            Assert.Equal(0, await first.TerminateForNowAsync());
            Assert.InRange(cluster.Now - began, TimeSpan.Zero, TimeSpan.FromMinutes(1));
            AssertLogged("0 channels handed over, 3 not handed over");
        });

        async Task HandOverAsync(RegionClient a, Server leaves, Server stays)
        {
            var led = (await a.TopologyAsync()).Channels.Where(c => c.Leader == leaves.Host).ToList();
            Assert.NotEmpty(led);

            Assert.Equal(0, await leaves.TerminateForNowAsync());

            AssertLogged($"Node {leaves} is leaving: {led.Count} channels handed over, 0 not handed over");
            var after = (await a.TopologyAsync()).Channels.ToDictionary(c => c.Name, StringComparer.Ordinal);
            Every.Item(led, c => Assert.Equal((stays.Host, c.Term + 1), (after[c.Name].Leader, after[c.Name].Term)));
            await a.UntilTimelineSaysAsync($"Node {leaves} is leaving (it is stopping): ");
        }

        void AssertLogged(string text) => Assert.Contains(log, line => line.Contains(text, StringComparison.Ordinal));
    }

    [Fact, Tier(Tier.Nightly)]
    public Task A_drill_keeps_every_promise_and_leaves_the_cluster_as_it_was() => UnderLoadAsync(async (a, leader, _) =>
    {
        await a.Cluster.ExpectEventuallyAsync($"drill {leader} --dry-run");
        var outages = Tap.Watch(leader, "POST /outage");

        var output = await a.Cluster.ExpectAsync($"drill {leader} --yes --json --seconds 4");

        var report = JsonSerializer.Deserialize<DrillReport>(output.Split('\n')[^1], BatonJson.Options)!;
        Assert.Empty(report.Broken);
        Assert.NotEqual(leader.Host, report.NewLeader);
        Assert.Same(leader, await a.LeaderAsync(Channel));
        Assert.Equal(new OutageRequest(4_000), Assert.Single(outages.Requests).BodyAs<OutageRequest>());
        var entries = (await a.GetAsync<List<Functions.Runtime.TimelineEntry>>("api/timeline?last=100")).FindAll(e => e.Kind == "drill");
        Assert.Equal(2, entries.Count);
        Every.Item(
            entries, e => Assert.EndsWith($" (client: {Environment.UserName}@{Environment.MachineName})", e.By, StringComparison.Ordinal));
    });
}
