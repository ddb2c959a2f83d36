using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster.Moves;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Recovery;

namespace Baton.Functions.Tests.Cluster.Moves;

/// <summary><c>POST /api/rebalance</c>, <c>DELETE /api/rebalance</c>, and who starts it besides.</summary>
public sealed class RebalanceTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_dry_run_says_what_would_move_and_changes_nothing()
    {
        await using var plane = await StartAsync();
        var before = await plane.StateAsync();

        var answer = await AskAsync(plane, dryRun: true);

        Assert.Equal(200, answer.Status);
        var view = answer.Read<RebalanceView>();
        Assert.Equal(4, view.Moves.Replicas.Count);
        Every.Item(view.Moves.Replicas, m => Assert.Equal("n3", m.To));
        Assert.Equal(2, view.Moves.Leaders.Count);
        Assert.Equal(["n1 3 2 6 4", "n2 3 2 6 4", "n3 0 2 0 4"], view.Nodes.Select(n => $"{n.NodeId} {n.Leads.Before} {n.Leads.After} {n.Copies.Before} {n.Copies.After}"), StringComparer.Ordinal);
        Assert.Equal(before.Version, (await plane.StateAsync()).Version);
        Assert.Empty(plane.Engine.InstanceIds);
    }

    [Fact]
    public async Task A_new_node_gets_its_share_of_copies_first_and_leads_what_it_has_in_sync()
    {
        await using var plane = await StartAsync();

        var operation = await RebalanceAsync(plane);

        Assert.Equal((OperationStatus.Succeeded, null), (operation.Status, operation.Error));
        Assert.Equal(["Plan", "Copies", "Leaders", "Open", "Confirm", "Report"], operation.Steps.Select(s => s.Name), StringComparer.Ordinal);
        await AssertBalancedAsync(plane);
        Assert.NotEmpty(plane.Network.RequestsTo("n3", "/channels/open"));
        var entry = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Rebalanced);
        Assert.Matches(" 4 replica moves.* 2 leader moves.* 0 and 0 remain", entry.Summary);

        // Another time there is nothing to do, and nothing is written.
        var version = (await plane.StateAsync()).Version;
        Assert.Equal(OperationStatus.Succeeded, (await RebalanceAsync(plane)).Status);
        Assert.Equal(version, (await plane.StateAsync()).Version);
    }

    [Fact]
    public async Task Nothing_is_moved_twice_where_every_activity_runs_twice()
    {
        await using var plane = await StartAsync();
        plane.Engine.RunsEachTwice = true;

        Assert.Equal(OperationStatus.Succeeded, (await RebalanceAsync(plane)).Status);

        await AssertBalancedAsync(plane);
        Assert.Equal(8, (await plane.StateAsync()).Channels.Values.Sum(c => c.Term));
    }

    [Theory]
    [InlineData(nameof(PlanRebalance), true)]
    [ExtraData(MoveReplicas.Name, false)]
    [InlineData(MoveReplicas.Name, true)]
    [InlineData(nameof(MoveLeaders), false)]
    [ExtraData(nameof(MoveLeaders), true)]
    [InlineData(nameof(OpenMoved), true)]
    [ExtraData(nameof(ConfirmMoved), true)]
    [InlineData(nameof(ReportRebalance), true)]
    [ExtraData("FinishOperation", false)]
    public async Task Lost_at_any_step_the_next_attempt_ends_the_same(string activity, bool after)
    {
        await using var plane = await StartAsync();
        plane.Engine.LoseAt = new Loss(activity, after);

        Assert.Equal(202, (await AskAsync(plane)).Status);
        await plane.Engine.EndOfAsync("rebalance-1");
        await plane.SweepAsync();
        await UntilFinishedAsync(plane);

        Assert.Equal(OperationStatus.Succeeded, (await plane.Operations.ReadAsync("rebalance", default))!.Status);
        await AssertBalancedAsync(plane);
        Assert.Equal(8, (await plane.StateAsync()).Channels.Values.Sum(c => c.Term));
        Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Rebalanced);
    }

    [Fact]
    public async Task A_crash_between_new_leaders_and_their_note_moves_no_more_than_was_left()
    {
        await using var plane = await StartAsync();
        var refused = plane.RefuseOperationInsertAsync(state => state.Channels.Values.Any(c => c.Leader == "n3"));

        Assert.Equal(OperationStatus.Succeeded, (await RebalanceAsync(plane)).Status);

        Assert.True(refused.IsCompleted);
        Assert.Equal(8, (await plane.StateAsync()).Channels.Values.Sum(c => c.Term));
    }

    [Fact]
    public async Task While_it_runs_it_is_joined()
    {
        await using var plane = await StartAsync();
        var hold = new TaskCompletionSource();
        plane.Engine.BeforeActivity = name => name == nameof(PlanRebalance) ? hold.Task : GoOnAsync(plane, name);

        var first = (await AskAsync(plane)).Read<OperationAccepted>();
        var second = (await AskAsync(plane)).Read<OperationAccepted>();
        hold.SetResult();

        Assert.Equal(first, second);
        await UntilFinishedAsync(plane);
        Assert.Equal(1, plane.Engine.Runs(nameof(PlanRebalance)));
    }

    [Fact]
    public async Task No_more_channels_are_under_way_than_sixteen()
    {
        await using var plane = await StartAsync(channels: 60);
        var most = 0;
        plane.Engine.BeforeActivity = async name =>
        {
            most = Math.Max(most, LeavingCopies.UnderWay(await plane.StateAsync()).Count);
            await GoOnAsync(plane, name);
        };

        Assert.Equal(OperationStatus.Succeeded, (await RebalanceAsync(plane)).Status);

        Assert.Equal(MoveReplicas.AtOnce, most);
        await AssertBalancedAsync(plane);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Cancelled_it_takes_back_what_has_not_arrived_and_leaves_what_has(bool arrived)
    {
        await using var plane = await StartAsync();
        plane.Engine.BeforeActivity = async name =>
        {
            if (name == MoveReplicas.Name && LeavingCopies.UnderWay(await plane.StateAsync()).Count > 0)
            {
                Assert.Equal(202, (await CancelAsync(plane)).Status);
                if (arrived)
                {
                    await plane.ChangeChannelsAsync(InSync);
                }
            }

            await plane.SendHeartbeatsAsync();
        };

        var operation = await RebalanceAsync(plane);

        Assert.Equal((OperationStatus.Failed, "Conflict"), (operation.Status, operation.Error!.Code));
        Assert.Contains("cancelled", operation.Error.Detail, StringComparison.Ordinal);
        var state = await plane.StateAsync();
        Assert.Empty(LeavingCopies.UnderWay(state));
        Assert.Equal(arrived ? 4 : 0, RebalancePlanner.Copies(state)["n3"]);
        Every.Item(state.Channels.Values, c => Assert.Single(c.Replicas));
        Assert.Equal(404, (await CancelAsync(plane)).Status);

        // The next one is another run, and not cancelled.
        plane.Engine.BeforeActivity = name => GoOnAsync(plane, name);
        Assert.Equal(OperationStatus.Succeeded, (await RebalanceAsync(plane)).Status);
        await AssertBalancedAsync(plane);
    }

    [Theory]
    [InlineData(MoveReplicas.Name, "n3")]
    [InlineData(MoveReplicas.Name, "n1")]
    [InlineData(nameof(OpenMoved), "n3")]
    [InlineData(nameof(ConfirmMoved), "n3")]
    public async Task A_failover_in_the_middle_wins_and_the_rest_is_planned_anew(string before, string failing)
    {
        await using var plane = await StartAsync();
        var failed = false;
        plane.Engine.BeforeActivity = async name =>
        {
            await GoOnAsync(plane, name);
            if (name == before && !failed && (name != MoveReplicas.Name || LeavingCopies.UnderWay(await plane.StateAsync()).Count > 0))
            {
                failed = true;
                await plane.HandleAsync(UrgentQueue.Report(failing));
            }
        };

        var operation = await RebalanceAsync(plane);

        Assert.True(failed);
        Assert.Equal((OperationStatus.Succeeded, null), (operation.Status, operation.Error));
        var state = await plane.StateAsync();
        Every.Item(state.Channels.Values, c => Assert.NotEqual(failing, c.Leader));
        Assert.Empty(LeavingCopies.UnderWay(state));
        Assert.True(RebalancePlanner.Plan(state).IsEmpty);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Copies_that_never_come_in_sync_are_waited_for_ten_minutes_and_then_taken_back()
    {
        await using var plane = await StartAsync();
        plane.Engine.BeforeActivity = _ => plane.SendHeartbeatsAsync();

        Assert.Equal(202, (await AskAsync(plane)).Status);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(9));
        Assert.True((await HeadAsync(plane)).Running);
        await UntilFinishedAsync(plane);
        var operation = (await plane.Operations.ReadAsync("rebalance", default))!;

        Assert.Equal((OperationStatus.Failed, "Unavailable"), (operation.Status, operation.Error!.Code));
        Assert.Matches("No replica caught up.* 10 min", operation.Error.Detail);
        var state = await plane.StateAsync();
        Assert.Equal(0, RebalancePlanner.Copies(state)["n3"]);
        Assert.Empty(LeavingCopies.UnderWay(state));
    }

    [Fact]
    public async Task Given_up_it_leaves_no_marks_behind()
    {
        await using var plane = await StartAsync();
        plane.Engine.LoseAt = new Loss(MoveReplicas.Name, After: true);
        await AskAsync(plane);
        await plane.Engine.EndOfAsync("rebalance-1");
        Assert.Equal(4, LeavingCopies.UnderWay(await plane.StateAsync()).Count);
        for (var head = await HeadAsync(plane); head.Attempt < OperationSweep.MaxAttempts; head = await HeadAsync(plane))
        {
            await plane.Operations.NextAttemptAsync(head, "of the test", default);
        }

        await TestMachine.AdvanceAsync(OperationSweep.StartGrace);
        await plane.SweepAsync();

        Assert.Equal(OperationStatus.Failed, (await HeadAsync(plane)).Status);
        Assert.Empty(LeavingCopies.UnderWay(await plane.StateAsync()));
    }

    [Fact]
    public async Task It_begins_by_itself_once_after_the_last_change_of_members()
    {
        await using var plane = await StartAsync(settings: [("Placement:RebalanceDelayMs", "60000")]);
        await WatchMembersAsync(plane);
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(59));
        await plane.SendHeartbeatsAsync();
        await WatchMembersAsync(plane);
        Assert.Null(await plane.Operations.ReadHeadAsync("rebalance", default));

        // A node that restarts puts it off.
        Assert.Equal(200, (await plane.JoinAsync("n3", NodeNetwork.EndpointOf("n3"), "again")).Status);
        await WatchMembersAsync(plane);
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(59));
        await plane.SendHeartbeatsAsync();
        await WatchMembersAsync(plane);
        Assert.Null(await plane.Operations.ReadHeadAsync("rebalance", default));
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        await plane.SendHeartbeatsAsync();
        await WatchMembersAsync(plane);
        await UntilFinishedAsync(plane);
        await AssertBalancedAsync(plane);

        // What an operator moves afterwards stays, also when another process looks.
        var channel = (await plane.StateAsync()).Channels.First(c => c.Value.Leader == "n1").Key;
        await plane.States.UpdateAsync(s => Core.Cluster.Balancing.Switchover.Move(s, channel, s.Channels[channel].Replicas[0].NodeId).State, default);
        await using var other = await ControlPlane.StartAsync(plane.Account, ("Placement:LeaderPolicy", "Spread"));
        await WatchMembersAsync(other);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(11));
        await WatchMembersAsync(other);
        Assert.Equal(1, (await HeadAsync(plane)).Requests);
        Assert.Equal(1, (await HeadAsync(plane)).Attempt);
    }

    [Fact]
    public async Task A_failure_a_restart_and_the_removal_of_a_failed_node_each_start_the_delay_again()
    {
        await using var plane = await StartBalancedAsync();
        Func<Task>[] changes =
        [
            () => plane.HandleAsync(UrgentQueue.Report("n3")),
            () => plane.JoinAsync("n3", NodeNetwork.EndpointOf("n3"), "again"),
            () => ChangeNodeAsync(plane, "n3", node => node with { Failed = true }),
            () => ChangeNodeAsync(plane, "n3", node => node with { RemovedAt = TestMachine.Time.GetUtcNow() }),
        ];

        foreach (var change in changes)
        {
            await change();
            Assert.Equal(TimeSpan.FromMinutes(1), await WatchMembersAsync(plane));
            await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(59));
        }

        Assert.Equal(1, (await HeadAsync(plane)).Requests);
    }

    [Theory]
    [InlineData(LeaderPolicy.Spread)]
    [InlineData(LeaderPolicy.PreferCoordinator)]
    public async Task When_all_nodes_have_failed_it_has_nothing_to_do(LeaderPolicy policy)
    {
        await using var first = await StartBalancedAsync();
        await using var plane = await ControlPlane.StartAsync(first.Account, ("Placement:LeaderPolicy", policy.ToString()));
        foreach (var node in new[] { "n1", "n2", "n3" })
        {
            await plane.HandleAsync(UrgentQueue.Report(node));
        }

        await TestMachine.AdvanceAsync((await WatchMembersAsync(plane))!.Value);

        Assert.DoesNotContain((await plane.StateAsync()).Nodes.Values, node => node.IsLive);
        Assert.Null(await WatchMembersAsync(plane));
        Assert.Equal(1, (await HeadAsync(plane)).Requests);
    }

    [Fact]
    public async Task A_new_leader_policy_is_a_change_of_members()
    {
        await using var plane = await StartAsync(settings: [("Placement:RebalanceDelayMs", "0")]);
        await WatchMembersAsync(plane);
        await UntilFinishedAsync(plane);
        Assert.Null(await WatchMembersAsync(plane));

        await using var other = await ControlPlane.StartAsync(plane.Account, ("Placement:LeaderPolicy", "PreferCoordinator"));

        Assert.Equal(TimeSpan.FromMinutes(1), await WatchMembersAsync(other));
    }

    [Fact]
    public async Task While_a_copy_is_not_in_sync_it_does_not_begin_by_itself_unless_that_lasts()
    {
        await using var plane = await StartAsync();
        await plane.ChangeChannelsAsync(c => c with { Replicas = [.. c.Replicas.Select(r => r with { State = ReplicaProgress.CatchingUp })] });
        await WatchMembersAsync(plane);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(9));
        await WatchMembersAsync(plane);
        Assert.Null(await plane.Operations.ReadHeadAsync("rebalance", default));

        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        await WatchMembersAsync(plane);
        Assert.NotNull(await plane.Operations.ReadHeadAsync("rebalance", default));
    }

    [Fact]
    public async Task Switched_off_it_does_not_begin_by_itself()
    {
        await using var plane = await StartAsync(settings: [("Placement:AutoRebalance", "false")]);
        await WatchMembersAsync(plane);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(11));
        await WatchMembersAsync(plane);

        Assert.Null(await plane.Operations.ReadHeadAsync("rebalance", default));
    }

    [Fact]
    public async Task In_a_pause_it_does_not_begin_by_itself_but_a_delay_after_it()
    {
        await using var plane = await StartAsync();
        await plane.SendAsync("PUT pause", """{"forMs":3600000}""");
        await WatchMembersAsync(plane);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(30));
        await plane.SendHeartbeatsAsync();
        var rest = await WatchMembersAsync(plane);
        Assert.Null(await plane.Operations.ReadHeadAsync("rebalance", default));

        foreach (var wait in new[] { rest!.Value, TimeSpan.FromMinutes(1) })
        {
            await TestMachine.AdvanceAsync(wait);
            await plane.SendHeartbeatsAsync();
            await WatchMembersAsync(plane);
        }

        Assert.NotNull(await plane.Operations.ReadHeadAsync("rebalance", default));
    }

    private static Task<TimeSpan?> WatchMembersAsync(ControlPlane plane) => plane.Get<RebalanceSweep>().RunAsync(plane.Engine, default);

    private static Task<ClusterState> ChangeNodeAsync(ControlPlane plane, string nodeId, Func<NodeState, NodeState> change) =>
        plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Nodes = s.Nodes.ToDictionary(n => n.Key, n => n.Key == nodeId ? change(n.Value) : n.Value, StringComparer.Ordinal),
            },
            default);

    // The rebalance for the nodes' joins is over.
    private async Task<ControlPlane> StartBalancedAsync()
    {
        var plane = await StartAsync();
        await TestMachine.AdvanceAsync((await WatchMembersAsync(plane))!.Value);
        await plane.SendHeartbeatsAsync();
        await WatchMembersAsync(plane);
        await UntilFinishedAsync(plane);
        Assert.Null(await WatchMembersAsync(plane));
        return plane;
    }

    // n1 and n2 lead half of the channels each, with a copy on the other; n3 is new.
    private async Task<ControlPlane> StartAsync(int channels = 6, params (string Name, string Value)[] settings)
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount(), [("Placement:LeaderPolicy", "Spread"), .. settings]);
        await plane.JoinNodesAsync("n1", "n2", "n3");
        await plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Channels = Enumerable.Range(0, channels).ToDictionary(
                    i => $"ch{i:D2}",
                    i => new ChannelState(i % 2 == 0 ? "n1" : "n2", 1, 2, [new ReplicaState(i % 2 == 0 ? "n2" : "n1", ReplicaMode.Sync, ReplicaProgress.InSync, 5)], i),
                    StringComparer.Ordinal),
            },
            default);
        plane.Engine.BeforeActivity = name => GoOnAsync(plane, name);
        return plane;
    }

    // The nodes go on beating, and whatever they were given comes in sync.
    private static async Task GoOnAsync(ControlPlane plane, string activity)
    {
        await plane.SendHeartbeatsAsync();
        if (activity == MoveReplicas.Name && LeavingCopies.UnderWay(await plane.StateAsync()).Count > 0)
        {
            await plane.ChangeChannelsAsync(InSync);
        }
    }

    private static ChannelState InSync(ChannelState channel) => channel.Replicas.Any(r => r.Leaving)
        ? channel with { Replicas = [.. channel.Replicas.Select(r => r with { State = ReplicaProgress.InSync })] }
        : channel;

    private static Task<Answer> AskAsync(ControlPlane plane, bool dryRun = false) =>
        plane.CallAsync<RebalanceStart>((f, r) => f.RunAsync(r, plane.Engine, default), new RebalanceRequest(dryRun));

    private static Task<Answer> CancelAsync(ControlPlane plane) => plane.CallAsync<RebalanceCancel>((f, r) => f.RunAsync(r, default));

    private static async Task<OperationHead> HeadAsync(ControlPlane plane) => (await plane.Operations.ReadHeadAsync("rebalance", default))!;

    private static async Task UntilFinishedAsync(ControlPlane plane)
    {
        await plane.Engine.EndOfAsync((await HeadAsync(plane)).InstanceId);
        Assert.False((await HeadAsync(plane)).Running);
    }

    private static async Task<Operation> RebalanceAsync(ControlPlane plane)
    {
        Assert.Equal(202, (await AskAsync(plane)).Status);
        await UntilFinishedAsync(plane);
        return (await plane.Operations.ReadAsync("rebalance", default))!;
    }

    private static async Task AssertBalancedAsync(ControlPlane plane)
    {
        var state = await plane.StateAsync();
        Assert.Empty(LeavingCopies.UnderWay(state));
        Assert.Single(RebalancePlanner.Copies(state).Values.Distinct());
        Assert.InRange(RebalancePlanner.Leads(state).Values.Max() - RebalancePlanner.Leads(state).Values.Min(), 0, 1);
        Every.Item(state.PChannels.Select(p => p.Value), c => Assert.Single(c.Replicas));
    }
}
