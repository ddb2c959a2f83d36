using Baton.Edge.Status;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Recovery;

public sealed class StandbyStatusTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_node_whose_standby_does_not_fit_its_memory_reports_a_problem()
    {
        await using var scene = await ReplicaScene.StartAsync(fixture);
        await using var leader = await scene.LeadAsync();
        scene.AssignFollower();
        await using var follower = await scene.StartFollowerWithAsync(Options.Create(new WalOptions { MaxScannedBytes = 100 }));

        for (var i = 0; i < 60; i++)
        {
            await leader.AppendAsync(scene.Channel, "one block");
        }

        await Eventually.HoldsAsync(
            () => follower.Services.GetServices<IProblemSource>().SelectMany(source => source.Problems())
                .Any(problem => problem.Cause.Contains("no standby for 1 ", StringComparison.Ordinal)),
            "the node reports it");
    }
}
