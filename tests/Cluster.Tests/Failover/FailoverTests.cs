using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;

namespace Baton.Cluster.Tests.Failover;

/// <summary>Leaders fail in every way under an <see cref="HttpLoad"/>: no client sees an error, and no write is lost or repeated.</summary>
[Tier(Tier.Quick)]
public sealed partial class FailoverTests
{
    private const string Channel = "a-ch0";

    private static readonly string[] Channels = [Channel, "a-ch1"];

    private static readonly ClusterPlan Plan = new()
    {
        Nodes = 4,
        Gateways = 1,
        Settings = ["Placement:LeaderPolicy=Spread", "Placement:AutoRebalance=false", "Gateway:HoldMs=60000"],
    };

    [Fact]
    public Task A_killed_leader_is_replaced_and_the_timeline_says_so() => UnderLoadAsync(async (a, leader, _) =>
    {
        var term = (await a.ChannelAsync(Channel)).Term;

        leader.KillForNow();

        await a.UntilReplacedAsync(leader);
        Assert.Equal(term + 1, (await a.AppendOnceAsync(Channel)).Value.Term);
        await a.UntilTimelineSaysAsync($"Node {leader} is gone");
    });

    [Fact]
    public Task A_leader_and_its_sync_replica_killed_at_once_leave_the_channel_to_the_other_copy() => UnderLoadAsync(async (a, leader, _) =>
    {
        var replicas = (await a.ChannelAsync(Channel)).Replicas;
        var replica = a.NodeOf((replicas.FirstOrDefault(r => r.Mode == ReplicaMode.Sync) ?? replicas[0]).NodeId);

        leader.KillForNow();
        replica.KillForNow();

        await a.UntilReplacedAsync(leader, replica);
    });

    [Fact]
    public Task A_successor_that_is_killed_at_once_is_replaced_by_a_second_failover() => UnderLoadAsync(async (a, leader, _) =>
    {
        var term = (await a.ChannelAsync(Channel)).Term;

        leader.KillForNow();
        await a.UntilReplacedAsync(leader);
        var successor = await a.LeaderAsync(Channel);
        successor.KillForNow();

        await a.UntilReplacedAsync(leader, successor);
        Assert.Equal(term + 2, (await a.ChannelAsync(Channel)).Term);
    });

    [Fact]
    public Task Two_leaders_killed_within_milliseconds_leave_everything_to_the_others() => UnderLoadAsync(async (a, leader, _) =>
    {
        var other = a.NodeOf((await a.TopologyAsync()).Channels.First(c => c.Leader != leader.Host).Leader!);

        leader.KillForNow();
        await a.Cluster.AdvanceAsync(TimeSpan.FromMilliseconds(30));
        other.KillForNow();

        await a.UntilReplacedAsync(leader, other);
    });

    // The cooldown of a suspicion must not hold back the report of a process that did end.
    [Fact, Tier(Tier.Gate)]
    public Task A_leader_that_is_killed_again_and_again_is_replaced_each_time() => UnderLoadAsync(async (a, leader, _) =>
    {
        var term = (await a.ChannelAsync(Channel)).Term;
        for (var kill = 0; kill < 3; kill++)
        {
            var killedAt = a.Cluster.Now;
            leader.KillForNow();
            await a.UntilReplacedAsync(leader);
            Assert.InRange(a.Cluster.Now - killedAt, TimeSpan.Zero, TimeSpan.FromSeconds(5));
            await a.StartNodeAsync(leader);
            await a.MoveAsync(Channel, leader);
        }

        Assert.Equal(term + 6, (await a.ChannelAsync(Channel)).Term);
    });

    [Fact]
    public Task A_frozen_leader_is_replaced_without_it_and_accepts_nothing_afterwards() => UnderLoadAsync(async (a, leader, load) =>
    {
        leader.Pause(TimeSpan.FromSeconds(10));
        await load.MoreAsync();
        Assert.True(leader.Process.IsPaused);

        var late = await a.AppendOnceAsync(Channel, "to the old leader", leader.Host);

        Assert.True(late.Status is 421 or 503, $"{late}");
        await a.Cluster.EventuallyAsync("it has joined again", async () => (await a.TopologyAsync()).Nodes.All(n => !n.Failed));
        Assert.DoesNotContain("old leader", await a.TextsAsync(Channel), StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Gate)]
    public Task A_leader_killed_in_a_pause_is_replaced_when_that_is_lifted() => UnderLoadAsync(async (a, leader, _) =>
    {
        var term = (await a.ChannelAsync(Channel)).Term;
        await a.Cluster.ExpectAsync("pause --for 1h --reason test");

        leader.KillForNow();
        await a.Cluster.EventuallyAsync(
            "the failover is held back", async () => (await a.TopologyAsync()).Pause!.HeldBack.Any(h => h.NodeId == leader.Host));
        Assert.Equal(term, (await a.ChannelAsync(Channel)).Term);
        await a.Cluster.ExpectAsync("resume");

        await a.UntilReplacedAsync(leader);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    public Task A_failover_whose_control_plane_is_killed_at_a_write_is_finished_by_the_next_one(int write, bool takesEffect) =>
        UnderLoadAsync(async (a, leader, _) =>
        {
            var crash = a.Cluster.CrashControlPlaneAsync(a.Region, write, takesEffect);

            leader.KillForNow();
            await crash;

            await a.UntilReplacedAsync(leader);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_control_plane_that_is_away_for_a_minute_moves_nothing_and_then_replaces_who_died() =>
        UnderLoadAsync(async (a, leader, load) =>
        {
            var before = (await a.TopologyAsync()).Channels;

            a.Region.ControlPlane.KillForNow();
            await a.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
            await load.MoreAsync();
            leader.KillForNow();
            a.Region.ControlPlane.Start();

            await a.UntilReplacedAsync(leader);
            Assert.Equal(
                before.Select(c => (c.Name, c.Leader == leader.Host ? c.Term + 1 : c.Term)),
                (await a.TopologyAsync()).Channels.Select(c => (c.Name, c.Term)));
        });

    [Fact]
    public Task Storage_that_responds_503_for_two_seconds_only_delays_a_failover() => UnderLoadAsync(async (a, leader, _) =>
    {
        a.Region.Storage.Throttle();
        leader.KillForNow();
        await a.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        a.Region.Storage.Heal();

        await a.UntilReplacedAsync(leader);
    });

    [Fact]
    public Task After_everything_was_killed_and_starts_at_once_each_channel_has_one_leader() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            var a = await CreateChannelsAsync(cluster);
            var before = await HttpLoad.StartAsync(a, Channels);
            await before.StopAsync();

            cluster.A.Lose(TimeSpan.FromSeconds(1), isSilent: false);
            await Task.WhenAll(cluster.A.Servers.Select(server => server.UntilStartedAsync()));

            await (await HttpLoad.StartAsync(a, Channels)).AssertExactAsync();
            await before.AssertExactAsync();
            foreach (var channel in (await a.TopologyAsync()).Channels)
            {
                var leads = await Task.WhenAll(cluster.A.Nodes.Select(node => a.LeadsAsync(node, channel.Name)));
                Assert.Equal([channel.Leader!], cluster.A.Nodes.Where((_, i) => leads[i]).Select(node => node.Host));
            }
        });

    /// <summary>Runs a scenario, which gets the leader of <see cref="Channel"/>. Afterwards the clients must go on.</summary>
    private static Task UnderLoadAsync(Func<RegionClient, Server, HttpLoad, Task> scenario) =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            var a = await CreateChannelsAsync(cluster);
            var load = await HttpLoad.StartAsync(a, Channels);
            await scenario(a, await a.LeaderAsync(Channel), load);
            await load.MoreAsync();
            await load.AssertExactAsync();
        });

    private static async Task<RegionClient> CreateChannelsAsync(TestCluster cluster)
    {
        var a = cluster.A.Client;
        foreach (var channel in Channels)
        {
            await a.CreateChannelAsync(channel, Math.Min(3, cluster.Plan.Nodes));
        }

        return a;
    }
}
