using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Cluster.Operations;
using Baton.Core.Failover;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Functions;
using Baton.Functions.Cluster;
using Baton.Functions.Promotion;
using Baton.Functions.Runtime;
using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using static Baton.Cluster.Tests.Promotion.Witness.WitnessedPair;

namespace Baton.Cluster.Tests.Promotion.Witness;

/// <summary>What the secondary, <c>b</c>, does with the witness.</summary>
public sealed class SecondaryWitnessTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task It_promotes_itself_and_then_takes_the_former_primary_as_its_secondary() => ProtectedAsync(async pair =>
    {
        var (b, configuration) = (pair.B, await pair.B.ConfigurationAsync());
        await ReportAsync(b);
        Assert.Empty(PromotionsOf(b));

        pair.A.KillForNow();
        await UntilPrimaryAsync(b);

        var (record, stored) = (await pair.RecordAsync(), await b.StoredAsync());
        Assert.Equal((2, "b", "a"), (record.Epoch, record.Primary, record.FormerPrimary));
        Assert.True(ReplicateEquality.Same(PlannedSwitchover.Turned(configuration, "b"), stored.Meta.Configuration));
        Assert.Equal((WitnessPhase.Alone, null, null), (stored.Role!.Witness!.Phase, stored.Role.MaxLagMs, stored.Role.Promotion!.Mode));
        var started = Assert.Single(await b.TimelineRowsAsync(), entry => entry.Kind == TimelineKinds.PromotionStarted);
        Assert.Equal("witness", started.By);
        Assert.StartsWith("no node of cluster a has responded", started.Reason, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_promotion_that_a_switchover_has_overtaken_unlists_the_other_cluster_before_it_stands_alone() =>
        ProtectedAsync(async pair =>
        {
            var (b, listings) = (pair.B, 0);
            b.Engine.BeforeActivity = async activity =>
            {
                if (activity == nameof(CompletePromotion) && listings++ == 0)
                {
                    // Only the promotion is to unlist it, and no later report.
                    _ = new UrgentQueue(b);
                    var row = await b.StoredAsync();
                    var store = b.ControlPlane.Service<ReplicateConfigurationStore>();
                    var turned = PairEvent.Of(PlannedSwitchover.Turned(row.Meta.Configuration!, "b"), "b");
                    await store.PutInForceAsync(row, row, turned, default);
                    await store.ApplyAsync(await b.StoredAsync(), new PairEvent.PhaseEntered(WitnessPhase.Joining), default);
                    await pair.WriteAsync((await pair.RecordAsync()).Listed("a", row.Meta.Version + 2));
                }
            };

            pair.A.KillForNow();
            await b.UntilStoredAsync("is promoted", stored => stored.Role?.Promotion is not null);

            Assert.Equal((WitnessPhase.Alone, 0), (await PhaseAsync(b), (await pair.RecordAsync()).InSync.Count));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task It_stays_the_secondary_and_says_why_once_for_each_reason() => ProtectedAsync(async pair =>
    {
        // Each reason begins before the last one ends.
        var (b, listed) = (pair.B, await pair.RecordAsync());
        pair.A.KillForNow();
        await pair.WriteAsync(listed with { InSync = [] });
        await AssertRefusesAsync("does not list b");

        await pair.WriteAsync(listed with { PausedUntil = pair.Cluster.Clock.Now.AddHours(1) });
        await AssertRefusesAsync("paused on a");

        Assert.Equal(200, (await b.Client.ControlAsync<PauseView>(HttpMethod.Put, "api/pause", new PauseRequest(7_200_000))).Status);
        await pair.WriteAsync(listed);
        await AssertRefusesAsync("paused on b");

        // As while it copies a restored topic.
        Tap[] withoutCut =
        [
            Tap.Rewrite<PeerReport>(b.Nodes[0], "GET /mirror/peer", (_, report) => report with { IsLossless = false }),
            Tap.Rewrite<MirrorStatus>(b.Nodes[0], "GET /mirror/status", (_, status) => status with { Cut = new(PromotionMode.KeepAll) }),
        ];
        Assert.Equal(200, (await b.Client.ControlAsync<PauseView>(HttpMethod.Delete, "api/pause")).Status);
        await AssertRefusesAsync("no synchronous cut");

        b.ControlPlane.Settings.Add("ForceUpdate:Enabled=false");
        await b.ControlPlane.RestartAsync();
        Array.ForEach(withoutCut, tap => tap.Remove());
        await AssertRefusesAsync("ForceUpdate:Enabled");

        async Task AssertRefusesAsync(string reason)
        {
            await b.Client.UntilTimelineSaysAsync(reason);
            await ReportAsync(b);
            Assert.Equal((ClusterRole.Secondary, "a"), (await b.RoleAsync(), (await pair.RecordAsync()).Primary));
            Assert.Single(
                await b.TimelineRowsAsync(), e => e.Kind == TimelineKinds.Witness && e.Summary.Contains(reason, StringComparison.Ordinal));
            Assert.Contains(reason, (await StatusAsync(b)).Problem, StringComparison.Ordinal);
        }
    });

    [Fact]
    public Task The_veto_hook_stops_it_only_by_saying_no() => ProtectedAsync(HookSettings("VetoUrl"), async pair =>
    {
        var (b, vetoes) = (pair.B, true);
        pair.Hook(b, () => vetoes ? Results.Text("""{"allow": false, "reason": "We are on it."}""") : Results.StatusCode(502));

        pair.A.KillForNow();
        await b.Client.UntilTimelineSaysAsync("rejected it: We are on it.");
        Assert.Empty(PromotionsOf(b));
        var asked = pair.HookEvents.Count;
        vetoes = false;

        await UntilPrimaryAsync(b);
        Assert.Equal(asked + 1, pair.HookEvents.Count);
        Every.Item(pair.HookEvents, hook => Assert.Equal("promotion.automatic", hook.GetProperty("type").GetString()));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promotion_that_loses_the_witness_to_the_primary_changes_nothing() => ProtectedAsync(async pair =>
    {
        var (b, record) = (pair.B, await pair.RecordAsync());
        b.Engine.BeforeActivity = activity =>
            activity == nameof(PromoteChannels) ? pair.WriteAsync(record.Unlisted(record.Version + 1)) : Task.CompletedTask;
        var appends = Tap.Watch(b.Nodes[0], "POST /control");

        pair.A.KillForNow();
        await pair.Cluster.UntilAsync("a promotion has begun", () => PromotionsOf(b).Count > 0);

        Assert.Equal(OperationStatus.Failed, (await b.EndOfAsync(PromotionsOf(b)[0][..^2])).Status);
        Assert.Equal((ClusterRole.Secondary, 0), (await b.RoleAsync(), appends.Count));
        Assert.Empty(await b.LocksAsync());
    });

    [Fact]
    public Task A_claim_whose_response_was_lost_is_completed_by_the_timer() => ProtectedAsync(async pair =>
    {
        var b = pair.B;
        await pair.WriteAsync((await pair.RecordAsync()).ClaimedBy("b", "a", 1)!);

        await b.ControlPlane.Service<Backstop>().RunAsync(new TimerInfo(), b.Engine, default);

        await b.UntilSucceededAsync(Assert.Single(PromotionsOf(b))[..^2]);
        Assert.NotEqual(ClusterRole.Secondary, await b.RoleAsync());
        Assert.True(await pair.RecordAsync() is { Primary: "b", Epoch: 2 });
    });

    [Fact]
    public Task It_says_why_its_part_of_the_failback_is_rejected() => ProtectedAsync(async pair =>
    {
        var b = pair.B;
        await b.Client.CreateChannelAsync("unlisted", 1);
        Assert.False((await StatusAsync(b)).IsFailbackStuck);

        pair.A.KillForNow();
        await b.UntilStoredAsync("is promoted", stored => stored.Meta.ForceUpdated);

        var status = await StatusAsync(b);
        Assert.True(status.IsFailbackStuck);
        Every.Item(["unlisted", "baton attach a --cluster b"], text => Assert.Contains(text, status.Problem, StringComparison.Ordinal));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Killed_at_any_call_it_ends_as_the_primary_of_the_pair_in_the_next_epoch() => ProtectedAsync(pair =>
        CrashPoint.SweepAsync(step: 17, async call =>
        {
            var before = await pair.RecordAsync();
            var lost = pair.Cluster.Regions.Single(region => region.Id == before.Primary);
            var survivor = pair.Cluster.PeerOf(lost);
            var records = (await survivor.BroadcastRecordsAsync()).Count;
            bool crashed;
            using (var crash = new CrashPoint(survivor, call))
            {
                lost.KillForNow();
                crashed = await crash.RunUntilAsync("is the primary", stored => IsPrimary(stored, survivor));
                Assert.True((await survivor.BroadcastRecordsAsync()).Count == records || (await pair.RecordAsync()).Primary == survivor.Id);
            }

            await CrashPoint.StartNextAttemptsAsync(survivor);
            await UntilPrimaryAsync(survivor);

            var after = await pair.RecordAsync();
            Assert.Equal((survivor.Id, before.Epoch + 1), (after.Primary, after.Epoch));
            await lost.StartAsync();
            await UntilInPhaseAsync(survivor, WitnessPhase.Protected);
            await lost.UntilIdleAsync();
            return crashed;
        }));

    private static List<string> PromotionsOf(Region region) =>
        [.. region.Engine.InstanceIds.Where(id => id.StartsWith("promote-", StringComparison.Ordinal))];

    private static bool IsPrimary(StoredConfiguration stored, Region region) =>
        ReplicateRoles.RoleOf(stored.Meta.Configuration, region.Id) == ClusterRole.Primary;

    private static Task UntilPrimaryAsync(Region region) => region.UntilStoredAsync("is the primary", stored => IsPrimary(stored, region));
}
