using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Tests.Doubles;
using Baton.Testing;

namespace Baton.Functions.Tests.Recovery;

/// <summary>
/// Sessions that an operator orders for a copy that is in sync: they end, whatever the log is, and the cluster's state does not say what
/// is no longer so.
/// </summary>
public sealed class OrderedSessionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    /// <summary>What a log may be: first record retained, last one committed, last one that a snapshot covers.</summary>
    public static TheoryData<string, long, long, long> Logs => new()
    {
        { "empty", 1, 0, 0 },
        { "of one batch", 1, 100, 0 },
        { "of one batch that a snapshot covers", 1, 100, 100 },
        { "that is a snapshot and nothing else", 101, 100, 100 },
        { "that begins behind its snapshot", 51, 100, 50 },
    };

    [Theory]
    [MemberData(nameof(Logs))]
    public async Task Each_kind_of_session_ends_in_sync_on_a_log(string what, long first, long committed, long snapshot)
    {
        await using var plane = await InSyncAsync(first, committed, snapshot);
        foreach (var kind in new[] { "bootstrap", "catchup", "reassign", "rebuild", "rebuild" })
        {
            await plane.OrderAsync(kind);
            await plane.RecoveriesAreOverAsync();

            Assert.True((await plane.SenderAsync())!.IsInSync, $"{kind} of a log {what}: {await LastSessionAsync(plane)}");
        }

        await plane.AssertSoundAsync();
    }

    [Theory]
    [MemberData(nameof(Logs))]
    public async Task So_it_does_while_records_are_written_and_snapshots_made(string what, long first, long committed, long snapshot)
    {
        await using var plane = await InSyncAsync(first, committed, snapshot);
        foreach (var node in plane.Nodes)
        {
            node.Intercept = call =>
            {
                if (call.Verb is "handshake" or "history" or "rebuild")
                {
                    // Two clients write; a snapshot is made of the first one's record.
                    var log = plane.Log();
                    (log.HeadLsn, log.CommittedLsn, log.SnapshotLsn, log.SnapshotVerified) =
                        (log.HeadLsn + 2, log.CommittedLsn + 2, log.CommittedLsn + 1, true);
                }

                return Task.FromResult<ApiError?>(null);
            };
        }

        foreach (var kind in new[] { "catchup", "rebuild" })
        {
            await plane.OrderAsync(kind);
            await plane.RecoveriesAreOverAsync();

            Assert.True((await plane.SenderAsync())!.IsInSync, $"{kind} of a log {what}: {await LastSessionAsync(plane)}");
        }
    }

    [Theory]
    [InlineData(true, "handshake outcome=catchup")]
    [InlineData(false, "escalated needs_rebuild: gap_beyond_retention: need LSN 1, retained from 50")]
    public async Task RC24_A_replica_that_ends_where_the_retained_log_begins_needs_no_rebuild_where_the_leader_knows_its_last_record(
        bool knows, string becomes)
    {
        await using var plane = await storage.StartRecoveriesAsync();
        (plane.Log().FirstLsn, plane.Log().KnowsLastGone) = (50, knows);
        plane.Replica().Holding(49);
        await plane.BeatRecoveriesAsync();

        await plane.RecoverAsync();

        Assert.Contains(becomes, await plane.EventTextsAsync());
        await plane.AssertSoundAsync();
    }

    [Fact]
    public async Task Records_behind_the_last_one_that_is_gone_are_cut_where_that_one_is_the_logs()
    {
        await using var plane = await storage.StartRecoveriesAsync();
        plane.Log().FirstLsn = 50;
        plane.Replica().Holding(49, foreignTo: 60);
        await plane.BeatRecoveriesAsync();

        await plane.RecoverAsync();

        Assert.Contains("truncation_recorded truncated_to=49", await plane.EventTextsAsync());
        Assert.True((await plane.SenderAsync())!.IsInSync);
        await plane.AssertSoundAsync();
    }

    [Fact]
    public async Task A_copy_is_out_of_sync_in_the_clusters_state_before_it_is_dropped()
    {
        await using var plane = await InSyncAsync(1, 100, 0);
        ReplicaProgress? whenDropped = null;
        plane.Node("n2").Intercept = async call =>
        {
            whenDropped ??= call.Verb == "rebuild" ? await plane.ReadinessAsync() : null;
            return null;
        };

        await plane.OrderAsync("rebuild");
        await plane.RecoveriesAreOverAsync();
        Assert.Equal(ReplicaProgress.CatchingUp, whenDropped);

        await plane.BeatRecoveriesAsync();
        await plane.RecoverAsync();
        Assert.Equal(ReplicaProgress.InSync, await plane.ReadinessAsync());
    }

    /// <summary>The state says that all is well, and so do the nodes: only the recoveries tell.</summary>
    [Theory]
    [InlineData("connect")]
    [InlineData("rebuild")]
    public async Task After_an_ordered_session_that_failed_the_sweep_makes_another(string step)
    {
        await using var plane = await InSyncAsync(1, 100, 0);
        plane.Node("n2").Intercept = call => Task.FromResult(call.Verb == step ? new ApiError(ApiErrorCode.Conflict, "never") : null);
        await plane.OrderAsync("rebuild");
        await plane.RecoveriesAreOverAsync();
        Assert.False((await plane.SenderAsync())!.IsInSync);
        plane.Node("n2").Intercept = _ => Task.FromResult<ApiError?>(null);

        plane.Time.Advance(RecoveryScene.Rest);
        for (var sweep = 0; sweep < 2; sweep++)
        {
            await plane.BeatRecoveriesAsync();
            await plane.RecoverAsync();
        }

        Assert.True((await plane.SenderAsync())!.IsInSync);
        Assert.Equal(ReplicaProgress.InSync, await plane.ReadinessAsync());
        await plane.AssertSoundAsync();
    }

    [Fact]
    public async Task A_session_that_nobody_runs_is_run_although_every_replica_counts_as_in_sync()
    {
        await using var plane = await InSyncAsync(1, 100, 0);
        await plane.Get<Functions.Recovery.RecoveryStore>().ChangeAsync(
            "ch1",
            1,
            r => r.Apply(new AssignmentIntent("ch1", 1, [new AssignedReplica("n2", r.State.Channels[0].Senders[0].Endpoint)],
                new Dictionary<string, SessionKind>(StringComparer.Ordinal) { ["n2"] = SessionKind.Catchup })),
            default);
        Assert.True((await plane.SenderAsync())!.HasActiveSession);

        plane.Time.Advance(RecoveryScene.Rest);
        await plane.BeatRecoveriesAsync();
        await plane.RecoverAsync();

        Assert.True((await plane.SenderAsync())!.IsInSync);
    }

    private async Task<ControlPlane> InSyncAsync(long first, long committed, long snapshot)
    {
        var plane = await storage.StartRecoveriesAsync();
        var log = plane.Log();
        (log.FirstLsn, log.HeadLsn, log.CommittedLsn, log.SnapshotLsn, log.SnapshotVerified) =
            (first, committed, committed, snapshot, snapshot > 0);
        plane.Replica().Holding(committed);
        for (var sweep = 0; sweep < 2; sweep++)
        {
            await plane.BeatRecoveriesAsync();
            await plane.RecoverAsync();
        }

        Assert.Equal(ReplicaProgress.InSync, await plane.ReadinessAsync());
        return plane;
    }

    private static async Task<string> LastSessionAsync(ControlPlane plane) =>
        string.Join('\n', await plane.EventTextsAsync((await plane.EventsAsync()).Max(e => e.SessionId)));
}
