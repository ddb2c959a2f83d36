using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>
/// Nodes that beat over HTTP and a gateway that polls the control plane, in a cluster whose control plane was upgraded too far. A client
/// sends each write once, through that gateway.
/// </summary>
[Collection(nameof(ReleasedCluster))]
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
}
