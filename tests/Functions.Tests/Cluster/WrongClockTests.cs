using Baton.Functions.Cluster.Operations;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Baton.Storage;
using Baton.Storage.Cluster;

namespace Baton.Functions.Tests.Cluster;

/// <summary>Instances whose machines disagree about the date by hours.</summary>
public sealed class WrongClockTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData(-5)]
    [InlineData(5)]
    public async Task Neither_is_a_living_node_taken_for_silent_nor_a_dead_one_for_living(int hours)
    {
        await using var right = await ControlPlane.StartAsync(storage.NewAccount());
        var clock = TestMachine.NewProcess();
        clock.Skew = TimeSpan.FromHours(hours);
        await using var wrong = await ControlPlane.StartAtAsync(right.Account, new StorageTime(clock));
        await right.JoinNodesAsync("dead");
        await right.JoinNodesAsync("n1");
        await wrong.JoinNodesAsync("n2");
        var deadSince = TestMachine.Time.GetUtcNow().AddHours(-Math.Abs(hours));
        await NodeRow.WriteAsync(right.Get<ControlPlaneTables>().Nodes, "dead", new(deadSince, []), default);

        foreach (var plane in (ControlPlane[])[right, wrong])
        {
            var input = new ReconcileInput(ReconcileRequests.OperationId);
            await plane.Operations.RequestAsync(input.OperationId, "Reconcile", input, OperationStarter.Always, default);
            await right.BeatAsync("n1", 1);
            await wrong.BeatAsync("n2", 1);

            var plan = await plane.RunAsync<PlanReconcile, ReconcilePlan>(f => f.RunAsync(input, default));

            Assert.Equal(["n1", "n2"], plan.NodeIds);
            Assert.Equal([new SkippedNode("dead", SkipReason.Silent)], plan.Skipped);
        }
    }
}
