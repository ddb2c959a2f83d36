using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Recovery;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Recovery;
using Microsoft.Azure.Functions.Worker;

namespace Baton.Functions.Tests.Cluster.Operations;

/// <summary>
/// Each line of the tables at <see cref="SweepSchedule"/>. The tests deliver the messages on time, late, twice or never. Automatic
/// rebalancing is off, because it would keep the chain alive for a minute.
/// </summary>
public sealed class SweepTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task Hundreds_who_begin_work_in_several_processes_send_one_message_and_a_few_write_the_row()
    {
        await using var plane = await StartAsync();
        await using var other = await StartAsync(plane.Account);
        plane.Storage.Clear();

        await Task.WhenAll(Enumerable.Range(0, 400).Select(i => RequestAsync(i % 2 == 0 ? plane : other)));

        Assert.Equal(SweepSchedule.Interval, Assert.Single(plane.Sweeps().Concat(other.Sweeps())).Delay);
        plane.Storage.Clear();
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => RequestAsync(plane)));
        Assert.InRange(plane.Storage.Calls.Count(c => c.StartsWith("PUT", StringComparison.Ordinal)), 0, 1);
    }

    [Fact]
    public async Task The_chain_lasts_as_long_as_the_work_and_then_the_control_plane_sleeps()
    {
        await using var plane = await StartAsync();
        await BeginAsync(plane);

        await plane.NextSweepAsync();
        await plane.NextSweepAsync();
        Assert.Equal([SweepSchedule.Interval, SweepSchedule.Interval, SweepSchedule.Interval], plane.Sweeps().Select(l => l.Delay));

        await FinishAsync(plane);
        await plane.NextSweepAsync();
        Assert.Equal(3, plane.Sweeps().Count);
    }

    [Fact]
    public async Task Work_that_is_written_after_the_sweep_began_is_seen_by_another()
    {
        await using var plane = await StartAsync();
        await RequestAsync(plane);
        await TestMachine.AdvanceAsync(SweepSchedule.Interval - TimeSpan.FromMilliseconds(1));
        await RequestAsync(plane);
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(1));

        // It finds nothing, and what was asked for last is still to be written.
        await DeliverAsync(plane, plane.Sweeps()[0]);
        await plane.Operations.RequestAsync("op", "Broadcast", new BroadcastInput("op", 1), OperationStarter.Always, default);

        await plane.NextSweepAsync();
        await plane.NextSweepAsync();
        Assert.Equal(4, plane.Sweeps().Count);
    }

    [Fact]
    public async Task An_operation_whose_worker_died_is_resumed_within_the_stall_timeout_and_one_interval()
    {
        await using var plane = await StartAsync();
        await plane.AddIncompleteAsync(1, Scenes.Drop.VChannels);
        await ScheduleOf(plane).RequestAsync(SweepSchedule.Interval, default);

        // Its process died before it was started.
        await plane.Operations.RequestAsync("op", "Broadcast", new BroadcastInput("op", 1), OperationStarter.Always, default);
        var began = plane.Time.GetUtcNow();
        while (!plane.Engine.InstanceIds.Contains("op-2", StringComparer.Ordinal))
        {
            await plane.NextSweepAsync();
        }

        Assert.True(plane.Time.GetUtcNow() - began < OperationSweep.FirstStallTimeout + SweepSchedule.Interval);
        await plane.Engine.EndOfAsync("op-2");
    }

    [Fact]
    public async Task A_message_that_is_lost_is_sent_anew_by_who_asks_once_it_counts_as_lost_and_does_no_harm_when_it_comes_after_all()
    {
        await using var plane = await StartAsync();
        await BeginAsync(plane);
        await TestMachine.AdvanceAsync(SweepSchedule.Interval + SweepSchedule.Grace - TimeSpan.FromSeconds(1));
        await RequestAsync(plane);
        Assert.Single(plane.Sweeps());

        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(1_001));
        await RequestAsync(plane);
        Assert.Equal(2, plane.Sweeps().Count);

        await DeliverAsync(plane, plane.Sweeps()[0]);
        Assert.Equal(2, plane.Sweeps().Count);
        await plane.NextSweepAsync();
        Assert.Equal(3, plane.Sweeps().Count);
    }

    [Fact]
    public async Task The_timer_restarts_a_chain_whose_message_was_lost()
    {
        await using var plane = await StartAsync();
        await BeginAsync(plane);
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(5));

        await plane.RunAsync<Backstop, bool>(async f =>
        {
            await f.RunAsync(new TimerInfo(), plane.Engine, default);
            return true;
        });

        Assert.Equal(2, plane.Sweeps().Count);
        await plane.NextSweepAsync();
        Assert.Equal(3, plane.Sweeps().Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_message_that_comes_twice_leaves_one_chain(bool atOnce)
    {
        await using var plane = await StartAsync();
        await BeginAsync(plane);
        for (var i = 0; i < 4; i++)
        {
            // Each message that there is, twice.
            var due = plane.Sweeps().Skip(i == 0 ? 0 : plane.Sweeps().Count - 1).ToList();
            await TestMachine.AdvanceAsync(SweepSchedule.Interval);
            var deliveries = due.Concat(due).Select(m => (Func<Task>)(() => DeliverAsync(plane, m))).ToList();
            if (atOnce)
            {
                await Task.WhenAll(deliveries.Select(d => d()));
            }
            else
            {
                foreach (var delivery in deliveries)
                {
                    await delivery();
                }
            }
        }

        // Whatever was sent besides ends where it arrives.
        var sent = plane.Sweeps();
        await TestMachine.AdvanceAsync(SweepSchedule.Interval);
        foreach (var message in sent)
        {
            await DeliverAsync(plane, message);
        }

        Assert.Equal(sent.Count + 1, plane.Sweeps().Count);
    }

    [Fact]
    public async Task Two_chains_become_one()
    {
        await using var plane = await StartAsync();
        await BeginAsync(plane);

        // An immediate request starts a chain in place of the one that is due in ten seconds.
        await ScheduleOf(plane).RequestAsync(TimeSpan.Zero, default);
        Assert.Equal([SweepSchedule.Interval, TimeSpan.Zero], plane.Sweeps().Select(l => l.Delay));

        await DeliverAsync(plane, plane.Sweeps()[1]);
        await TestMachine.AdvanceAsync(SweepSchedule.Interval);
        await DeliverAsync(plane, plane.Sweeps()[0]);
        Assert.Equal(3, plane.Sweeps().Count);
        await DeliverAsync(plane, plane.Sweeps()[2]);
        Assert.Equal(4, plane.Sweeps().Count);
    }

    [Fact]
    public async Task A_request_during_a_sweep_gets_another_right_after_it()
    {
        await using var plane = await StartAsync();
        await BeginAsync(plane);
        await TestMachine.AdvanceAsync(SweepSchedule.Interval);
        var asked = false;
        plane.Storage.Before = async call =>
        {
            // It has read the operations.
            if (!asked && call.EndsWith("ClusterState", StringComparison.Ordinal))
            {
                asked = true;
                await ScheduleOf(plane).RequestAsync(TimeSpan.Zero, default);
            }
        };

        await DeliverAsync(plane, plane.Sweeps()[0]);

        Assert.True(asked);
        Assert.Equal([SweepSchedule.Interval, SweepSchedule.Soon], plane.Sweeps().Select(l => l.Delay));
    }

    [Fact]
    public async Task A_sweep_that_dies_after_its_next_message_and_before_the_row_comes_again_and_one_chain_goes_on()
    {
        await using var plane = await StartAsync();
        await SweepWithoutRowAsync(plane);
        Assert.Equal(2, plane.Sweeps().Count);

        // The queue does not know that it was carried out.
        await DeliverAsync(plane, plane.Sweeps()[0]);
        Assert.Equal(3, plane.Sweeps().Count);
        await TestMachine.AdvanceAsync(SweepSchedule.Interval);
        await DeliverAsync(plane, plane.Sweeps()[1]);
        Assert.Equal(3, plane.Sweeps().Count);
        await DeliverAsync(plane, plane.Sweeps()[2]);
        Assert.Equal(4, plane.Sweeps().Count);
    }

    [Fact]
    public async Task The_next_message_is_carried_out_though_the_sweep_before_it_could_not_write_the_row()
    {
        await using var plane = await StartAsync();
        await SweepWithoutRowAsync(plane);

        await plane.NextSweepAsync();

        Assert.Equal(3, plane.Sweeps().Count);
    }

    [Fact]
    public async Task While_the_storage_is_down_the_queue_keeps_the_chain()
    {
        await using var plane = await StartAsync();
        await BeginAsync(plane);
        plane.Storage.Refuse = _ => 403;
        for (var i = 0; i < 20; i++)
        {
            await plane.NextSweepAsync();
        }

        Assert.Equal(21, plane.Sweeps().Count);
        Every.Item(plane.Sweeps(), l => Assert.Equal(SweepSchedule.Interval, l.Delay));
        plane.Storage.Refuse = _ => null;

        await plane.NextSweepAsync();
        await FinishAsync(plane);
        await plane.NextSweepAsync();
        Assert.Equal(22, plane.Sweeps().Count);
    }

    [Fact]
    public async Task While_the_queue_is_down_work_begins_all_the_same_and_the_next_to_begin_some_asks_again()
    {
        await using var plane = await StartAsync();
        plane.Sent.Away = true;
        await BeginAsync(plane);
        plane.Sent.Away = false;

        await RequestAsync(plane);

        Assert.Single(plane.Sweeps());
    }

    [Fact]
    public async Task Nobody_who_begins_work_waits_for_a_queue_that_is_slow_and_it_gets_the_message_all_the_same()
    {
        await using var plane = await StartAsync();
        var held = new TaskCompletionSource();
        plane.Sent.Held = held.Task;

        await BeginAsync(plane);

        Assert.NotNull(await plane.Operations.ReadHeadAsync("op", default));
        Assert.Empty(plane.Sweeps());
        held.SetResult();
        await Eventually.HoldsAsync(() => plane.Sweeps().Count == 1, "the message is sent");
    }

    [Fact]
    public async Task One_part_that_fails_keeps_no_other_from_being_swept()
    {
        await using var plane = await StartAsync();
        await BeginAsync(plane);
        plane.Storage.Refuse = call => call == "GET BroadcastTasks" ? 403 : null;
        await TestMachine.AdvanceAsync(SweepSchedule.Interval);
        await plane.Operations.FinishAsync(new OperationEnd("op", "op-1"), default);
        plane.Storage.Clear();

        await DeliverAsync(plane, plane.Sweeps()[0]);

        Assert.Contains("GET ClusterState", plane.Storage.Calls);
        Assert.Equal(2, plane.Sweeps().Count);
    }

    [Fact]
    public async Task To_a_version_without_sweeps_the_message_is_a_request_for_a_reconciliation()
    {
        await using var plane = await StartAsync();
        await RequestAsync(plane);

        var message = UrgentQueue.Json<RoutineReconcileMessage>(plane.Sweeps()[0].Text);

        Assert.True(Names.IsValidId(message.EventId));
        Assert.Null(message.Scope);
    }

    [Fact]
    public async Task A_message_without_a_sweep_asks_for_a_reconciliation_and_for_a_sweep_at_once()
    {
        await using var plane = await StartAsync();

        await plane.AskAsync("""{"eventId":"join-1-n1","reason":"node n1 has joined","requestedAt":"2026-01-01T00:00:00Z"}""");

        Assert.Equal(TimeSpan.Zero, Assert.Single(plane.Sweeps()).Delay);
        Assert.NotNull(await plane.Operations.ReadHeadAsync(ReconcileRequests.OperationId, default));
        await plane.PassIsOverAsync();
    }

    [Fact]
    public async Task A_broadcast_that_was_stored_and_never_begun_is_found_by_the_sweep_that_was_asked_for_before()
    {
        await using var plane = await StartAsync();
        await plane.WithTwoChannelsAsync();
        plane.Storage.Refuse = call => plane.Sweeps().Count > 0 && call == "POST Operations" ? 400 : null;
        var drop = Scenes.Drop;
        var request = new CreateBroadcastRequest(drop.Kind, drop.VChannels, drop.Payload, drop.ResourceKeys, 77);
        await Assert.ThrowsAnyAsync<Exception>(
            () => plane.CallAsync<BroadcastCreate>((f, r) => f.RunAsync(r, plane.Engine, default), request));
        plane.Storage.Refuse = _ => null;

        await plane.NextSweepAsync();

        await Eventually.HoldsAsync(() => plane.Network.RequestsTo("n2", "/channels/ch2/control").Count > 0, "the broadcast is sent");
        var message = (await plane.BroadcastAsync(77)).Message;
        foreach (var vchannel in message.VChannels)
        {
            await plane.Broadcasts.AckAsync(77, vchannel, new BroadcastAck(5, 5, 5), message, null, default);
        }

        await plane.Engine.EndOfAsync("broadcast-77-1");
        Assert.Equal(BroadcastState.Tombstone, (await plane.BroadcastAsync(77)).State);
    }

    private async Task<ControlPlane> StartAsync(string? account = null) =>
        await ControlPlane.StartAsync(account ?? storage.NewAccount(), ("Placement:AutoRebalance", "false"));

    private static SweepSchedule ScheduleOf(ControlPlane plane) => plane.Get<SweepSchedule>();

    private static Task RequestAsync(ControlPlane plane) => ScheduleOf(plane).RequestAsync(SweepSchedule.Interval, default);

    // An operation that is at work and stays so.
    private static async Task BeginAsync(ControlPlane plane)
    {
        plane.Engine.BeforeActivity = _ => new TaskCompletionSource().Task;
        var starter = plane.Get<OperationStarter>();
        await starter.RequestAsync(plane.Engine, "op", "Broadcast", new BroadcastInput("op", 1), OperationStarter.Always, default);
    }

    private static async Task FinishAsync(ControlPlane plane)
    {
        var head = await plane.Operations.ReadHeadAsync("op", default);
        Assert.True(await plane.Operations.FinishAsync(new OperationEnd("op", head!.InstanceId), default));
    }

    private static async Task DeliverAsync(ControlPlane plane, (string Text, TimeSpan Delay) message) =>
        await plane.AskAsync(message.Text);

    // The first sweep sends the next message, and cannot write the row then.
    private static async Task SweepWithoutRowAsync(ControlPlane plane)
    {
        await BeginAsync(plane);
        await TestMachine.AdvanceAsync(SweepSchedule.Interval);
        plane.Storage.Refuse = call => plane.Sweeps().Count == 2 && call == "PUT Operations" ? 400 : null;
        await DeliverAsync(plane, plane.Sweeps()[0]);
        plane.Storage.Refuse = _ => null;
    }
}
