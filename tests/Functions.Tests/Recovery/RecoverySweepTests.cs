using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Recovery;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Recovery;

/// <summary>Which replicas get a session, and how its end reaches the cluster state.</summary>
public sealed class RecoverySweepTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly TimeSpan LongerThanHeartbeatTimeout = TimeSpan.FromSeconds(700);

    [Fact]
    public async Task Only_replicas_that_live_follow_and_are_not_in_sync_get_a_session()
    {
        await using var plane = await storage.StartRecoveriesAsync(["ch1"], replicas: 7);
        await ChangeNodeAsync(plane, "n3", n => n with { Failed = true });
        await ChangeNodeAsync(plane, "n4", n => n with { Draining = true });
        await ChangeNodeAsync(plane, "n5", n => n with { RemovedAt = plane.Time.GetUtcNow() });
        await TestMachine.AdvanceAsync(LongerThanHeartbeatTimeout);
        await plane.ReportFarBehindAsync(silent: "n7");
        await plane.Get<HeartbeatStore>().WriteAsync("n6", [], default);

        await plane.SweepRecoveriesAsync();

        Assert.Equal(["n2", "n8"], (await plane.CreatedSessionsAsync()).Select(e => e.Replica));
        Assert.Null(await plane.SenderAsync("n5"));
        Assert.Equal(
            [$"{new RecoveryPair("n1", "n2").OperationId}-1", $"{new RecoveryPair("n1", "n8").OperationId}-1"],
            plane.Engine.InstanceIds.Where(id => id.StartsWith("recovery-", StringComparison.Ordinal)).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_session_gets_the_budget_of_the_settings()
    {
        await using var plane = await storage.StartRecoveriesAsync(
            ("Recovery:MaxDurationMs", "30000"),
            ("Recovery:MaxEntries", "20"),
            ("Recovery:MaxBytes", "200"),
            ("Recovery:MaxStallMs", "1000"));

        await plane.SweepRecoveriesAsync();

        Assert.Equal(new RecoveryBudget(30_000, 20, 200, 1_000), (await plane.SenderAsync())!.Session!.Budget);
    }

    [Fact]
    public async Task No_session_is_created_before_the_leader_has_reported_the_channel_open()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.RaiseTermAsync();

        await plane.SweepRecoveriesAsync();
        Assert.Null(await plane.SenderAsync());

        await plane.ReportFarBehindAsync();
        await plane.SweepRecoveriesAsync();
        Assert.True(await plane.SenderAsync() is { HasActiveSession: true, Epoch: 2 });
    }

    [Fact]
    public async Task While_every_replica_is_in_sync_a_sweep_reads_three_times_and_does_nothing_else()
    {
        await using var plane = await storage.StartInSyncAsync();
        plane.Storage.Clear();

        await plane.SweepRecoveriesAsync();

        Assert.Equal(["GET ClusterState", "GET Nodes", "GET Recovery"], plane.Storage.Calls);
        Assert.Empty(plane.Network.Requests);
    }

    [Fact]
    public async Task The_end_of_a_session_reaches_the_cluster_state_with_the_next_sweep()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.SweepRecoveriesAsync();
        await plane.CompleteSessionsAsync();
        await plane.ReportLsnsAsync();
        Assert.NotEqual(ReplicaProgress.InSync, await plane.ReadinessAsync());

        await plane.SweepRecoveriesAsync();

        Assert.Equal(ReplicaProgress.InSync, await plane.ReadinessAsync());
        Assert.Single(await plane.CreatedSessionsAsync());
    }

    [Fact]
    public async Task A_channel_that_lacks_a_replica_gets_it_once_the_free_node_sends_heartbeats_again()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.ChangeChannelsAsync(c => c with { Replicas = [] });
        await TestMachine.AdvanceAsync(LongerThanHeartbeatTimeout);
        await plane.ReportLsnsAsync(silent: "n2");

        Assert.Equal(SweepSchedule.Interval, await plane.SweepRecoveriesAsync());
        Assert.Empty(plane.Engine.InstanceIds);

        await plane.ReportLsnsAsync();
        await plane.SweepRecoveriesAsync();

        Assert.Equal("n2", Assert.Single((await plane.StateAsync()).Channels["ch1"].Replicas).NodeId);
    }

    [Fact]
    public async Task A_channel_that_wants_more_replicas_than_there_are_nodes_keeps_no_sweep_going()
    {
        await using var plane = await storage.StartInSyncAsync();
        await plane.ChangeChannelsAsync(c => c with { ReplicationFactor = 3 });

        Assert.Null(await plane.SweepRecoveriesAsync());
    }

    [Fact]
    public async Task Sweeps_during_a_session_write_nothing()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.SweepRecoveriesAsync();
        await plane.RunSliceAsync();
        var (before, events) = (await plane.SenderAsync(), await plane.EventsAsync());
        plane.Storage.Clear();

        await plane.SweepRecoveriesAsync();
        await Task.WhenAll(plane.SweepRecoveriesAsync(), plane.SweepRecoveriesAsync());

        Assert.True(before!.HasActiveSession);
        Assert.DoesNotContain(plane.Storage.Calls, c => !c.StartsWith("GET", StringComparison.Ordinal));
        Assert.Equal(before, await plane.SenderAsync());
        Assert.Equal(events, await plane.EventsAsync());
    }

    [Fact]
    public async Task No_more_sessions_are_active_than_the_setting_allows_and_every_replica_gets_one()
    {
        string[] channels = ["ch1", "ch2", "ch3", "ch4", "ch5"];
        await using var plane = await storage.StartRecoveriesAsync(channels, replicas: 1, ("Recovery:SessionsAtOnce", "2"));
        for (var round = 1; round <= 3; round++)
        {
            await plane.SweepRecoveriesAsync();
            await plane.SweepRecoveriesAsync();

            Assert.Equal(channels.Take(2 * round), (await plane.CreatedSessionsAsync()).Select(e => e.Channel));
            await plane.CompleteSessionsAsync();
            var lsns = channels.Select((name, i) => (Name: name, Lsn: i < 2 * round ? 1_000_000 : 0));
            await plane.Get<HeartbeatStore>().WriteAsync(
                "n2", [.. lsns.Select(c => new HeartbeatChannel(c.Name, 1, Assignments.Replica, c.Lsn, c.Lsn))], default);
        }
    }

    [Fact]
    public async Task A_replica_that_falls_too_far_behind_is_not_ready_any_more_and_gets_another_session()
    {
        await using var plane = await storage.StartInSyncAsync(("Recovery:ReadyLag", "10"));

        await plane.ReportLsnsAsync(leaders: 110, replicas: 100);
        await plane.SweepRecoveriesAsync();
        Assert.Equal(ReplicaProgress.InSync, await plane.RepairedReadinessAsync());
        Assert.Single(await plane.CreatedSessionsAsync());

        await plane.ReportLsnsAsync(leaders: 111, replicas: 100);
        Assert.Equal(ReplicaProgress.CatchingUp, await plane.RepairedReadinessAsync());
        await plane.SweepRecoveriesAsync();
        Assert.Equal(["kind=bootstrap", "kind=catchup"], await KindsAsync(plane));

        await plane.CompleteSessionsAsync();
        await plane.ReportLsnsAsync(leaders: 111, replicas: 111);
        Assert.Equal(ReplicaProgress.InSync, await plane.RepairedReadinessAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lagging_replica_gets_another_session_at_a_new_term_and_in_a_new_process(bool isNewTerm)
    {
        await using var plane = await storage.StartInSyncAsync();

        await (isNewTerm ? plane.RaiseTermAsync() : plane.JoinAsync("n2", NodeNetwork.EndpointOf("n2"), "another-process"));
        await plane.ReportFarBehindAsync();

        Assert.NotEqual(ReplicaProgress.InSync, await plane.RepairedReadinessAsync());
        await plane.SweepRecoveriesAsync();
        Assert.Equal(["kind=bootstrap", "kind=reassign"], await KindsAsync(plane));
        await plane.CompleteSessionsAsync();
        await plane.ReportLsnsAsync();
        Assert.Equal(ReplicaProgress.InSync, await plane.RepairedReadinessAsync());
    }

    [Fact]
    public async Task A_failed_session_is_repeated_after_a_backoff_and_one_of_another_kind_follows_at_once()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.SweepRecoveriesAsync();
        for (var failures = 0; failures < 2; failures++)
        {
            await plane.ChangeSenderAsync(RecoveryScene.Replica, s => s.Invalidate(s.Session!.Id, RecoveryEvents.HandshakeFailed));
            await plane.SweepRecoveriesAsync();
        }

        Assert.Equal(["kind=bootstrap", "kind=catchup"], await KindsAsync(plane));

        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(10));
        await plane.SweepRecoveriesAsync();
        await plane.ChangeSenderAsync(RecoveryScene.Replica, s => new SenderStep(s.ReleaseRetention()));
        await plane.SweepRecoveriesAsync();

        Assert.Equal(["kind=bootstrap", "kind=catchup", "kind=catchup", "kind=rebuild"], await KindsAsync(plane));
    }

    [Fact]
    public async Task The_session_of_a_deleted_channel_ends_and_its_row_goes_when_the_run_has_ended()
    {
        await using var plane = await storage.StartRecoveriesAsync(["ch1", "ch2"], replicas: 1);
        await plane.SweepRecoveriesAsync();
        await plane.RunSliceAsync();

        await KeepOnlyAsync(plane, "ch2");
        await plane.SweepRecoveriesAsync();
        await plane.SweepRecoveriesAsync();
        Assert.Contains("ch1", await plane.Get<RecoveryStore>().ListRowsAsync(default));

        // Past the run's backoff.
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(6));
        await plane.RunSliceAsync();
        await plane.SweepRecoveriesAsync();

        Assert.Equal(["ch2"], (await plane.Get<RecoveryStore>().ListRowsAsync(default)).Keys);
        Assert.Contains(await plane.EventsAsync(), e => e is { Channel: "ch1", Event: "session_invalidated", Detail: "sender_stopped" });
    }

    [Fact]
    public async Task The_rows_of_many_deleted_channels_go_in_few_calls()
    {
        await using var plane = await storage.StartRecoveriesAsync([.. Enumerable.Range(1, 100).Select(i => $"ch{i}")], replicas: 1);
        await TestMachine.AdvanceAsync(await plane.SweepRecoveriesAsync() ?? TimeSpan.Zero);
        await KeepOnlyAsync(plane, "ch1");
        await TestMachine.AdvanceAsync(await plane.SweepRecoveriesAsync() ?? TimeSpan.Zero);
        Assert.Equal(100, (await plane.Get<RecoveryStore>().ListRowsAsync(default)).Count);
        plane.Storage.Clear();

        await plane.SweepRecoveriesAsync();

        Assert.InRange(plane.Storage.Calls.Count, 1, 30);
        Assert.Equal(["ch1"], (await plane.Get<RecoveryStore>().ListAsync(default)).Keys);
    }

    [Fact]
    public async Task Thousands_of_replicas_that_follow_qualify_in_five_calls_and_a_new_term_costs_them_no_write()
    {
        await using var plane = await storage.StartRecoveriesAsync([.. Enumerable.Range(1, 1_000).Select(i => $"ch{i}")], replicas: 2);
        await plane.ReportLsnsAsync(leaders: 0, replicas: 0);
        plane.Storage.Clear();

        Assert.Null(await plane.SweepRecoveriesAsync());

        Assert.Equal(["GET ClusterState", "GET Nodes", "GET Recovery", "PUT ClusterState", "PUT Timeline"], plane.Storage.Calls);
        Assert.Equal([("completed", "zero_gap")], (await plane.EventsAsync()).Select(e => (e.Event, e.Detail)).Distinct());

        await plane.RaiseTermAsync();
        await plane.ReportLsnsAsync();
        plane.Storage.Clear();
        Assert.Null(await plane.SweepRecoveriesAsync());
        Assert.Equal(3, plane.Storage.Calls.Count);
        Assert.Equal(2_000, (await plane.StateAsync()).Channels.Values.Sum(c => c.Replicas.Count(r => r.State == ReplicaProgress.InSync)));
        Assert.Empty(plane.Engine.InstanceIds);
    }

    [Fact]
    public async Task A_replica_that_follows_is_not_in_sync_before_its_session_has_completed()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        await plane.SweepRecoveriesAsync();
        await plane.ReportLsnsAsync();

        Assert.Equal(ReplicaProgress.CatchingUp, await plane.RepairedReadinessAsync());
    }

    private static async Task<IEnumerable<string>> KindsAsync(ControlPlane plane) =>
        (await plane.CreatedSessionsAsync()).Select(e => e.Detail);

    private static Task<ClusterState> KeepOnlyAsync(ControlPlane plane, string channel) => plane.States.UpdateAsync(
        s => s with { Version = s.Version + 1, Channels = s.Channels.Where(c => c.Key == channel).ToDictionary(StringComparer.Ordinal) },
        default);

    private static Task<ClusterState> ChangeNodeAsync(ControlPlane plane, string nodeId, Func<NodeState, NodeState> change) =>
        plane.States.UpdateAsync(
            s => s with
            {
                Version = s.Version + 1,
                Nodes = s.Nodes.ToDictionary(n => n.Key, n => n.Key == nodeId ? change(n.Value) : n.Value, StringComparer.Ordinal),
            },
            default);
}
