using Baton.Core.Api;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>
/// Nodes that beat over HTTP and a gateway that polls the control plane, in a cluster whose control plane is today's. A client sends each
/// write once, through that gateway.
/// </summary>
public sealed class ReleasedProgramsTests(ReleasedCluster cluster) : IClassFixture<ReleasedCluster>
{
    [Fact, Tier(Tier.Gate)]
    public Task A_released_leader_that_is_killed_has_a_successor_that_the_gateway_finds() => cluster.UnderWritesAsync(async writer =>
    {
        var (leader, term) = (await cluster.LeaderAsync(), writer.Term);

        await cluster.KillAsync(leader!);

        await writer.AboveAsync(term);
        Assert.NotEqual(leader, await cluster.LeaderAsync());
    });

    [Fact, Tier(Tier.Gate)]
    public Task A_released_leader_that_is_frozen_is_found_though_its_peer_does_not_watch() => cluster.UnderWritesAsync(async writer =>
    {
        var (leader, term) = (await cluster.LeaderAsync(), writer.Term);

        await cluster.FreezeAsync(leader!);
        try
        {
            await writer.AboveAsync(term);
            await ClusterClient.UntilAsync(
                "the timeline says how it was found",
                async () => (await cluster.Client.TimelineAsync(50, CancellationToken.None))
                    .Any(e => e.Summary.Contains($"Node {leader} is gone (no heartbeat for", StringComparison.Ordinal)),
                OneCluster.Patience,
                CancellationToken.None);
        }
        finally
        {
            await cluster.KillAsync(leader!);
        }
    });

    [Fact, Tier(Tier.Gate)]
    public Task Todays_node_takes_over_in_a_pause_from_a_released_one_and_that_from_it() => cluster.UnderWritesAsync(async writer =>
    {
        await cluster.StartTodaysNodeAsync();
        var term = writer.Term;
        _ = (await cluster.Client.PauseAsync(new PauseRequest(3_600_000), CancellationToken.None)).Value;
        _ = (await cluster.Client.MoveAsync(ReleasedCluster.Channel, cluster.TodaysNode, CancellationToken.None)).Value;
        await writer.AboveAsync(term);
        Assert.Equal(cluster.TodaysNode, await cluster.LeaderAsync());
        _ = (await cluster.Client.ResumeAsync(CancellationToken.None)).Value;

        term = writer.Term;
        await cluster.KillAsync(cluster.TodaysNode);
        await writer.AboveAsync(term);
        Assert.NotEqual(cluster.TodaysNode, await cluster.LeaderAsync());
    });
}
