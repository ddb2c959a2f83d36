using System.Text;
using Baton.Core.Cluster;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Failover;

public sealed class UrgentFailoverTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_failover_is_one_read_one_conditional_write_one_open_per_leader_and_one_routine_message()
    {
        await using var plane = await StartAsync();
        var before = await plane.StateAsync();
        plane.ClearCalls();

        var outputs = await plane.HandleAsync(UrgentQueue.Report("n1"));

        Assert.Equal(["GET ClusterState", "PUT ClusterState"], plane.Storage.Calls);
        var after = await plane.StateAsync();
        Assert.Equal(before.Version + 1, after.Version);
        Assert.True(after.Nodes["n1"].Failed);
        var moved = before.Channels.Where(c => c.Value.Leader == "n1").Select(c => c.Key).ToList();
        Assert.NotEmpty(moved);
        Every.Item(moved, c => Assert.Equal(("n2", before.Channels[c].Term + 1), (after.Channels[c].Leader, after.Channels[c].Term)));
        Assert.Equal(moved.Select(c => new ChannelAtTerm(c, after.Channels[c].Term)), plane.Network.SingleOpenHintTo("n2"));
        Assert.Null(outputs.DeadLetter);
        Assert.Equal("n1", outputs.Request().Scope!.NodeId);
    }

    [Fact]
    public async Task A_repeated_event_writes_nothing_and_calls_nobody()
    {
        await using var plane = await StartAsync();
        var report = UrgentQueue.Report("n1");
        await plane.HandleAsync(report);
        var once = await plane.StateAsync();
        plane.ClearCalls();

        var outputs = await plane.HandleAsync(report);

        Assert.Equal(["GET ClusterState"], plane.Storage.Calls);
        Assert.Empty(plane.Network.RequestsTo("n2"));
        Assert.Equal(once.Version, (await plane.StateAsync()).Version);

        // Sent again: the first delivery may have died before it was.
        Assert.NotNull(outputs.Reconcile);
    }

    [Theory]
    [InlineData("not json")]
    [InlineData("null")]
    [InlineData("[]")]
    [InlineData("{\"eventId\":\"e\"}")]
    [InlineData("{\"eventId\":\"e\",\"nodeId\":\"nobody\",\"reason\":\"r\",\"observedAt\":\"2026-01-02T03:04:05Z\"}")]
    public async Task A_body_that_nobody_can_act_on_goes_to_the_dead_letters_at_once_with_its_reason(string body)
    {
        await using var plane = await StartAsync();
        var before = await plane.StateAsync();

        var outputs = await plane.HandleAsync(Encoding.UTF8.GetBytes(body));

        Assert.Null(outputs.Reconcile);
        var letter = UrgentQueue.Json<DeadLetter>(outputs.DeadLetter!);
        Assert.Equal((QueueNames.Urgent, body), (letter.Queue, Encoding.UTF8.GetString(Convert.FromBase64String(letter.BodyBase64))));
        Assert.NotEmpty(letter.Reason);
        Assert.Contains(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.DeadLetter);
        Assert.Equal(before.Version, (await plane.StateAsync()).Version);
    }

    [Theory]
    [InlineData("""{"eventId":"by-hand","nodeId":"n1","reason":"it burns"}""", 0)]
    [InlineData("""{"eventId":"late","nodeId":"n1","reason":"it burns","observedAt":"2027-01-15T07:59:58.5Z"}""", 1_500)]
    [InlineData("""{"eventId":"fast-clock","nodeId":"n1","reason":"it burns","observedAt":"2027-01-15T08:00:01Z"}""", 0)]
    public async Task The_queue_time_counts_from_the_observation_and_is_zero_without_one(string report, long queuedMs)
    {
        var clock = TestMachine.NewProcess();
        clock.Skew = new DateTimeOffset(2027, 1, 15, 8, 0, 0, TimeSpan.Zero) - clock.GetUtcNow();
        await using var plane = await ControlPlane.StartAtAsync(storage.NewAccount(), clock);
        await plane.WithTwoChannelsAsync();

        var outputs = await plane.HandleAsync(Encoding.UTF8.GetBytes(report));

        Assert.True((await plane.StateAsync()).Nodes["n1"].Failed);
        Assert.Equal(new TimelineStep("Queue", queuedMs), outputs.Request().Failover!.Steps[0]);
    }

    [Fact]
    public async Task Two_instances_that_plan_the_same_failover_carry_it_out_once()
    {
        await using var first = await StartAsync();
        await using var second = await ControlPlane.StartAsync(first.Account);
        var before = await first.StateAsync();
        first.ClearCalls();
        first.Storage.Before = call => call == "PUT ClusterState" ? second.HandleAsync(UrgentQueue.Report("n1")) : Task.CompletedTask;

        var loser = await first.HandleAsync(UrgentQueue.Report("n1") with { EventId = "event-2" });

        Assert.Equal(["GET ClusterState", "PUT ClusterState", "GET ClusterState"], first.Storage.Calls);
        var after = await first.StateAsync();
        Assert.Equal((before.Version + 1, before.Channels["ch1"].Term + 1), (after.Version, after.Channels["ch1"].Term));
        Assert.Empty(first.Network.Requests);
        Assert.Single(second.Network.RequestsTo("n2"));
        Assert.NotNull(second.Sent.LastIn<RoutineMessage.Reconcile>(QueueNames.Routine)!.Failover);
        Assert.Null(loser.Request().Failover);
    }

    [Fact]
    public async Task A_report_about_an_older_incarnation_is_void()
    {
        await using var plane = await StartAsync();
        await plane.HandleAsync(UrgentQueue.Report("n1"));
        await plane.JoinNodesAsync("n1");
        var rejoined = await plane.StateAsync();

        var outputs = await plane.HandleAsync(
            UrgentQueue.Report("n1") with { Incarnation = 1, ObservedBy = FailureDetector.HeartbeatReporter });

        Assert.Equal(rejoined.Version, (await plane.StateAsync()).Version);
        Assert.Equal((null, null), (outputs.Reconcile, outputs.DeadLetter));
    }

    [Fact]
    public async Task The_cooldown_holds_suspicions_back_but_never_the_sweep_or_an_operator()
    {
        await using var plane = await StartAsync();
        await plane.HandleAsync(UrgentQueue.Report("n1"));
        await plane.JoinNodesAsync("n1");

        await plane.HandleAsync(UrgentQueue.Report("n1"));
        Assert.False((await plane.StateAsync()).Nodes["n1"].Failed);

        await plane.HandleAsync(UrgentQueue.Report("n1") with { ObservedBy = FailureDetector.HeartbeatReporter });
        Assert.True((await plane.StateAsync()).Nodes["n1"].Failed);
    }

    [Fact]
    public async Task A_new_leader_that_does_not_answer_costs_no_more_than_the_one_deadline()
    {
        await using var plane = await StartAsync(("Failover:OpenTimeoutMs", "50"));
        plane.Network.Delay = NodeNetwork.Forever;

        var outputs = await plane.HandleAsync(UrgentQueue.Report("n1")).WaitAsync(TimeSpan.FromMilliseconds(51), plane.Time);

        Assert.Equal("n2", (await plane.StateAsync()).Channels["ch1"].Leader);
        var open = outputs.Request().Failover!.Steps.Single(s => s.Name == "Open");
        Assert.Contains("failed to notify", open.Detail, StringComparison.Ordinal);
        Assert.Single(plane.Network.OpenHintsTo("n2"));
    }

    [Fact]
    public async Task A_lost_race_is_planned_again_once_on_what_the_winner_wrote()
    {
        await using var plane = await StartAsync();
        await plane.JoinNodesAsync("n3");
        var raced = false;
        plane.Storage.Before = async call =>
        {
            if (call == "PUT ClusterState" && !raced)
            {
                raced = true;
                await plane.JoinNodesAsync("n4");
            }
        };

        await plane.HandleAsync(UrgentQueue.Report("n1"));

        var after = await plane.StateAsync();
        Assert.True(after.Nodes.ContainsKey("n4"));
        Assert.DoesNotContain(after.Channels.Values, c => c.Leader == "n1");
    }

    [Theory]
    [InlineData("PreferCoordinator", "n3")]
    [InlineData("Spread", "n2")]
    public async Task Among_equals_the_policy_decides_who_leads(string policy, string leader)
    {
        await using var plane = await StartAsync(("Placement:LeaderPolicy", policy));
        await plane.JoinNodesAsync("n3");
        await plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Channels = new Dictionary<string, ChannelState>(StringComparer.Ordinal)
                {
                    [MetadataChannel.Name] = new("n3", 1, 1, [], 0),
                    ["ch1"] = new("n1", 1, 1, [], 1),
                },
            },
            default);

        await plane.HandleAsync(UrgentQueue.Report("n1"));

        Assert.Equal(leader, (await plane.StateAsync()).Channels["ch1"].Leader);
    }

    [Fact]
    public async Task The_failover_is_on_the_timeline_once_its_routine_message_is_handled()
    {
        await using var plane = await StartAsync();
        var outputs = await plane.HandleAsync(UrgentQueue.Report("n1"));
        Assert.DoesNotContain(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Failover);

        await plane.RunAsync<RoutineReconcile, RoutineReconcileOutputs>(f => f.RunAsync(Encoding.UTF8.GetBytes(outputs.Reconcile!), plane.Engine, default));
        await plane.RunAsync<RoutineReconcile, RoutineReconcileOutputs>(f => f.RunAsync(Encoding.UTF8.GetBytes(outputs.Reconcile!), plane.Engine, default));

        var entry = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Failover);
        Assert.Equal(["Queue", "Read", "Plan", "Write", "Open"], entry.Steps!.Select(s => s.Name), StringComparer.Ordinal);
    }

    [Fact]
    public async Task The_failover_is_on_the_timeline_although_its_routine_message_could_not_be_sent()
    {
        await using var plane = await StartAsync();
        var report = UrgentQueue.Report("n1");
        plane.Sent.Away = true;
        await Assert.ThrowsAsync<ApiException>(() => plane.HandleAsync(report));

        plane.Sent.Away = false;
        var routine = Encoding.UTF8.GetBytes((await plane.HandleAsync(report)).Reconcile!);
        await plane.RunAsync<RoutineReconcile, RoutineReconcileOutputs>(f => f.RunAsync(routine, plane.Engine, default));

        var entry = Assert.Single(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.Failover);
        Assert.StartsWith("Node n1 is gone", entry.Summary, StringComparison.Ordinal);
    }

    private async Task<ControlPlane> StartAsync(params (string Name, string Value)[] settings)
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount(), settings);
        await plane.WithTwoChannelsAsync();
        return plane;
    }
}
