using Baton.Core.Api;
using Baton.Core.Operations;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>A move between versions while failover is paused. It has its own cluster, so a failure leaves no other test paused.</summary>
[Collection(nameof(ReleasedCluster))]
public sealed class PausedMoveTests : ReleasedCluster
{
    [Fact, Tier(Tier.Gate)]
    public Task Todays_node_takes_over_in_a_pause_from_a_released_one_and_that_from_it() => UnderWritesAsync(async writer =>
    {
        await StartTodaysNodeAsync();
        var term = writer.Term;
        _ = (await Client.PauseAsync(new PauseRequest(3_600_000), CancellationToken.None)).Value;
        await MoveToTodaysNodeAsync();
        await writer.AboveAsync(term);
        Assert.Equal(TodaysNode, await LeaderAsync());

        term = writer.Term;
        _ = (await Client.ResumeAsync(CancellationToken.None)).Value;
        await KillAsync(TodaysNode);
        await writer.AboveAsync(term);
        Assert.NotEqual(TodaysNode, await LeaderAsync());
    });

    // Even an accepted move fails if its target's heartbeat is late, and the first heartbeat of a process is its slowest.
    protected override LocalClusterOptions Options(LocalClusterOptions options) =>
        base.Options(options) with { AppSettings = Settings(NoFalseFailovers) };

    private async Task MoveToTodaysNodeAsync()
    {
        var id = (await Client.MoveAsync(Channel, TodaysNode, CancellationToken.None)).Value.OperationId;
        await ClusterClient.UntilAsync("the move ends", PendingAsync, Patience, CancellationToken.None);

        async Task<string?> PendingAsync()
        {
            var move = (await Client.OperationAsync(id, CancellationToken.None)).Value;
            var step = move.Steps is [.., var last] ? last.Name : "its start";
            var report = $"Move {move.Status} at {step}, attempt {move.Attempt}: {move.Error?.Detail}";
            Assert.True(move.Status is OperationStatus.Running or OperationStatus.Succeeded, report);
            return move.Status == OperationStatus.Running ? report : null;
        }
    }
}
