using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>Sessions on logs that have snapshots, and have lost their beginning.</summary>
public sealed class TrimmedLogTests
{
    private static readonly string[] Trimming = [.. SessionScene.SmallSegments, "Wal:RetainMs=0", "Wal:SnapshotsKept=1"];

    private static readonly (string Name, Func<SessionScene, Task> Prepare)[] Logs =
    [
        ("empty", _ => Task.CompletedTask),
        ("one-batch", scene => scene.ReplicateAsync(50)),
        ("covered-batch", scene => scene.WriteSnapshotAsync()),
        ("only-snapshot", TrimAllAsync),
        ("trimmed", TrimAsync),
    ];

    [Fact, Tier(Tier.Nightly)]
    public Task Each_kind_of_session_ends_in_sync_on_any_log_also_while_it_gets_records_and_snapshots() =>
        SessionScene.RunAsync(Trimming, async first =>
        {
            foreach (var (name, prepare) in Logs)
            {
                var scene = await SessionScene.CreateAsync(first.Cluster, name);
                await prepare(scene);
                await RunEachAsync(
                    scene, [SessionKind.Bootstrap, SessionKind.Catchup, SessionKind.Reassign, SessionKind.Rebuild, SessionKind.Rebuild]);
                await scene.AssertSettledAsync();

                // Without retention, the leader would trim what the replica lacks before the session can pin it.
                var (logs, begin) = (scene.Leader.Service<WalStore>(), (await scene.Channel.ManifestAsync()).FirstLsn);
                await logs.PinAsync(name, "test", begin, TimeSpan.FromHours(1), default);
                foreach (var step in (string[])["handshake", ReplicaStep.History, "rebuild"])
                {
                    scene.Intercept(step, async (http, next) =>
                    {
                        await scene.WriteSnapshotAsync();
                        await scene.WriteAsync(1);
                        await next(http);
                    });
                }

                await RunEachAsync(scene, [SessionKind.Catchup, SessionKind.Rebuild]);
                await scene.Channel.UntilFollowedAsync(scene.Last);
                await scene.AssertSettledAsync();
            }
        });

    [Fact]
    public Task A_replica_that_agrees_up_to_the_last_trimmed_record_is_rebuilt_only_if_the_leader_does_not_know_that_record() =>
        SessionScene.RunAsync(Trimming, async scene =>
        {
            await TrimAsync(scene);
            var manifest = await scene.Channel.ManifestAsync();
            var trimmed = manifest.FirstLsn - 1;
            await scene.DivergeAsync(foreign: 5, written: 0, common: trimmed);
            Assert.Contains($"truncation_recorded truncated_to={trimmed}", await scene.RunSessionAsync(SessionKind.Reassign));
            await scene.AssertSettledAsync();

            // Without a catch-up and a release, it stays at the last trimmed record.
            await scene.DivergeAsync(foreign: 5, written: 0, common: trimmed);
            scene.Reject("catch-up");
            var release = scene.Reject("release");
            await scene.RunSessionAsync(SessionKind.Reassign);
            Assert.Contains($"catchup_started target={scene.Last} start={trimmed}", await scene.RunSessionAsync(SessionKind.Catchup));
            Assert.DoesNotContain("truncate", scene.Steps);

            // An earlier version has trimmed the log.
            var history = scene.Rewrite<ChannelHistoryResponse>(ReplicaStep.History, response => response with { Record = null });
            Assert.Contains(
                $"escalated needs_rebuild: gap_beyond_retention: need LSN 1, retained from {manifest.FirstLsn}",
                await scene.RunSessionAsync(SessionKind.Catchup));
            await scene.AssertSettledAsync(ReplicaProgress.NeedsRebuild, isReleased: false);
            history.Remove();
            release.Remove();

            await scene.Cluster.SweepUntilInSyncAsync();
            Assert.Equal(
                [
                    "session_created kind=rebuild", "rebuild_connected", "rebuild_source_selected kind=snapshot_tail",
                    $"history_pinned from={manifest.SnapshotLsn + 1} target={scene.Last}", "rebuild_completed in_sync", "pins_released",
                ],
                await scene.EventsAsync(await scene.Channel.LastSessionAsync(scene.Node)));
            Assert.Equal((manifest.SnapshotLsn + 1, scene.Last), await scene.BoundsAsync());
            await scene.AssertSettledAsync();
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Without_a_usable_snapshot_a_replica_is_rebuilt_from_all_that_is_retained() =>
        SessionScene.RunAsync(Trimming, async scene =>
        {
            await TrimAsync(scene);
            scene.Rewrite<ChannelHistoryResponse>(ReplicaStep.History, response => response with { SnapshotVerified = false });

            Assert.Contains("rebuild_source_selected kind=full_base", await scene.RunSessionAsync(SessionKind.Rebuild));

            Assert.Equal(((await scene.Channel.ManifestAsync()).FirstLsn, scene.Last), await scene.BoundsAsync());
            await scene.AssertSettledAsync();
        });

    private static async Task RunEachAsync(SessionScene scene, SessionKind[] kinds)
    {
        foreach (var kind in kinds)
        {
            var events = await scene.RunSessionAsync(kind);
            Assert.True(await scene.StateAsync() == ReplicaProgress.InSync, $"{scene.Channel.Name}:\n{string.Join('\n', events)}");
        }
    }

    // The log begins behind LSN 1, and has records before and behind its snapshot.
    private static async Task TrimAsync(SessionScene scene)
    {
        for (var snapshot = 0; snapshot < 3; snapshot++)
        {
            await scene.WriteSnapshotAsync();
        }

        await UntilAsync(scene, manifest => manifest.FirstLsn > 1);
        await scene.ReplicateAsync(10);
    }

    // The next leader seals the segment, takes the snapshot that the first could not write, and trims.
    private static async Task TrimAllAsync(SessionScene scene)
    {
        var (storage, first) = (scene.Cluster.A.Storage, scene.Leader);
        storage.Faults = (caller, call) =>
            caller.Host == first.Host && call.RequestUri!.AbsolutePath.Contains("/snapshots/", StringComparison.Ordinal)
                ? StorageFault.Throttled
                : StorageFault.None;
        await scene.ReplicateAsync(SessionScene.SnapshotEvery);
        await scene.SwapRolesAsync();
        await UntilAsync(scene, manifest => manifest.FirstLsn > scene.Last);
        storage.Heal();
        await scene.Cluster.SweepUntilInSyncAsync();
    }

    private static Task UntilAsync(SessionScene scene, Func<WalManifest, bool> holds) => scene.Cluster.EventuallyAsync(
        $"the log of {scene.Channel.Name} is prepared", async () => holds(await scene.Channel.ManifestAsync()));
}
