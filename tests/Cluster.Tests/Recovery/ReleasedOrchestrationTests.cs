using Baton.Cluster.Tests.Nodes;
using Baton.Core.Recovery;
using Baton.Functions.Compat;
using Baton.Functions.Operations;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>Earlier versions ran an orchestration for each session. One that is running at an upgrade finishes.</summary>
public sealed class ReleasedOrchestrationTests
{
    [Fact]
    public Task The_event_of_another_sessions_end_changes_nothing_at_any_step() => SessionScene.RunAsync(async scene =>
    {
        var engine = scene.Cluster.A.Engine;
        await scene.WriteAsync(63);
        foreach (var step in (string[])["connect", "handshake", "position", "truncate", "catch-up"])
        {
            var common = scene.Last;
            await scene.DivergeAsync(foreign: 17, written: 37);
            var held = scene.Hold(step);
            var (session, instance) = await StartAsync(scene);
            await held.Reached;
            var runs = engine.Runs(nameof(CarryOutRecovery));

            await engine.RaiseEventAsync(instance, RecoverySessionOrchestration.Changed, "ended");
            await scene.Cluster.UntilAsync($"the session is read during {step}", () => engine.Runs(nameof(CarryOutRecovery)) > runs);
            held.Release();

            Assert.Equal(
                [
                    "session_created kind=bootstrap", "connected", "handshake outcome=catchup",
                    $"history_pinned from={common + 1} target={scene.Last}", $"catchup_started target={scene.Last} start={common}",
                    $"truncation_recorded truncated_to={common}", "completed in_sync", "pins_released",
                ],
                await scene.EndOfAsync(session));
            await scene.AssertSettledAsync();
        }
    });

    [Fact]
    public Task The_operation_of_its_pair_leaves_the_session_to_it() => SessionScene.RunAsync(async scene =>
    {
        var region = scene.Cluster.A;
        await scene.LagAsync(30);
        var held = scene.Hold("catch-up");
        var (session, _) = await StartAsync(scene);
        await held.Reached;

        await region.SweepAsync();
        await region.Engine.EndOfAsync(await scene.PairInstanceAsync());
        held.Release();

        Assert.Equal(["completed in_sync", "pins_released"], (await scene.EndOfAsync(session)).TakeLast(2));
        await scene.AssertSettledAsync();
    });

    private static async Task<(long Session, string Instance)> StartAsync(SessionScene scene)
    {
        var session = await scene.StoreSessionAsync(SessionKind.Bootstrap);
        var (region, id) = (scene.Cluster.A, RecoverySessionInput.IdOf(scene.Key));
        var input = new RecoverySessionInput(id, scene.Key);
        var head = await region.ControlPlane.Service<OperationStarter>().RequestAsync(
            region.Engine, id, RecoverySessionOrchestration.Name, input, OperationStarter.Always, default);
        return (session, head.InstanceId);
    }
}
