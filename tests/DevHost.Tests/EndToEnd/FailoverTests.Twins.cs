namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>Two processes with the id of one node, as where a machine was cloned: one of them ends, and clients notice nothing.</summary>
public sealed partial class FailoverTests
{
    private const int IdInUse = 5;

    [Fact, Tier(Tier.Nightly)]
    public Task A_second_process_with_a_leaders_id_ends_with_its_exit_code_and_the_leader_leads_on() =>
        fixture.UnderLoadAsync(output, async _ =>
        {
            var (leader, channel) = await fixture.LeaderAsync(Channel);
            var (twin, address) = await Cluster.StartTwinAsync(leader, CancellationToken.None);
            await using (twin)
            {
                await twin.WaitForExitAsync(CancellationToken.None).WaitAsync(FailoverCluster.Patience);
                Assert.Equal(IdInUse, twin.ExitCode);
                await TimelineSaysAsync($"which responds at {Cluster.NodeAddress(leader)}; this process advertises {address}.");
            }

            var after = (await fixture.LeaderAsync(Channel)).Channel;
            Assert.Equal((channel.Leader, channel.Term), (after.Leader, after.Term));
        });
}
