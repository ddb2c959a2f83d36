using Baton.DevHost.Clusters;
using Baton.Testing;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>Two processes with the id of one node, as where a machine was cloned: one of them ends, and clients notice nothing.</summary>
public sealed partial class FailoverTests
{
    private const int IdInUse = 5;

    [LongFact]
    public Task A_second_process_with_a_leaders_id_ends_each_time_and_the_leader_leads_on() => fixture.UnderLoadAsync(output, async _ =>
    {
        var (leader, channel) = await fixture.LeaderAsync(Channel);
        for (var start = 0; start < 2; start++)
        {
            var (twin, address) = await Cluster.StartTwinAsync(leader, CancellationToken.None);
            await using (twin)
            {
                await twin.WaitForExitAsync(CancellationToken.None).WaitAsync(FailoverCluster.Patience);
                Assert.Equal(IdInUse, twin.ExitCode);
                await TimelineSaysAsync($"which responds at {Cluster.NodeAddress(leader)}; this process advertises {address}.");
            }
        }

        var after = (await fixture.LeaderAsync(Channel)).Channel;
        Assert.Equal((channel.Leader, channel.Term), (after.Leader, after.Term));
    });

    [LongFact]
    public Task A_leader_that_was_frozen_ends_when_it_goes_on_and_finds_its_id_taken() => fixture.UnderLoadAsync(output, async _ =>
    {
        var (leader, _) = await fixture.LeaderAsync(Channel);
        await Cluster.FreezeNodeAsync(leader, CancellationToken.None);
        var (twin, address) = await Cluster.StartTwinAsync(leader, CancellationToken.None);
        await using (twin)
        {
            try
            {
                await ClusterClient.UntilAsync("the other has joined", HasJoinedAsync, FailoverCluster.Patience, CancellationToken.None);
            }
            finally
            {
                await Cluster.ThawNodeAsync(leader, CancellationToken.None);
            }

            Assert.Equal(IdInUse, await Cluster.WaitForNodeExitAsync(leader, CancellationToken.None).WaitAsync(FailoverCluster.Patience));
            Assert.False(twin.HasExited);
        }

        async Task<bool> HasJoinedAsync() =>
            (await fixture.Client.TopologyAsync(CancellationToken.None)).Nodes.Any(n => n.Endpoint == address && !n.Failed);
    });
}
