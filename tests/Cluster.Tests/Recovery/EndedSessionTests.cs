using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Recovery;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>Sessions that are ended from outside while one of their steps is in flight.</summary>
public sealed class EndedSessionTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_new_term_or_process_ends_the_session_and_another_follows() => SessionScene.RunAsync(async scene =>
    {
        await AssertEndsAsync("epoch_advanced_to_3", async () =>
        {
            await scene.SwapRolesAsync();
            await scene.SwapRolesAsync();
        });
        await AssertEndsAsync("endpoint_changed", () =>
        {
            scene.Node.KillForNow();
            return scene.Channel.Region.StartNodeAsync(scene.Node);
        });

        async Task AssertEndsAsync(string reason, Func<Task> change)
        {
            var (session, held) = await HoldCatchUpAsync(scene);

            await change();
            await scene.Cluster.A.SweepAsync();
            await UntilUnpinnedAsync(scene, session);
            held.Release();
            await scene.Cluster.SweepUntilInSyncAsync();
            await scene.Channel.UntilInSyncAsync();

            Assert.Equal([$"session_invalidated {reason}", "pins_released"], (await scene.EventsAsync(session)).TakeLast(2));
            Assert.True(await scene.Channel.LastSessionAsync(scene.Node) > session);
            await scene.AssertSettledAsync();
        }
    });

    [Fact]
    public Task A_node_that_is_no_replica_any_more_loses_its_session_and_is_forgotten() => SessionScene.RunAsync(async scene =>
    {
        var (session, _) = await HoldCatchUpAsync(scene);
        var former = scene.Node;

        await scene.SwapRolesAsync();
        await scene.Cluster.SweepUntilInSyncAsync();

        var events = await scene.Channel.EventsAsync(former);
        Assert.Equal(
            [new(session, "session_invalidated", "sender_stopped"), new RecoveryEvent(session, "pins_released", "")],
            events.Where(e => e.SessionId == session).TakeLast(2));
        Assert.Contains(events, e => e.Event == "sender_removed");
        Assert.Equal([scene.Node.Host], (await scene.Channel.RecoveriesAsync()).Select(r => r.ReplicaId));
        await scene.Channel.UntilInSyncAsync();
        await scene.AssertHasLogAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cancelled_session_ends_while_its_step_hangs_and_a_sweep_creates_another() => SessionScene.RunAsync(async scene =>
    {
        var (session, held) = await HoldCatchUpAsync(scene);

        await CancelAsync(scene);

        Assert.Equal(["session_invalidated cancelled", "pins_released"], (await scene.EndOfAsync(session)).TakeLast(2));
        await scene.AssertSettledAsync(ReplicaProgress.Disconnected);
        held.Release();
        await scene.Cluster.SweepUntilInSyncAsync();
        Assert.Equal("session_created kind=catchup", (await scene.EventsAsync(await scene.Channel.LastSessionAsync(scene.Node)))[0]);
        await scene.AssertSettledAsync();
    });

    [Fact]
    public Task A_session_that_is_cancelled_just_before_its_completion_is_stored_has_one_end_and_is_not_in_sync() =>
        SessionScene.RunAsync(async scene =>
        {
            await scene.LagAsync(30);
            scene.Intercept("position", async (http, next) =>
            {
                await CancelAsync(scene);
                await next(http);
            });

            var events = await scene.RunSessionAsync(SessionKind.Catchup);

            Assert.Equal(["session_invalidated cancelled", "pins_released"], events.TakeLast(2));
            await scene.AssertSettledAsync(ReplicaProgress.Disconnected);
        });

    [Fact]
    public Task An_order_of_another_kind_replaces_the_session_that_runs() => SessionScene.RunAsync(async scene =>
    {
        var (session, held) = await HoldCatchUpAsync(scene);
        var order = new
        {
            channel = scene.Channel.Name,
            epoch = (await scene.Cluster.A.StateAsync()).Channels[scene.Channel.Name].Term,
            replicas = new[] { new { replicaId = scene.Node.Host } },
            recoveryTargets = new Dictionary<string, SessionKind>(StringComparer.Ordinal) { [scene.Node.Host] = SessionKind.Rebuild },
        };

        var response = await scene.Channel.Region.ControlAsync<AssignmentResult>(HttpMethod.Post, "api/recovery/assignments", order);
        await UntilUnpinnedAsync(scene, session);
        held.Release();

        Assert.Equal([scene.Node.Host], response.Value.SessionsSuperseded);
        Assert.Equal("rebuild_completed in_sync", (await scene.EndOfAsync(await scene.Channel.LastSessionAsync(scene.Node)))[^2]);
        Assert.Equal(ReplicaProgress.InSync, await scene.StateAsync());
        Assert.Empty((await scene.Channel.ManifestAsync()).Pins);
        await scene.AssertHasLogAsync();
    });

    private static async Task<(long Session, HeldStep Held)> HoldCatchUpAsync(SessionScene scene)
    {
        await scene.LagAsync(30);
        var held = scene.Hold("catch-up");
        var session = await scene.OrderAsync(SessionKind.Bootstrap);
        await held.Reached;
        return (session, held);
    }

    private static Task UntilUnpinnedAsync(SessionScene scene, long session) => scene.Cluster.EventuallyAsync(
        $"session {session} has released its pin", async () => (await scene.EventsAsync(session)).Contains("pins_released"));

    private static async Task CancelAsync(SessionScene scene)
    {
        var path = $"api/recovery/channels/{scene.Channel.Name}/replicas/{scene.Node}/session";
        var response = await scene.Channel.Region.ControlAsync<object>(HttpMethod.Delete, path);
        Assert.Equal((200, """{"ended":true}"""), (response.Status, response.Text));
    }
}
