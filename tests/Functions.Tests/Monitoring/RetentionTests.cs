using Azure.Data.Tables;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Moves;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Monitoring;
using Baton.Functions.Pairs;
using Baton.Functions.Promotion;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Cluster.Operations;
using Baton.Functions.Tests.Harness;
using Microsoft.Extensions.Logging;

namespace Baton.Functions.Tests.Monitoring;

/// <summary>What expires, what stays, and what a sweep costs.</summary>
public sealed class RetentionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Broadcast = """{"kind":"drop","vchannels":["ch1_v1"],"broadcastId":77}""";

    [Fact]
    public async Task The_timer_deletes_a_move_with_its_timeline_entry_and_orchestration_after_30_days_and_it_can_run_again()
    {
        await using var plane = await StartAsync();
        await plane.WithTwoChannelsAsync();
        var id = await MoveAsync(plane, "n2");
        await MoveAsync(plane, "n1");
        await FinishAsync(plane, "reconcile");

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(29.9));
        await plane.BackstopAsync();
        Assert.Equal(200, (await plane.SendAsync($"GET operations/{id}")).Status);
        Assert.Contains(await plane.TimelineAsync(), e => e.OperationId == id);
        Assert.Contains($"{id}-1", plane.Engine.InstanceIds);

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(0.2));
        await plane.BackstopAsync();
        var gone = await plane.SendAsync($"GET operations/{id}");
        Assert.Equal(404, gone.Status);
        Assert.Contains("deleted 30 days after it ends (History:RetentionDays)", gone.Problem.Detail, StringComparison.Ordinal);
        Assert.Empty(await plane.RowsOfAsync(id));
        Assert.DoesNotContain(await plane.TimelineAsync(), e => e.OperationId == id);
        Assert.DoesNotContain($"{id}-1", plane.Engine.InstanceIds);

        await plane.SendHeartbeatsAsync();
        Assert.Equal(id, await MoveAsync(plane, "n2"));
        Assert.Equal("n2", (await plane.StateAsync()).Channels["ch1"].Leader);
    }

    [Theory]
    [InlineData("0", 10_000, false)]
    [InlineData("90", 89, false)]
    [InlineData("1", 2, true)]
    public async Task The_setting_decides_how_long_history_stays(string days, int age, bool expires)
    {
        await using var plane = await StartAsync(("History:RetentionDays", days));
        await plane.AddFinishedAsync("old");
        await plane.AddInstanceAsync("old-1");
        await AddEntryAsync(plane, "entry");
        await AddRecoveryEntryAsync(plane, "n1");

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(age));
        await plane.ExpireAsync();

        var left = expires ? 0 : 1;
        Assert.Equal(left, (await plane.SendAsync("GET operations")).Read<List<Operation>>().Count);
        Assert.Equal(left, plane.Engine.InstanceIds.Count);
        Assert.Equal(left, (await plane.TimelineAsync()).Count);
        Assert.Equal(left, (await RecoveryLogAsync(plane)).Count);
    }

    [Fact]
    public async Task An_unfinished_operation_keeps_its_rows_entries_and_lost_attempts_until_30_days_after_its_end()
    {
        await using var plane = await StartAsync();
        const string id = "unfinished";
        await plane.Operations.NextAttemptAsync(await plane.BeginAsync(id), "its worker died", default);
        await plane.AddInstanceAsync($"{id}-1");
        await AddEntryAsync(plane, "own", id);
        await AddEntryAsync(plane, "other");
        var rows = await plane.RowsOfAsync(id);

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(400));
        await plane.ExpireAsync();
        Assert.Equal(rows, await plane.RowsOfAsync(id));
        Assert.Equal("own", Assert.Single(await plane.TimelineAsync()).Id);

        await FinishAsync(plane, id);
        await TestMachine.AdvanceAsync(TimeSpan.FromDays(29));
        await plane.ExpireAsync();
        Assert.NotNull(await plane.Operations.ReadAsync(id, default));
        Assert.Single(plane.Engine.InstanceIds);

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(2));
        await plane.ExpireAsync();
        Assert.Empty(await plane.RowsOfAsync(id));
        Assert.Empty(plane.Engine.InstanceIds);
    }

    [Fact]
    public async Task An_operation_that_keeps_running_again_loses_the_notes_entries_and_orchestrations_of_its_old_runs()
    {
        await using var plane = await StartAsync();
        await plane.AddFinishedAsync("rebalance");
        await plane.Operations.KeepNoteAsync("rebalance", "cancel-1", "old", default);
        await plane.Operations.KeepNoteAsync("rebalance", "rebalance-1", "old", default);
        await plane.AddInstanceAsync("rebalance-1");
        await AddEntryAsync(plane, "first run", "rebalance");
        await TestMachine.AdvanceAsync(TimeSpan.FromDays(1));
        await plane.BeginAsync("rebalance");
        await plane.Operations.KeepNoteAsync("rebalance", "plan-2-0", "current", default);
        await AddEntryAsync(plane, "second run", "rebalance");

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(31));
        await plane.ExpireAsync();

        Assert.Equal(["rebalance/input", "rebalance/note-plan-2-0"], await plane.RowsOfAsync("rebalance/"));
        Assert.Empty(plane.Engine.InstanceIds);
        Assert.Equal("second run", Assert.Single(await plane.TimelineAsync()).Id);
    }

    [Fact]
    public async Task The_membership_that_was_last_rebalanced_is_remembered_when_the_rebalance_expires()
    {
        await using var plane = await StartAsync();
        await plane.JoinNodesAsync("n1");
        await plane.AddFinishedAsync("rebalance");

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(31));
        await plane.BackstopAsync();

        Assert.Equal(["rebalance/members"], await plane.RowsOfAsync("rebalance"));
    }

    [Fact]
    public async Task The_promotion_in_force_stays_with_its_report_until_the_configuration_changes()
    {
        await using var plane = await StartAsync();
        await plane.AsSecondaryAsync();
        var id = await AddPromotionAsync(plane);
        var before = await plane.SendAsync($"GET operations/{id}");

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(400));
        await plane.ExpireAsync();
        Assert.Equal(before, await plane.SendAsync($"GET operations/{id}"));
        Assert.Equal(id, (await plane.UpdateAsync(Clusters.BAlone, force: true)).Read<UpdateReplicateConfigurationResponse>().OperationId);
        Assert.Contains(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.PromotionFinished);

        await plane.PutInForceAsync(Clusters.BToA);
        await TestMachine.AdvanceAsync(TimeSpan.FromDays(1));
        await plane.ExpireAsync();
        Assert.Empty(await plane.RowsOfAsync(id));
        Assert.Empty(await plane.TimelineAsync());
    }

    [Fact]
    public async Task A_failed_operation_stays_while_a_request_can_resume_it_or_state_names_it()
    {
        await using var plane = await StartAsync();
        await plane.AsSecondaryAsync();
        var meta = await plane.MetaAsync();
        string[] kept =
        [
            AlterOperationId.For(Clusters.BToA, meta),
            Core.Promotion.PromotionOperationId.For(Clusters.BAlone, meta),
            BroadcastViews.OperationId(5),
            MoveOperationId.OfRemoval("n2"),
            "lock-owner",
        ];
        var outdated = AlterOperationId.For(Clusters.BToA, meta with { Version = meta.Version - 1 });
        foreach (var id in kept.Append(outdated))
        {
            await plane.AddFinishedAsync(id, ApiError.Conflict("given up"));
        }

        await plane.AddIncompleteAsync(5, ["ch1_v1"]);
        await plane.Get<LockStore>().TryAcquireAsync("lock-owner", Scenes.Drop.ResourceKeys, default);
        await plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Nodes = s.Nodes.ToDictionary(
                    n => n.Key, n => n.Key == "n2" ? n.Value with { RemovedAt = plane.Time.GetUtcNow() } : n.Value, StringComparer.Ordinal),
            },
            default);

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(400));
        await plane.ExpireAsync();

        var left = (await plane.SendAsync("GET operations")).Read<List<Operation>>().Select(o => o.Id);
        Assert.Equal(kept.Order(StringComparer.Ordinal), left.Order(StringComparer.Ordinal), StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_repeated_broadcast_is_not_delivered_again_while_its_tombstone_outlives_its_operation()
    {
        await using var plane = await StartAsync(("Broadcasts:TombstoneMaxAgeMinutes", "525600"));
        await plane.WithTwoChannelsAsync();
        await plane.SendAsync("POST broadcasts", Broadcast);
        await plane.Broadcasts.AckAsync(77, "ch1_v1", new BroadcastAck(5, 5, 5), (await plane.BroadcastAsync(77)).Message, null, default);
        await plane.Engine.EndOfAsync("broadcast-77-1");
        await TestMachine.AdvanceAsync(TimeSpan.FromDays(31));
        await plane.ExpireAsync();
        Assert.Empty(await plane.RowsOfAsync("broadcast-77"));
        plane.Network.Clear();

        Assert.Equal(200, (await plane.SendAsync("POST broadcasts", Broadcast)).Status);
        await plane.Engine.EndOfAsync("broadcast-77-1");

        Assert.Equal(OperationStatus.Succeeded, (await plane.Operations.ReadAsync("broadcast-77", default))!.Status);
        Assert.Empty(plane.Network.Requests);
    }

    [Fact]
    public async Task A_scheduled_switchover_stays_with_its_timeline_entry()
    {
        await using var plane = await StartAsync();
        var schedule = plane.Get<SwitchoverSchedule>();
        await schedule.KeepAsync("c", plane.Time.GetUtcNow().AddDays(5), default);
        await schedule.CancelAsync(default);
        await TestMachine.AdvanceAsync(TimeSpan.FromDays(1));
        var scheduled = await schedule.KeepAsync("a", plane.Time.GetUtcNow().AddDays(90), default);

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(60));
        await plane.ExpireAsync();

        Assert.Equal(scheduled, await schedule.ReadAsync(default));
        Assert.Equal($"switchover-{scheduled.ScheduledAt.UtcTicks}-scheduled", Assert.Single(await plane.TimelineAsync()).Id);
    }

    [Fact]
    public async Task An_ended_replication_task_expires_unless_it_has_salvage()
    {
        await using var plane = await StartAsync();
        var tasks = plane.Get<CdcTaskStore>();
        var ended = new CdcTask("ch1", "a", "x1", "http://a.example", "token", 1, 1, 1, 1, CdcTaskState.Ended, plane.Time.GetUtcNow());
        var departure = new ReplicateDeparture("a", 2, new("b", "ch2", 1, 1));
        await tasks.WriteAsync(
            [],
            [ended, ended with { Channel = "ch2", Departure = departure }, ended with { Channel = "ch3", State = CdcTaskState.Running }],
            default);

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(29));
        await plane.ExpireAsync();
        Assert.Equal(3, (await tasks.ListAsync(default)).Count);

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(2));
        await plane.ExpireAsync();
        Assert.Equal(["ch2", "ch3"], (await tasks.ListAsync(default)).Select(t => t.Task.Channel), StringComparer.Ordinal);
    }

    // It wrote heads without index rows, and may do so during an upgrade, after the index was built.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_operation_of_the_first_release_expires(bool afterIndexing)
    {
        await using var plane = await StartAsync();
        await (afterIndexing ? plane.BackstopAsync() : Task.CompletedTask);
        var (table, at) = (plane.Get<ControlPlaneTables>().Operations, plane.Time.GetUtcNow());
        await table.AddEntityAsync(new TableEntity("old", "input"));
        await table.AddEntityAsync(new TableEntity("operation", "old")
        {
            ["Kind"] = "Broadcast",
            ["Status"] = "Succeeded",
            ["Attempt"] = 1,
            ["FirstAttempt"] = 1,
            ["Requests"] = 1L,
            ["StartedAt"] = at,
            ["AttemptAt"] = at,
            ["FinishedAt"] = at,
        });

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(31));
        await plane.BackstopAsync();

        Assert.Empty(await plane.RowsOfAsync("old"));
    }

    [Fact]
    public async Task A_backlog_is_deleted_over_several_runs_and_then_a_run_costs_one_read_for_an_hour()
    {
        await using var plane = await StartAsync();
        var (log, at) = (plane.Get<RecoveryLogStore>(), plane.Time.GetUtcNow());
        var entries = Enumerable.Range(0, (RetentionSweep.MaxBatches * ControlPlaneTables.MaxTransactionActions) + 3);
        await Task.WhenAll(entries.Select(i => log.WriteAsync([new RecoveryEntry(at, i, "ch1", "n1", 1, "event", "")], default)));
        await Task.WhenAll(Enumerable.Range(0, RetentionSweep.MaxItems + 2).Select(i => plane.AddInstanceAsync($"instance{i}")));

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(31));
        await plane.ExpireAsync();
        Assert.Equal((3, 2), ((await RecoveryLogAsync(plane)).Count, plane.Engine.InstanceIds.Count));
        await plane.ExpireAsync();
        Assert.Equal((0, 0), ((await RecoveryLogAsync(plane)).Count, plane.Engine.InstanceIds.Count));

        for (var run = 1; run < 12; run++)
        {
            plane.Storage.Clear();
            await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(5));
            await plane.ExpireAsync();
            Assert.Equal(["GET Operations"], plane.Storage.Calls);
        }

        Assert.Equal(2, plane.Engine.Queries);
        plane.Storage.Clear();
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(5));
        await plane.ExpireAsync();
        Assert.Equal(3, plane.Engine.Queries);
        Assert.Equal(13, plane.Storage.Calls.Count);
    }

    [Fact]
    public async Task A_failed_purge_is_logged_holds_up_nothing_else_and_is_retried_by_the_next_run()
    {
        await using var plane = await StartAsync();
        using var logged = new LogLines();
        plane.Get<ILoggerFactory>().AddProvider(logged);
        await plane.AddInstanceAsync("a-1");
        await plane.AddInstanceAsync("b-1");
        await plane.AddFinishedAsync("old");
        await AddEntryAsync(plane, "entry");
        plane.Engine.BeforePurge = id => _ = id == "a-1" ? throw new IOException("The task hub is down.") : id;

        await TestMachine.AdvanceAsync(TimeSpan.FromDays(31));
        await plane.BackstopAsync();

        Assert.Contains(logged.Of<RetentionSweep>(), l => l.StartsWith("Failed to delete orchestration a-1", StringComparison.Ordinal));
        Assert.Equal("a-1", Assert.Single(plane.Engine.InstanceIds));
        Assert.Empty(await plane.RowsOfAsync("old"));
        Assert.Empty(await plane.TimelineAsync());

        plane.Engine.BeforePurge = null;
        await plane.BackstopAsync();
        Assert.Empty(plane.Engine.InstanceIds);
    }

    private static async Task<string> MoveAsync(ControlPlane plane, string to)
    {
        plane.Engine.BeforeActivity = name => name == nameof(ConfirmMoved) ? plane.SendHeartbeatsAsync() : Task.CompletedTask;
        var id = (await plane.SendAsync("POST channels/ch1/move", $$"""{"to":"{{to}}"}""")).Read<OperationAccepted>().OperationId;
        await plane.Engine.EndOfAsync($"{id}-1");
        return id;
    }

    // The rows that a finished force update leaves.
    private static async Task<string> AddPromotionAsync(ControlPlane plane)
    {
        var (id, now) = (Core.Promotion.PromotionOperationId.For(Clusters.BAlone, await plane.MetaAsync()), plane.Time.GetUtcNow());
        await plane.Operations.RequestAsync(id, ForcedPromotionOrchestration.Name, "input", OperationStarter.Always, default);
        var read = await plane.Configurations.ReadAsync(default);
        var next = read with { ChangeId = id, Meta = read.Meta with { Configuration = Clusters.BAlone, ForceUpdated = true } };
        await plane.Configurations.PutInForceAsync(read, next, new Core.Pairs.Roles.PairEvent.Forced(null, 1, null, null, false), default);
        await plane.Operations.RecordStepAsync(id, 1, "Report", "Promoted.", default);
        await plane.Operations.KeepResultAsync(id, new UpdateResult(UpdateOutcome.Applied), default);
        await plane.Get<TimelineStore>().AddAsync(new TimelineEntry(id, TimelineKinds.PromotionFinished, now, "Promoted.", id), default);
        await FinishAsync(plane, id);
        return id;
    }

    private static async Task FinishAsync(ControlPlane plane, string id) => await plane.Operations.FinishAsync(
        new OperationEnd(id, (await plane.Operations.ReadHeadAsync(id, default))!.InstanceId), default);

    private static Task AddEntryAsync(ControlPlane plane, string id, string? operationId = null) => plane.Get<TimelineStore>()
        .AddAsync(new TimelineEntry(id, TimelineKinds.Ordered, plane.Time.GetUtcNow(), "Something happened.", operationId), default);

    private static Task AddRecoveryEntryAsync(ControlPlane plane, string replica) =>
        plane.Get<RecoveryLogStore>().WriteAsync([new RecoveryEntry(plane.Time.GetUtcNow(), 1, "ch1", replica, 1, "event", "")], default);

    private static Task<IReadOnlyList<RecoveryEntry>> RecoveryLogAsync(ControlPlane plane) =>
        plane.Get<RecoveryLogStore>().ReadAsync(null, null, 100, default);

    private Task<ControlPlane> StartAsync(params (string Name, string Value)[] settings) =>
        ControlPlane.StartAsync(storage.NewAccount(), settings);
}
