using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Failover;

/// <content>Two processes with the id of one node: one of them ends, and clients notice nothing.</content>
public sealed partial class FailoverTests
{
    private const int IdInUseExitCode = 5;

    [Fact, Tier(Tier.Nightly)]
    public Task A_second_process_with_a_leaders_id_ends_each_time_and_the_leader_leads_on() => UnderLoadAsync(async (a, leader, _) =>
    {
        var (before, twin) = (await a.ChannelAsync(Channel), a.Region.NewTwin(leader));

        for (var start = 0; start < 2; start++)
        {
            twin.Start();
            Assert.Equal(IdInUseExitCode, await twin.ExitAsync());
        }

        await a.UntilTimelineSaysAsync($"which responds at http://{leader}/; this process advertises http://{twin}/.");
        var after = await a.ChannelAsync(Channel);
        Assert.Equal((before.Leader, before.Term), (after.Leader, after.Term));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_frozen_leader_ends_when_it_resumes_and_finds_its_id_taken() => UnderLoadAsync(async (a, leader, _) =>
    {
        var twin = a.Region.NewTwin(leader);

        leader.Pause(TimeSpan.FromSeconds(15));
        twin.Start();
        await a.Cluster.EventuallyAsync(
            "the twin has joined", async () => (await a.TopologyAsync()).Nodes.Any(n => n.Endpoint.Host == twin.Host && !n.Failed));

        Assert.Equal(IdInUseExitCode, await leader.ExitAsync());
        Assert.True(twin.Process.IsAlive);
    });
}
