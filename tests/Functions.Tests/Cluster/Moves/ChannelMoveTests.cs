using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Moves;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Promotion;

namespace Baton.Functions.Tests.Cluster.Moves;

/// <summary><c>POST /api/channels/{name}/move</c>.</summary>
public sealed class ChannelMoveTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_move_is_one_conditional_write_one_open_call_and_ends_when_the_new_leader_says_that_it_leads()
    {
        await using var plane = await StartAsync();
        var before = await plane.StateAsync();

        var operation = await MoveAsync(plane, "ch1", "n2");

        Assert.Equal(OperationStatus.Succeeded, operation.Status);
        Assert.Equal(["Plan", "Open", "Confirm", "Report"], operation.Steps.Select(s => s.Name), StringComparer.Ordinal);
        var after = await plane.StateAsync();
        Assert.Equal(before.Version + 1, after.Version);
        Assert.Equal(("n2", before.Channels["ch1"].Term + 1), (after.Channels["ch1"].Leader, after.Channels["ch1"].Term));
        Assert.Equal(new ReplicaState("n1", ReplicaMode.Async, ReplicaProgress.Disconnected, 0), Assert.Single(after.Channels["ch1"].Replicas));
        Assert.Equal([new ChannelAtTerm("ch1", 2)], plane.Network.SingleOpenHintTo("n2"));
        Assert.Empty(plane.Network.RequestsTo("n1"));
        Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Moved);
    }

    [Fact]
    public async Task Asked_for_again_it_changes_nothing_and_back_and_forth_it_runs_each_time()
    {
        await using var plane = await StartAsync();
        await MoveAsync(plane, "ch1", "n2");
        var once = await plane.StateAsync();

        Assert.Equal(OperationStatus.Succeeded, (await MoveAsync(plane, "ch1", "n2")).Status);
        Assert.Equal(once.Version, (await plane.StateAsync()).Version);

        await MoveAsync(plane, "ch1", "n1");
        await MoveAsync(plane, "ch1", "n2");
        Assert.Equal(("n2", once.Channels["ch1"].Term + 2), ((await plane.StateAsync()).Channels["ch1"].Leader, (await plane.StateAsync()).Channels["ch1"].Term));
    }

    [Fact]
    public async Task A_second_request_joins_the_first()
    {
        await using var plane = await StartAsync();
        var hold = new TaskCompletionSource();
        plane.Engine.BeforeActivity = name => name == nameof(PlanMove) ? hold.Task : ConfirmAsync(plane, name);

        var first = (await AskAsync(plane, "ch1", "n2")).Read<OperationAccepted>();
        var second = (await AskAsync(plane, "ch1", "n2")).Read<OperationAccepted>();
        hold.SetResult();

        Assert.Equal(first, second);
        await ForcedPromotionTests.FinishedAsync(plane, first.OperationId);
        Assert.Equal(1, plane.Engine.Runs(nameof(PlanMove)));
    }

    [Theory]
    [InlineData(nameof(PlanMove), false)]
    [InlineData(nameof(PlanMove), true)]
    [InlineData(nameof(OpenMoved), false)]
    [InlineData(nameof(OpenMoved), true)]
    [InlineData(nameof(ConfirmMoved), true)]
    [InlineData(ReportMove.Name, false)]
    [InlineData(ReportMove.Name, true)]
    [InlineData("FinishOperation", false)]
    public async Task Lost_at_any_step_the_next_attempt_ends_the_same(string activity, bool after)
    {
        await using var plane = await StartAsync();
        plane.Engine.LoseAt = new Loss(activity, after);

        var id = (await AskAsync(plane, "ch1", "n2")).Read<OperationAccepted>().OperationId;
        await plane.Engine.EndOfAsync($"{id}-1");
        await plane.SweepAsync();
        await ForcedPromotionTests.FinishedAsync(plane, id);

        Assert.Equal(OperationStatus.Succeeded, (await plane.Operations.ReadAsync(id, default))!.Status);
        Assert.Equal(("n2", 2L), ((await plane.StateAsync()).Channels["ch1"].Leader, (await plane.StateAsync()).Channels["ch1"].Term));
        Assert.Contains(new ChannelAtTerm("ch1", 2), plane.Network.OpenHintsTo("n2").SelectMany(hint => hint));
        Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Moved);
    }

    [Fact]
    public async Task A_crash_between_the_state_and_its_note_moves_nothing_twice()
    {
        await using var plane = await StartAsync();
        var refused = plane.RefuseOperationInsertAsync(state => state.Channels["ch1"].Leader == "n2");

        var id = (await AskAsync(plane, "ch1", "n2")).Read<OperationAccepted>().OperationId;
        await ForcedPromotionTests.FinishedAsync(plane, id);

        Assert.True(refused.IsCompleted);
        Assert.Equal(("n2", 2L), ((await plane.StateAsync()).Channels["ch1"].Leader, (await plane.StateAsync()).Channels["ch1"].Term));
        Assert.Single(plane.Network.OpenHintsTo("n2"));
    }

    [Theory]
    [InlineData(nameof(OpenMoved))]
    [InlineData(nameof(ConfirmMoved))]
    public async Task A_failover_in_the_middle_wins(string before)
    {
        await using var plane = await StartAsync();
        await plane.JoinNodesAsync("n3");
        plane.Engine.BeforeActivity = async name =>
        {
            if (name == before)
            {
                await plane.HandleAsync(UrgentQueue.Report("n2"));
            }

            await ConfirmAsync(plane, name);
        };

        var operation = await AskAndWaitAsync(plane, "ch1", "n2");

        Assert.Equal((OperationStatus.Failed, "Conflict"), (operation.Status, operation.Error!.Code));
        var after = await plane.StateAsync();
        Assert.NotEqual("n2", after.Channels["ch1"].Leader);
        Assert.Equal(3, after.Channels["ch1"].Term);
    }

    [Fact]
    public async Task A_leader_that_never_says_that_it_leads_is_waited_for_a_minute_and_the_operation_says_so()
    {
        await using var plane = await StartAsync();
        plane.Engine.BeforeActivity = null;

        var operation = await AskAndWaitAsync(plane, "ch1", "n2");

        Assert.Equal((OperationStatus.Failed, "Unavailable"), (operation.Status, operation.Error!.Code));
        Assert.Contains("ch1 on n2 at term 2", operation.Error.Detail, StringComparison.Ordinal);
        Assert.InRange(plane.Engine.Runs(nameof(ConfirmMoved)), 20, 60);
    }

    [Fact]
    public async Task A_control_plane_that_was_away_for_hours_while_it_waited_for_a_new_leader_goes_on_waiting()
    {
        await using var plane = await StartAsync();
        var looks = 0;
        plane.Engine.BeforeActivity = async name =>
        {
            if (name == nameof(ConfirmMoved) && ++looks == 2)
            {
                await TestMachine.AdvanceAsync(TimeSpan.FromHours(2));
            }
            else if (looks == 4)
            {
                await plane.SendHeartbeatsAsync();
            }
        };

        Assert.Null((await AskAndWaitAsync(plane, "ch1", "n2")).Error);
    }

    [Theory]
    [InlineData("nothing", "n2", 404)]
    [InlineData("ch1", "nobody", 404)]
    [InlineData("ch1", "", 400)]
    [InlineData("ch1", null, 400)]
    public async Task What_the_cluster_does_not_have_is_refused_at_once(string channel, string? to, int status)
    {
        await using var plane = await StartAsync();
        var before = await plane.StateAsync();

        Assert.Equal(status, (await AskAsync(plane, channel, to)).Status);

        Assert.Equal(before.Version, (await plane.StateAsync()).Version);
        Assert.Empty(plane.Engine.InstanceIds);
    }

    [Theory]
    [InlineData("failed")]
    [InlineData("draining")]
    [InlineData("silent")]
    public async Task A_node_that_is_not_there_is_no_target(string how)
    {
        await using var plane = await StartAsync();
        switch (how)
        {
            case "failed":
                await plane.HandleAsync(UrgentQueue.Report("n2"));
                break;
            case "draining":
                await plane.States.UpdateAsync(s => Core.Cluster.Balancing.Switchover.Drain(s, "n2").State, default);
                break;
            default:
                await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(3));
                break;
        }

        var answer = await AskAsync(plane, "ch1", "n2");

        Assert.Equal((409, "Conflict"), (answer.Status, answer.Problem.Code));
    }

    [Fact]
    public async Task An_accepted_move_fails_and_changes_nothing_if_the_target_then_misses_its_heartbeats()
    {
        await using var plane = await StartAsync();
        var before = await plane.StateAsync();
        plane.Engine.BeforeActivity = name =>
            name == nameof(PlanMove) ? TestMachine.AdvanceAsync(TimeSpan.FromSeconds(3)) : Task.CompletedTask;

        var operation = await AskAndWaitAsync(plane, "ch1", "n2");

        Assert.Equal((OperationStatus.Failed, "Conflict"), (operation.Status, operation.Error!.Code));
        Assert.Equal(before.Version, (await plane.StateAsync()).Version);
        var entry = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.OperationFailed);
        Assert.StartsWith("Channel ch1 was not moved to node n2. Node 'n2' has sent no heartbeat", entry.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_slow_read_of_the_heartbeats_does_not_count_as_silence_of_the_target()
    {
        await using var plane = await StartAsync();
        await plane.SendHeartbeatsAsync();
        plane.Storage.Before = _ => TestMachine.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Null(await plane.RunAsync<MoveTarget, ApiError?>(target => target.CheckAsync("n2", default)));
    }

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.JoinNodesAsync("n1", "n2");
        var created = await plane.CallAsync<Functions.Metadata.ChannelCreate>(
            (f, r) => f.RunAsync(r, default), new CreateChannelRequest(2), ("name", "ch1"));
        Assert.Equal("n1", created.Read<ChannelView>().Leader);
        plane.ClearCalls();
        plane.Engine.BeforeActivity = name => ConfirmAsync(plane, name);
        return plane;
    }

    // The nodes go on beating.
    private static Task ConfirmAsync(ControlPlane plane, string activity) =>
        activity == nameof(ConfirmMoved) ? plane.SendHeartbeatsAsync() : Task.CompletedTask;

    private static Task<Answer> AskAsync(ControlPlane plane, string channel, string? to) =>
        plane.CallAsync<ChannelMove>((f, r) => f.RunAsync(r, plane.Engine, default), new MoveChannelRequest(to), ("name", channel));

    private static async Task<Operation> MoveAsync(ControlPlane plane, string channel, string to)
    {
        var operation = await AskAndWaitAsync(plane, channel, to);
        Assert.Null(operation.Error);
        return operation;
    }

    private static async Task<Operation> AskAndWaitAsync(ControlPlane plane, string channel, string to)
    {
        var answer = await AskAsync(plane, channel, to);
        Assert.Equal(202, answer.Status);
        var id = answer.Read<OperationAccepted>().OperationId;
        await plane.Engine.EndOfAsync($"{id}-1");
        await ForcedPromotionTests.FinishedAsync(plane, id);
        return (await plane.Operations.ReadAsync(id, default))!;
    }
}
