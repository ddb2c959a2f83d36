using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Functions.Pairs;
using static Baton.Cluster.Tests.Promotion.Witness.WitnessedPair;

namespace Baton.Cluster.Tests.Promotion.Witness;

/// <summary>A primary whose secondary has been promoted, and an operator who overrides the witness.</summary>
public sealed class ReplacedPrimaryTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task The_override_takes_the_witness_back_from_a_successor_that_is_lost_too_and_begins_an_epoch() => ProtectedAsync(async pair =>
    {
        var a = pair.A;
        a.KillForNow();
        await pair.B.UntilStoredAsync("is promoted", stored => stored.Standing.Mirror!.Source is null);
        pair.B.KillForNow();
        await a.StartAsync();
        await UntilInPhaseAsync(a, WitnessPhase.Replaced);
        Assert.Equal((0, 503), ((await a.StoredAsync()).Standing.Mirror!.MaxLagMs, await ProbeAsync()));

        await a.ApplyAsync(await OverrideAsync(a));

        await AssertTakenBackAsync(a, "b");
        Assert.True(await pair.RecordAsync() is { Primary: "a", FormerPrimary: null, Epoch: 3 });
        var tasks = await a.ControlPlane.Service<CdcTaskStore>().ListAsync(default);
        Assert.Equal(CdcTaskState.Ended, Assert.Single(tasks).Task.State);
        Assert.Equal(200, await ProbeAsync());

        async Task<int> ProbeAsync() => (await a.Client.ControlAsync<object>(HttpMethod.Get, "api/health/primary")).Status;
    });

    [Fact]
    public Task One_that_knows_of_its_loss_only_from_the_witness_cannot_remove_it_and_end_rpo_0() => ProtectedAsync(async pair =>
    {
        var a = pair.A;
        var configuration = await a.ConfigurationAsync();
        pair.B.KillForNow();
        await pair.WriteAsync((await pair.RecordAsync()).ClaimedBy("b", "a", 3)!);
        await UntilInPhaseAsync(a, WitnessPhase.Replaced);

        var response = await a.UpdateAsync(new(configuration with { Witness = null, MaxLagMs = null }));

        Assert.Equal((409, WitnessPhase.Replaced), (response.Status, await PhaseAsync(a)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_override_promotes_a_primary_that_cannot_read_the_witness_but_none_that_still_has_it() => ProtectedAsync(async pair =>
    {
        var request = await OverrideAsync(pair.A);
        Assert.Equal(400, (await pair.A.UpdateAsync(request)).Status);
        await pair.DeleteWitnessAsync();
        pair.B.KillForNow();

        await pair.A.ApplyAsync(request);

        await AssertTakenBackAsync(pair.A, "b");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Killed_at_any_call_of_the_override_a_primary_that_has_not_read_the_witness_never_goes_on_in_its_old_epoch() =>
        CrashPoint.SweepAsync(step: 13, async call =>
        {
            var crashed = false;
            await ProtectedAsync(async pair =>
            {
                var (a, request, since) = (pair.A, await OverrideAsync(pair.A), (await pair.A.StoredAsync()).Standing.Mirror!.PrimarySince);
                pair.B.KillForNow();
                await pair.WriteAsync((await pair.RecordAsync()).ClaimedBy("b", "a", 3)!);
                using (var crash = new CrashPoint(a, call))
                {
                    crashed = await crash.RunUpdateAsync(request);
                }

                await a.UntilStoredAsync("knows of its loss", stored => stored.Standing.Mirror!.Witness?.Phase != WitnessPhase.Protected);
                var standing = (await a.StoredAsync()).Standing.Mirror!;
                Assert.True(standing.Witness is { HasLost: true } || standing.PrimarySince > since);

                await CrashPoint.StartNextAttemptsAsync(a);
                await a.ApplyAsync(request);
                await AssertTakenBackAsync(a, "b");
            });
            return crashed;
        });

    [Fact, Tier(Tier.Nightly)]
    public Task The_override_returns_an_unlisted_secondary_to_its_cut_and_the_former_primary_does_not_follow_it() =>
        ProtectedAsync(async pair =>
        {
            var (a, b) = (pair.A, pair.B);
            pair.Cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b") or ("b", "a"), Delay);
            await UntilInPhaseAsync(a, WitnessPhase.Alone);

            await b.ApplyAsync(await OverrideAsync(b));

            var promoted = (await b.StoredAsync()).Standing.Mirror!;
            Assert.Equal((PromotionMode.Cut, null), (promoted.PromoteAs, promoted.Witness));
            Assert.True(await pair.RecordAsync() is { Primary: "b", FormerPrimary: null });

            await UntilInPhaseAsync(a, WitnessPhase.Diverged);
            await a.UntilStoredAsync("is superseded", stored => stored.Superseded is not null);
            await pair.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            await ReportAsync(a);
            await a.UntilIdleAsync();
            Assert.Equal((ClusterRole.Primary, 0), (await a.RoleAsync(), (await a.StoredAsync()).Standing.Mirror!.MaxLagMs));
            Assert.Equal(409, (await a.UpdateAsync(new(await a.ConfigurationAsync() with { MaxLagMs = null }))).Status);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Without_a_witness_a_superseded_primary_that_is_promoted_begins_an_epoch() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var (a, b) = (pair.Cluster.A, pair.Cluster.B);
        await b.PromoteAsync();
        await a.UntilStoredAsync("is superseded", stored => stored.Superseded is not null);
        b.KillForNow();

        await a.PromoteAsync();

        var stored = await a.StoredAsync();
        Assert.Equal((stored.Meta.Version, "b", null), (stored.Role!.Basis.PrimarySince, stored.Role.Promotion?.From, stored.Superseded));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_promoted_cluster_is_superseded_by_its_former_primary_and_can_be_promoted_once_more() =>
        ProtectedAsync([], async pair =>
        {
            var (b, promotion) = (pair.B, await pair.B.PromotionAsync());
            pair.A.KillForNow();
            await b.ApplyAsync(promotion with { IgnoreWitness = true });
            var first = (await b.StoredAsync()).Standing.Mirror!;

            await SupersedeAsync(new(first.PrimarySince - 1, "a", 9));
            await SupersedeAsync(new(first.PrimarySince, "c", 9));
            Assert.Null((await b.StoredAsync()).Superseded);
            await SupersedeAsync(new(first.PrimarySince, "a", 9));

            Assert.Equal(409, (await b.UpdateAsync(promotion with { ForceUpdate = false })).Status);
            await b.ApplyAsync(promotion);
            await AssertTakenBackAsync(b, "a");
            var second = (await b.StoredAsync()).Standing.Mirror!;
            Assert.Equal((first.PrimarySince + 1, first.FormerPrimary), (second.PrimarySince, second.FormerPrimary));
            Assert.Equal((pair.A.ReplicationSecret, null), (second.FormerPrimary!.Token, second.Redacted().FormerPrimary!.Token));

            async Task SupersedeAsync(SupersessionReport report) =>
                Assert.Equal(200, (await b.Client.AsNodeAsync<SupersessionReport>(HttpMethod.Post, "api/supersession", report)).Status);
        });

    private static async Task<UpdateReplicateConfigurationRequest> OverrideAsync(Region region) =>
        await region.PromotionAsync() with { IgnoreWitness = true };

    private static async Task AssertTakenBackAsync(Region region, string from)
    {
        var stored = await region.StoredAsync();
        Assert.True(stored.Role is PairRole.Promoted { WonWitness: null });
        Assert.Equal(from, stored.Role.Promotion?.From);

        var before = new MirrorState(Guid.Empty, region.Id, [region.Id, from], TopicFilter.All);
        Assert.Equal(MirrorState.MaxClusters, stored.Role.StateToLead(before, region.Id, Guid.Empty)!.Epoch);
    }
}
