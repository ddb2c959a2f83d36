using Baton.Core.Cluster;
using Baton.Core.Recovery;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>Sessions that take more than they may, or get no response.</summary>
public sealed class BudgetTests
{
    [Theory, Tier(Tier.Nightly)]
    [InlineData("MaxDurationMs", "duration_exceeded")]
    [InlineData("MaxStallMs", "progress_stalled")]
    public Task A_time_limit_ends_a_transfer_whose_request_is_still_in_flight(string setting, string violation) =>
        SessionScene.RunAsync([$"Recovery:{setting}=2000"], async scene =>
        {
            await scene.LagAsync(30);
            foreach (var (kind, step) in new[] { (SessionKind.Catchup, "catch-up"), (SessionKind.Rebuild, "rebuild") })
            {
                var held = scene.Hold(step);

                Assert.Equal([$"budget_escalated {violation}", "pins_released"], (await scene.RunSessionAsync(kind)).TakeLast(2));

                Assert.Equal(1, held.Count);
                await scene.AssertSettledAsync(ReplicaProgress.NeedsRebuild);
            }
        });

    [Fact]
    public Task A_time_limit_before_the_transfer_ends_the_session_and_asks_for_no_rebuild() =>
        SessionScene.RunAsync(["Recovery:MaxDurationMs=2000"], async scene =>
        {
            scene.Hold("handshake");

            Assert.Equal("handshake_failed no answer within the budget", (await scene.RunSessionAsync(SessionKind.Catchup))[^1]);

            await scene.AssertSettledAsync(ReplicaProgress.Disconnected);
        });

    // A finished transfer breaks no bound, so each response is the one from before the last record.
    [Theory, Tier(Tier.Nightly)]
    [InlineData("MaxEntries=20", "entries_exceeded")]
    [ExtraData("MaxBytes=200", "bytes_exceeded")]
    public Task A_limit_on_what_is_transferred_counts_what_the_replica_reports(string setting, string violation) =>
        SessionScene.RunAsync([$"Recovery:{setting}"], async scene =>
        {
            await scene.LagAsync(30);
            scene.Rewrite<ReplicaCatchUpResponse>("catch-up", r => r with { FlushedLsn = r.FlushedLsn - 1, Done = false });
            scene.Rewrite<ReplicaRebuildResponse>("rebuild", r => r with { TransferredLsn = r.TransferredLsn - 1, Done = false });
            foreach (var kind in (SessionKind[])[SessionKind.Catchup, SessionKind.Rebuild])
            {
                Assert.Equal([$"budget_escalated {violation}", "pins_released"], (await scene.RunSessionAsync(kind)).TakeLast(2));
                await scene.AssertSettledAsync(ReplicaProgress.NeedsRebuild);
            }
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("handshake", "handshake_failed")]
    [ExtraData("position", "completion_rejected")]
    public Task A_step_without_a_response_is_given_up_after_sixty_attempts_and_asks_for_no_rebuild(string step, string ending) =>
        SessionScene.RunAsync(async scene =>
        {
            await scene.LagAsync(30);
            var lost = scene.Intercept(step, (http, _) =>
            {
                http.Abort();
                return Task.CompletedTask;
            });

            var session = await scene.OrderAsync(SessionKind.Catchup);
            await scene.Cluster.UntilAsync("the replica is released", () => scene.Steps.Contains("release"), TimeSpan.FromMinutes(6));

            Assert.Contains($"{ending} no response", await scene.EndOfAsync(session));
            Assert.Equal(60, lost.Count);
            await scene.AssertSettledAsync(ReplicaProgress.Disconnected);
        });

    [Fact]
    public Task The_pin_of_a_slow_transfer_is_renewed_after_a_third_of_its_time() =>
        SessionScene.RunAsync(["Recovery:PinMs=10000"], async scene =>
        {
            await scene.LagAsync(30);
            var disk = scene.HangDiskInCatchUp();
            var session = await scene.OrderAsync(SessionKind.Catchup);
            await scene.Cluster.UntilAsync("the transfer has begun", () => scene.Steps.Contains("catch-up"));

            var expiries = new HashSet<DateTimeOffset>();
            for (var second = 0; second < 15; second++)
            {
                expiries.Add(Assert.Single((await scene.Channel.ManifestAsync()).Pins).ExpiresAt);
                await scene.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            }

            Assert.InRange(expiries.Count, 4, 5);
            disk.SetResult();
            await scene.EndOfAsync(session);
            await scene.AssertSettledAsync();
        });

    [Fact]
    public Task A_replica_that_pins_more_of_the_log_than_it_may_needs_a_rebuild() => SessionScene.RunAsync(
        ["Recovery:PinMs=10000", "Recovery:MaxRetainedBytes=1", .. SessionScene.SmallSegments],
        async scene =>
        {
            // Only sealed segments count.
            await scene.LagAsync(1);
            for (var snapshot = 0; snapshot < 3; snapshot++)
            {
                await scene.WriteSnapshotAsync();
            }

            var disk = scene.HangDiskInCatchUp();

            var events = await scene.RunSessionAsync(SessionKind.Catchup);

            Assert.StartsWith("escalated needs_rebuild: retention_released, ", events[^2], StringComparison.Ordinal);
            Assert.False(await scene.Channel.HoldsAsync(scene.Node, scene.Last));
            disk.SetResult();
            await scene.AssertSettledAsync(ReplicaProgress.NeedsRebuild);
        });
}
