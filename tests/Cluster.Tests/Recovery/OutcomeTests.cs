using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Storage.Wal.Store;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>What a session does for a replica, by what the replica has and what it reports.</summary>
public sealed class OutcomeTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_replica_that_has_all_from_before_its_session_needs_no_pin_and_no_transfer() => SessionScene.RunAsync(async scene =>
    {
        string[] expected = ["session_created kind=bootstrap", "connected", "handshake outcome=zero_gap", "completed zero_gap"];
        await scene.ReplicateAsync(100);

        Assert.Equal(expected, await scene.RunSessionAsync(SessionKind.Bootstrap));
        Assert.Equal(["connect", "handshake", "release"], scene.Steps);
        await scene.AssertSettledAsync();

        var writes = WriteBeforeHandshake();
        Assert.Equal(expected, await scene.RunSessionAsync(SessionKind.Bootstrap));
        writes.Remove();

        await scene.Channel.UntilFollowedAsync(scene.Last);
        await scene.LagAsync(1);
        WriteBeforeHandshake();
        Assert.Equal(["completed in_sync", "pins_released"], (await scene.RunSessionAsync(SessionKind.Bootstrap)).TakeLast(2));
        await scene.AssertSettledAsync();

        Tap WriteBeforeHandshake() => scene.Intercept("handshake", async (http, next) =>
        {
            await scene.WriteAsync(5);
            await next(http);
        });
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replica_that_lacks_records_fetches_them_under_one_pin() => SessionScene.RunAsync(async scene =>
    {
        await scene.ReplicateAsync(70);
        await scene.LagAsync(30);
        var held = scene.Hold("catch-up");

        var session = await scene.OrderAsync(SessionKind.Bootstrap);
        await held.Reached;
        var pin = Assert.Single((await scene.Channel.ManifestAsync()).Pins);
        held.Release();

        Assert.Equal(($"recovery-{scene.Node}", 71), (pin.Id, pin.FromLsn));
        Assert.Equal(
            [
                "session_created kind=bootstrap", "connected", "handshake outcome=catchup", "history_pinned from=71 target=100",
                "catchup_started target=100 start=70", "completed in_sync", "pins_released",
            ],
            await scene.EndOfAsync(session));
        await scene.AssertSettledAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_diverged_tail_is_found_by_bisection_and_only_what_the_log_has_behind_it_is_fetched() =>
        SessionScene.RunAsync(async scene =>
        {
            await scene.WriteAsync(63);
            await scene.DivergeAsync(foreign: 37, written: 37);

            Assert.Equal(
                ["catchup_started target=100 start=63", "truncation_recorded truncated_to=63", "completed in_sync", "pins_released"],
                (await scene.RunSessionAsync(SessionKind.Reassign)).TakeLast(4));
            Assert.InRange(scene.Steps.Count(step => step == "position"), 2, 9);
            await scene.AssertSettledAsync();

            await scene.DivergeAsync(foreign: 5, written: 0);

            Assert.Contains("truncation_recorded truncated_to=100", await scene.RunSessionAsync(SessionKind.Reassign));
            Assert.DoesNotContain("catch-up", scene.Steps);
            await scene.AssertSettledAsync();
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_pin_that_is_refused_ends_the_session_and_nothing_is_fetched() => SessionScene.RunAsync(async scene =>
    {
        await scene.ReplicateAsync(70);
        await scene.LagAsync(30);

        // As many as a manifest may have.
        for (var i = 0; i < 256; i++)
        {
            await scene.Cluster.A.ControlPlane.Service<WalStore>().PinAsync(scene.Channel.Name, $"p{i}", 1, TimeSpan.FromHours(1), default);
        }

        Assert.StartsWith("pin_failed ", (await scene.RunSessionAsync(SessionKind.Catchup))[^1], StringComparison.Ordinal);
        Assert.DoesNotContain("catch-up", scene.Steps);
        await scene.AssertSettledAsync(ReplicaProgress.Disconnected);
    });

    [Fact]
    public Task A_replica_is_not_in_sync_by_a_damaged_response() => SessionScene.RunAsync(async scene =>
    {
        await scene.ReplicateAsync(70);
        await scene.LagAsync(30);
        var beyond = scene.Rewrite<ReplicaCatchUpResponse>("catch-up", response => response with { FlushedLsn = 101 });
        var events = await scene.RunSessionAsync(SessionKind.Catchup);
        Assert.StartsWith("catchup_progress_failed exceeds frozen target", events[^2], StringComparison.Ordinal);
        await scene.AssertSettledAsync(ReplicaProgress.Disconnected);
        beyond.Remove();

        await scene.LagAsync(10);
        var other = scene.Rewrite<ReplicaPositionResponse>("position", response => response with { Crc = response.Crc ^ 1 });
        Assert.Contains("completion_rejected the record at LSN 110 is not the log's", await scene.RunSessionAsync(SessionKind.Catchup));
        await scene.AssertSettledAsync(ReplicaProgress.Disconnected);
        other.Remove();

        // A truncation that is reported elsewhere is requested again.
        await scene.DivergeAsync(foreign: 20, written: 20);
        var wrong = 2;
        scene.Rewrite<ReplicaHandshakeResponse>("truncate", response => wrong-- > 0 ? response with { FlushedLsn = 115 } : response);
        events = await scene.RunSessionAsync(SessionKind.Reassign);
        Assert.Equal(2, events.Count(e => e == "truncation_failed LSN mismatch: cut to 115"));
        Assert.Equal(ReplicaProgress.InSync, await scene.StateAsync());
        await scene.AssertHasLogAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replica_is_out_of_sync_in_the_cluster_state_before_a_rebuild_drops_its_records() => SessionScene.RunAsync(async scene =>
    {
        await scene.ReplicateAsync(100);
        var held = scene.Hold("rebuild");

        await scene.OrderAsync(SessionKind.Rebuild);
        await held.Reached;

        Assert.Equal(ReplicaProgress.CatchingUp, (await scene.Cluster.A.StateAsync()).Channels[scene.Channel.Name].Replicas.Single().State);
        held.Release();
        await scene.Cluster.SweepUntilInSyncAsync();
        await scene.AssertSettledAsync();
    });
}
