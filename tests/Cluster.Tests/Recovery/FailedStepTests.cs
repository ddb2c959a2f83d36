using Baton.Cluster.Tests.Harness.Interception;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>Requests of a session that are lost, late or rejected.</summary>
public sealed class FailedStepTests
{
    private static readonly string[] Steps = ["connect", ReplicaStep.History, "handshake", "position", "truncate", "catch-up", "release"];

    [Fact, Tier(Tier.Nightly)]
    public Task A_step_that_is_lost_or_unavailable_is_repeated_within_its_session() => SessionScene.RunAsync(async scene =>
    {
        await scene.WriteAsync(63);
        foreach (var fail in (RequestDelegate[])[AbortAsync, UnavailableAsync])
        {
            await scene.DivergeAsync(foreign: 17, written: 37);
            var taps = Steps.Select(step => scene.Intercept(step, ResponseFaults.First(3, (http, _) => fail(http)))).ToList();

            Assert.Equal(["completed in_sync", "pins_released"], (await scene.RunSessionAsync(SessionKind.Reassign)).TakeLast(2));

            // The release is sent once.
            Every.Item(taps[..^1], tap => Assert.InRange(tap.Count, 4, int.MaxValue));
            await scene.AssertSettledAsync(isReleased: false);
            taps.ForEach(tap => tap.Remove());
        }

        static Task AbortAsync(HttpContext http)
        {
            http.Abort();
            return Task.CompletedTask;
        }

        static Task UnavailableAsync(HttpContext http) => ResponseFaults.RejectAsync(http, ApiErrorCode.Unavailable);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_rejected_step_ends_the_session_and_a_rejected_release_leaves_the_replica_in_sync() => SessionScene.RunAsync(async scene =>
    {
        await scene.WriteAsync(63);
        await scene.DivergeAsync(foreign: 17, written: 37);
        string[] endings =
        [
            "connect_failed", "connect_failed", "handshake_failed", "handshake_failed", "truncation_failed", "catchup_progress_failed",
            "completed",
        ];
        foreach (var (step, ending) in Steps.Zip(endings))
        {
            var tap = scene.Reject(step);

            var events = await scene.RunSessionAsync(SessionKind.Reassign);

            Assert.Equal((step, ending), (step, events.Last(e => e != "pins_released").Split(' ')[0]));
            var isLast = step == "release";
            await scene.AssertSettledAsync(isLast ? ReplicaProgress.InSync : ReplicaProgress.Disconnected, isReleased: !isLast);
            tap.Remove();
        }
    });

    // The cluster state and the heartbeats may say that all is well: only table Recovery tells.
    [Fact]
    public Task After_an_ordered_session_that_failed_a_sweep_creates_another() => SessionScene.RunAsync(async scene =>
    {
        await scene.ReplicateAsync(100);
        foreach (var step in (string[])["connect", "rebuild"])
        {
            var tap = scene.Reject(step);
            await scene.RunSessionAsync(SessionKind.Rebuild);
            Assert.NotEqual(ReplicaProgress.InSync, await scene.StateAsync());
            tap.Remove();

            await scene.Cluster.SweepUntilInSyncAsync();

            await scene.AssertSettledAsync();
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replica_that_has_forgotten_its_session_is_connected_again() =>
        SessionScene.RunAsync(["Follow:SessionIdleMs=1000"], async scene =>
        {
            await scene.WriteAsync(63);
            await scene.DivergeAsync(foreign: 17, written: 37);
            var held = scene.Hold("catch-up");
            var session = await scene.OrderAsync(SessionKind.Reassign);
            await held.Reached;

            await scene.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1.5));
            held.Release();

            await scene.EndOfAsync(session);
            Assert.Equal(2, scene.Steps.Count(step => step == "connect"));
            await scene.AssertSettledAsync();
        });
}
