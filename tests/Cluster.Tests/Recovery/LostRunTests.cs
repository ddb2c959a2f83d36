using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Recovery;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>
/// Runs that are lost, late or repeated, and storage that fails: no replica is called in sync that is not, and nothing is left behind.
/// </summary>
public sealed class LostRunTests
{
    [Theory]
    [ExtraData(SessionKind.Reassign, true, 2)]
    [InlineData(SessionKind.Rebuild, false, 3)]
    public Task An_attempt_that_is_lost_at_any_write_leaves_no_pin_and_the_replica_recovers(SessionKind kind, bool takesEffect, int step) =>
        SessionScene.RunAsync(async scene =>
        {
            await scene.WriteAsync(63);
            for (var nth = 1; await LoseAttemptAsync(scene, kind, nth, takesEffect); nth += Sampled.Count(step, all: 1))
            {
                scene.Cluster.Log.Write("test", $"The attempt was lost at write {nth}.");
                if (await scene.StateAsync() == ReplicaProgress.InSync)
                {
                    await scene.AssertHasLogAsync();
                }

                await scene.Cluster.SweepUntilInSyncAsync();
                await scene.AssertSettledAsync(isReleased: false);
            }

            Assert.Contains(await scene.Channel.EventsAsync(scene.Node), e => e is { Event: "session_invalidated", Detail: "run_lost" });
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Activities_that_each_run_twice_log_each_event_once() => SessionScene.RunAsync(async scene =>
    {
        await scene.WriteAsync(63);
        await scene.DivergeAsync(foreign: 17, written: 37);
        scene.Cluster.A.Engine.RunsEachTwice = true;

        Assert.Equal(
            [
                "session_created kind=reassign", "connected", "handshake outcome=catchup", "history_pinned from=64 target=100",
                "catchup_started target=100 start=63", "truncation_recorded truncated_to=63", "completed in_sync", "pins_released",
            ],
            await scene.RunSessionAsync(SessionKind.Reassign));
        Assert.Equal(
            [
                "session_created kind=rebuild", "rebuild_connected", "rebuild_source_selected kind=full_base",
                "history_pinned from=1 target=100", "rebuild_completed in_sync", "pins_released",
            ],
            await scene.RunSessionAsync(SessionKind.Rebuild));
        await scene.AssertSettledAsync();
    });

    [Fact]
    public Task A_second_execution_of_a_slice_takes_the_session_over_and_each_event_is_logged_once() => SessionScene.RunAsync(async scene =>
    {
        await scene.LagAsync(30);
        var held = scene.Hold("catch-up");
        var session = await scene.OrderAsync(SessionKind.Catchup);
        await held.Reached;
        held.HoldNoMore();
        var slice = new RecoverySlice(new RecoveryPairInput(scene.Pair), await scene.PairInstanceAsync());

        await scene.Cluster.A.ControlPlane.Service<RunRecoveries>().RunAsync(slice, default);

        Assert.Equal(ReplicaProgress.InSync, await scene.StateAsync());
        held.Release();
        await scene.EndOfAsync(session);
        await scene.AssertSettledAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Storage_that_fails_every_fourth_call_only_delays_a_recovery() => SessionScene.RunAsync(async scene =>
    {
        var region = scene.Cluster.A;
        await scene.WriteAsync(63);
        foreach (var fault in (StorageFault[])[StorageFault.Throttled, StorageFault.ErrorAfterEffect])
        {
            await scene.DivergeAsync(foreign: 17, written: 37);
            var calls = 0;
            region.Storage.Faults = (caller, call) =>
                caller == region.ControlPlane.Process && IsOf(call, "Recovery", "Timeline", "$batch") && ++calls % 4 == 0
                    ? fault
                    : StorageFault.None;

            await scene.Cluster.SweepUntilInSyncAsync();

            region.Storage.Heal();
            Assert.InRange(calls, 21, int.MaxValue);
            await scene.AssertSettledAsync(isReleased: false);
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replica_is_released_even_if_the_last_write_of_its_session_ends_long_after_the_slice() =>
        SessionScene.RunAsync(async scene =>
        {
            var (region, writes) = (scene.Cluster.A, 0);
            var held = scene.Hold("handshake");
            var session = await scene.OrderAsync(SessionKind.Catchup);
            await held.Reached;
            region.Storage.Faults = (_, call) =>
            {
                if (call.Method == HttpMethod.Put && IsOf(call, "Recovery") && ++writes == 1)
                {
                    region.ControlPlane.Pause(TimeSpan.FromSeconds(12));
                }

                return StorageFault.None;
            };

            held.Release();

            await scene.Cluster.UntilAsync("the replica is released", () => scene.Steps.Contains("release"));
            await scene.EndOfAsync(session);
            Assert.Equal(1, writes);
            await scene.AssertSettledAsync();
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_session_that_nobody_runs_is_run_by_the_next_sweep_although_every_replica_counts_as_in_sync() =>
        SessionScene.RunAsync(async scene =>
        {
            var session = await scene.StoreSessionAsync(SessionKind.Catchup);

            await scene.Cluster.A.SweepAsync();

            Assert.Equal("completed zero_gap", (await scene.EndOfAsync(session))[^1]);
            await scene.AssertSettledAsync();
        });

    /// <summary>Runs a session whose storage calls fail from its nth write on, until its orchestration has ended.</summary>
    /// <returns>False if it has fewer writes.</returns>
    private static async Task<bool> LoseAttemptAsync(SessionScene scene, SessionKind kind, int nth, bool takesEffect)
    {
        var (region, writes) = (scene.Cluster.A, 0);
        await scene.DivergeAsync(foreign: 17, written: 37);
        var ordered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        region.Engine.BeforeActivity = _ => ordered.Task;
        await scene.OrderAsync(kind);
        var instance = await scene.PairInstanceAsync();
        region.Storage.Faults = (caller, call) =>
        {
            if (caller != region.ControlPlane.Process)
            {
                return StorageFault.None;
            }

            if (writes < nth && call.Method != HttpMethod.Get && ++writes == nth && takesEffect)
            {
                return StorageFault.ErrorAfterEffect;
            }

            return writes == nth ? StorageFault.Throttled : StorageFault.None;
        };
        ordered.SetResult();
        await region.Engine.EndOfAsync(instance);
        region.Storage.Heal();
        return writes == nth;
    }

    private static bool IsOf(HttpRequestMessage call, params string[] tables) =>
        call.RequestUri!.AbsolutePath.Split('/', '(').Intersect(tables, StringComparer.Ordinal).Any();
}
