using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;

namespace Baton.Cluster.Tests.Monitoring;

/// <summary>Each test causes a failure, reads the advice of status, and follows it while the failure lasts.</summary>
public sealed class AdvisedCommandTests
{
    private const string Channel = "t-0";

    private static readonly TimeSpan ForGood = TimeSpan.FromHours(1);

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [ExtraData(true)]
    public Task Failover_replaces_a_silent_leader_without_the_queues(bool areDown) =>
        WithLeaderAsync([NodeControls.NoFailover], async (cluster, leader) =>
        {
            Tap.Reject(cluster.A.ControlPlane, $"POST /api/gateway/nodes/{leader}/failed", 503);
            cluster.A.StopQueues(areDown);
            leader.Vanish(ForGood);

            await FollowAsync(cluster.A, "`baton failover` moves the leaderships at once", $"failover {leader}");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Failover_replaces_a_leader_that_sends_heartbeats_and_does_not_respond() => WithLeaderAsync([], async (cluster, leader) =>
    {
        Tap.Reject(cluster.A.ControlPlane, $"POST /api/gateway/nodes/{leader}/failed", 503);
        cluster.A.StopQueues(areDown: false);
        cluster.Network.Cut((from, to) => to.Host == leader.Host && from.Host != cluster.A.Storage.Host, ForGood);

        await FollowAsync(cluster.A, $"`baton failover {leader}`", $"failover {leader}");
    });

    [Theory]
    [ExtraData("resume", false)]
    [InlineData("resume", true)]
    [ExtraData("failover", true)]
    public Task Resume_or_failover_replaces_a_leader_that_died_in_a_pause(string command, bool areDown) =>
        WithLeaderAsync([], async (cluster, leader) =>
        {
            await cluster.ExpectAsync("pause --for 1h --reason work");
            cluster.A.StopQueues(areDown);
            leader.Vanish(ForGood);

            await FollowAsync(
                cluster.A, "`baton resume` lifts the pause; `baton failover`", command == "resume" ? command : $"{command} {leader}");
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Drain_removes_a_node_that_is_down() => WithLeaderAsync([], async (cluster, leader) =>
    {
        leader.Vanish(ForGood);

        await FollowAsync(cluster.A, "remove it with `baton drain`", $"drain {leader} --yes");

        Assert.DoesNotContain((await cluster.A.Client.TopologyAsync()).Nodes, node => node.NodeId == leader.Host);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Recovery_shows_a_replica_that_cannot_reach_its_leader() => WithLeaderAsync([], async (cluster, leader) =>
    {
        var follower = cluster.A.OtherThan(leader);
        cluster.Network.Cut((from, to) => from.Host == follower.Host && to.Host == leader.Host, ForGood);
        await cluster.A.Client.AppendAsync(Channel, "unreplicated");
        await cluster.ExpectEventuallyAsync("status", 1, "`baton recovery`");

        var run = await cluster.Operator.RunAsync("recovery");

        Assert.Contains(follower.Host, run.Row(Channel), StringComparison.Ordinal);
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(Channel)]
    [InlineData("__metadata")]
    public Task Move_takes_a_channel_from_a_leader_that_does_not_open_it(string channel) => WithLeaderAsync([], async (cluster, leader) =>
    {
        var stuck = cluster.A.OtherThan(leader);
        _ = new UrgentQueue(cluster.A) { Delivers = report => report.ObservedBy == "operator" };
        cluster.A.Storage.Faults = (caller, call) =>
            caller.Host == stuck.Host && call.RequestUri!.AbsolutePath.Contains("/Wal", StringComparison.Ordinal)
                ? StorageFault.Throttled
                : StorageFault.None;
        await cluster.ExpectAsync($"failover {leader}");
        await cluster.ExpectEventuallyAsync("status", 1, "cannot be written or read");
        await cluster.EventuallyAsync("it has rejoined", async () => (await cluster.A.StateAsync()).Nodes[leader.Host].IsLive);

        await cluster.ExpectAsync($"move {channel} {leader}");

        Assert.True(leader.Leads(channel));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("rpo off")]
    [InlineData("detach b --gone")]
    public Task A_primary_under_RPO_0_goes_on_without_its_silent_secondary_and_its_queues(string command) => WithPairAsync(async cluster =>
    {
        await cluster.Operator.InsistAsync("rpo 0 --yes -c a");
        cluster.A.StopQueues(areDown: true);
        cluster.B.Lose(ForGood, isSilent: true);

        await FollowAsync(cluster.A, "`baton rpo off`", $"{command} --yes");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Promote_replaces_a_silent_primary_without_the_queues() => WithPairAsync(async cluster =>
    {
        cluster.B.StopQueues(areDown: true);
        cluster.A.Lose(ForGood, isSilent: true);
        await cluster.ExpectAsync("promote --dry-run -c b", 0, "What may be lost");

        await FollowAsync(cluster.B, "`baton promote --dry-run`", "promote --yes");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Detach_makes_a_read_only_copy_writable_although_its_source_is_gone() => WithPairAsync(async cluster =>
    {
        await cluster.ExpectAsync("detach b --read-only --yes -c a");
        await cluster.ExpectEventuallyAsync("status -c b", 1, "read-only");
        cluster.A.Lose(ForGood, isSilent: true);

        await FollowAsync(cluster.B, "run `baton detach --cluster b`", "detach --yes");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Detach_keeps_a_replaced_primary() => WithPairAsync(async cluster =>
    {
        await cluster.Pair.SupersedeAsync();

        await FollowAsync(cluster.A, "keep it with `baton detach`", "detach --yes");
    });

    private static async Task FollowAsync(Region region, string advice, string command)
    {
        var cluster = region.Client.Cluster;
        await cluster.ExpectEventuallyAsync($"status -c {region}", 1, advice);

        await cluster.ExpectAsync($"{command} -c {region}");

        // Nodes learn of a new role with their next heartbeat.
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await region.Client.AppendAsync(Channel, "after").WaitAsync(TimeSpan.FromSeconds(15), cluster.Test);
    }

    private static Task WithLeaderAsync(string[] settings, Func<TestCluster, Server, Task> test) =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1, Settings = settings }, async cluster =>
        {
            await cluster.A.Client.RunAsync(new CreateTopic("t", 1, 2));
            await cluster.A.Client.UntilReplicatedAsync(Channel);
            await test(cluster, await cluster.A.Client.LeaderAsync(Channel));
        });

    private static Task WithPairAsync(Func<TestCluster, Task> test) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await pair.Primary.RunAsync(new CreateTopic("t", 1, 1));
        await pair.Primary.AppendAsync(Channel, "before");
        await pair.UntilEqualAsync();
        await test(pair.Cluster);
    });
}
