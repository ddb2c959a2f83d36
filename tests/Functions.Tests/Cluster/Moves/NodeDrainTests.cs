using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster.Moves;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Promotion;
using Baton.Functions.Tests.Recovery;

namespace Baton.Functions.Tests.Cluster.Moves;

/// <summary><c>/api/nodes/{nodeId}/drain</c>.</summary>
public sealed class NodeDrainTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_drained_node_stays_a_member_and_leads_nothing_until_that_is_taken_back()
    {
        await using var plane = await StartAsync();

        var operation = await DrainAsync(plane);

        Assert.Equal((OperationStatus.Succeeded, null), (operation.Status, operation.Error));
        Assert.Equal(["Drain", "Open", "Confirm", "Report"], operation.Steps.Select(s => s.Name));
        Assert.Contains(new ChannelAtTerm("ch1", 2), Assert.Single(plane.Network.OpenHintsTo("n2")));
        Assert.Equal(200, (await plane.JoinProcessAsync("n1", "process-2")).Status);
        await plane.AddChannelAsync("ch3");
        var state = await plane.StateAsync();
        Every.Item(state.Channels.Values, c => Assert.Equal("n2", c.Leader));
        Assert.Equal((true, null), (state.Nodes["n1"].Draining, state.Nodes["n1"].RemovedAt));

        var undone = await plane.SendAsync("DELETE nodes/n1/drain", body: null, (BatonHeaders.By, "anna"));
        var again = await plane.SendAsync("DELETE nodes/n1/drain");

        Assert.Equal((true, false), (undone.Read<NodeUndrained>().Changed, again.Read<NodeUndrained>().Changed));
        Assert.True((await plane.StateAsync()).Nodes["n1"].IsCandidate);
        Assert.Equal(2, (await plane.TimelineAsync()).Count(e => e.Kind == TimelineKinds.NodeDrained));
        Assert.Contains(
            await plane.TimelineAsync(), e => e.Kind == TimelineKinds.NodeDrained && e.By == "a key of the function app (client: anna)");
        Assert.Equal(OperationStatus.Succeeded, (await DrainAsync(plane)).Status);
    }

    [Fact]
    public async Task Without_another_live_node_and_of_an_unknown_one_it_is_refused_and_not_taken_back_while_it_runs()
    {
        await using var plane = await StartAsync();
        var duringDrain = 0;
        plane.Engine.BeforeActivity = async name =>
        {
            duringDrain = name == nameof(OpenMoved) ? (await plane.SendAsync("DELETE nodes/n1/drain")).Status : duringDrain;
            await ConfirmAsync(plane, name);
        };
        await DrainAsync(plane);

        Assert.Equal(409, duringDrain);
        Assert.Equal(409, (await plane.SendAsync("POST nodes/n2/drain")).Status);
        Assert.Equal(404, (await plane.SendAsync("POST nodes/nobody/drain")).Status);
        Assert.Equal(404, (await plane.SendAsync("DELETE nodes/nobody/drain")).Status);
    }

    [Fact]
    public async Task A_copy_of_a_node_that_is_gone_is_not_shown_as_in_sync()
    {
        await using var plane = await StartAsync();
        await plane.ChangeChannelsAsync(c => c.Leader != "n1" ? c : c with
        {
            ReplicationFactor = 2,
            Replicas = [new ReplicaState("n2", ReplicaMode.Sync, ReplicaProgress.InSync, 5)],
        });
        Assert.Equal(ReplicaProgress.InSync, await CopyAsync(plane));

        await plane.HandleAsync(UrgentQueue.Report("n2"));

        Assert.Equal(ReplicaProgress.Disconnected, await CopyAsync(plane));
    }

    private static async Task<ReplicaProgress> CopyAsync(ControlPlane plane) =>
        (await plane.SendAsync("GET topology")).Read<TopologyView>().Channels.Single(c => c.Name == "ch1").Replicas.Single().State;

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        plane.Engine.BeforeActivity = name => ConfirmAsync(plane, name);
        return plane;
    }

    private static Task ConfirmAsync(ControlPlane plane, string activity) =>
        activity == nameof(ConfirmMoved) ? plane.SendHeartbeatsAsync() : Task.CompletedTask;

    private static async Task<Operation> DrainAsync(ControlPlane plane)
    {
        var id = (await plane.SendAsync("POST nodes/n1/drain")).Read<OperationAccepted>().OperationId;
        await ForcedPromotionTests.FinishedAsync(plane, id);
        return (await plane.Operations.ReadAsync(id, default))!;
    }
}
