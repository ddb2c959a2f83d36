using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Functions.Pause;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Tests.ForcedPromotion;
using Baton.Functions.Tests.Hooks;
using Baton.Functions.Tests.Looks;
using Baton.Testing;

namespace Baton.Functions.Tests.Witness;

/// <summary>Cluster b is the secondary of a.</summary>
public sealed class SecondaryWitnessTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly UpdateReplicateConfigurationRequest Promotion = new(Clusters.BAlone, ForceUpdate: true);

    [Fact]
    public async Task It_promotes_itself_and_then_takes_the_former_primary_as_its_secondary()
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
        await scene.ReportAsync();
        Assert.Equal(ClusterRole.Secondary, await scene.RoleAsync());

        scene.Loss = "a is silent";
        await scene.ReportAsync();
        Assert.Equal(ClusterRole.Standalone, await scene.RoleAsync());
        await scene.RoutineAsync();

        var (record, standing) = (await scene.RecordAsync(), await scene.StandingAsync());
        Assert.Equal((2, "b", "a"), (record.Epoch, record.Primary, record.FormerPrimary));
        Assert.True(ReplicateEquality.Same(scene.FromB, (await scene.Plane.MetaAsync()).Configuration));
        Assert.Equal((WitnessPhase.Alone, null, null), (standing.Witness!.Phase, standing.MaxLagMs, standing.PromoteAs));
        var started = Assert.Single(await scene.Plane.TimelineAsync(), e => e.Kind == "promotionStarted");
        Assert.Equal(("witness", "a is silent"), (started.By, started.Reason));
    }

    [Fact]
    public async Task A_promotion_that_a_switchover_has_overtaken_unlists_the_other_cluster_before_it_stands_alone()
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
        var listings = 0;
        scene.Plane.Engine.BeforeActivity = async activity =>
        {
            if (activity == "CompletePromotion" && listings++ == 0)
            {
                var row = await scene.Plane.Configurations.ReadAsync(default);
                var primary = (row.Mirror! with { Source = null }).InPhase(WitnessPhase.Protected);
                await scene.Plane.Configurations.RaiseAsync(row.ChangeId, row, row with { Mirror = primary }, default);
                await scene.WriteAsync((await scene.RecordAsync()).Listed("a", row.Meta.Version + 1));
            }
        };
        scene.Loss = "a is silent";

        await scene.ReportAsync();

        Assert.NotEqual(0, listings);
        Assert.Equal((WitnessPhase.Alone, 0), (await scene.PhaseAsync(), (await scene.RecordAsync()).InSync.Count));
    }

    [Theory]
    [InlineData("does not list b")]
    [InlineData("paused on a")]
    [InlineData("paused on b")]
    [InlineData("no synchronous cut")]
    [InlineData("ForceUpdate:Enabled")]
    public async Task It_stays_the_secondary_and_says_why_once(string reason)
    {
        await using var scene = await WitnessScene.SecondaryAsync(
            storage.NewAccount(), ("ForceUpdate:Enabled", $"{reason != "ForceUpdate:Enabled"}"));
        (scene.Loss, scene.IsLossless) = ("a is silent", reason != "no synchronous cut");
        await (reason switch
        {
            "does not list b" => scene.WriteAsync(scene.OfA),
            "paused on a" => scene.WriteAsync(await scene.RecordAsync() with { PausedUntil = DateTimeOffset.UtcNow.AddHours(1) }),
            "paused on b" => scene.Plane.CallAsync<PauseStart>((f, r) => f.RunAsync(r, default), new PauseRequest(3_600_000)),
            _ => Task.CompletedTask,
        });

        await scene.ReportAsync();
        await scene.ReportAsync();

        Assert.Equal((ClusterRole.Secondary, "a"), (await scene.RoleAsync(), (await scene.RecordAsync()).Primary));
        var entry = Assert.Single(await scene.Plane.TimelineAsync(), e => e.Kind == "witness");
        Assert.Contains(reason, entry.Summary, StringComparison.Ordinal);
        Assert.Contains(reason, (await scene.StatusAsync()).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_veto_hook_stops_it_only_by_saying_no()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var scene = await WitnessScene.SecondaryAsync(
            storage.NewAccount(), ("Hooks:VetoUrl", hook.Url), ("Hooks:Secret", HookReceiver.Secret));
        scene.Loss = "a is silent";
        hook.Answer("""{"allow": false, "reason": "We are on it."}""");
        hook.Answer(502);

        await scene.ReportAsync();
        Assert.Equal(ClusterRole.Secondary, await scene.RoleAsync());
        await scene.ReportAsync();

        Assert.Equal(ClusterRole.Standalone, await scene.RoleAsync());
        Assert.Equal(["promotion.automatic", "promotion.automatic"], hook.Received.Select(h => h.Type));
    }

    [Fact]
    public async Task A_promotion_that_loses_the_witness_to_the_primary_changes_nothing()
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
        scene.Loss = "a is silent";
        scene.Plane.Engine.BeforeActivity = _ => scene.WriteAsync(scene.OfA.Unlisted(8));

        await scene.ReportAsync();

        Assert.Equal(ClusterRole.Secondary, await scene.RoleAsync());
        Assert.Empty(scene.Plane.Logs.Appended);
        Assert.Empty(await scene.Plane.LocksAsync());
    }

    [Fact]
    public async Task A_claim_whose_response_was_lost_is_completed_by_the_timer()
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
        await scene.WriteAsync((await scene.RecordAsync()).ClaimedBy("b", "a", 1)!);

        await scene.Plane.BackstopAsync();
        await scene.SettleAsync();

        Assert.Equal((ClusterRole.Standalone, 2), (await scene.RoleAsync(), (await scene.RecordAsync()).Epoch));
    }

    [Fact]
    public async Task Killed_at_any_call_it_ends_as_the_primary_of_the_pair_in_the_next_epoch()
    {
        const int MaxCalls = 400;
        foreach (var call in Sampled.Every(17, Enumerable.Range(0, MaxCalls)))
        {
            await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
            var process = DyingProcess.Of(scene.Plane);
            scene.Loss = "a is silent";
            process.DieAfter(call);
            await scene.ReportAsync()
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            var died = process.StartAgain();
            Assert.True(scene.Plane.Logs.Appended.IsEmpty || (await scene.RecordAsync()).Primary == "b", $"call {call}");

            scene.Plane.Time.Advance(TimeSpan.FromMinutes(1));
            await scene.Plane.SweepAsync();
            await scene.SettleAsync();
            await scene.ReportAsync();
            await scene.RoutineAsync();

            Assert.Equal((call, ClusterRole.Primary, 2), (call, await scene.RoleAsync(), (await scene.RecordAsync()).Epoch));
            if (!died)
            {
                return;
            }
        }

        Assert.Fail($"An automatic promotion has more than {MaxCalls} calls.");
    }

    [Theory]
    [InlineData(false, 409)]
    [InlineData(true, 503)]
    public async Task An_operator_needs_the_override_which_returns_to_the_cut_and_ends_the_witness(bool isGone, int status)
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
        await (isGone ? scene.LoseWitnessAsync() : scene.WriteAsync(scene.OfA));

        Assert.Equal(status, (await scene.UpdateAsync(Promotion with { DryRun = true })).Status);
        Assert.Equal(status, (await scene.UpdateAsync(Promotion)).Status);
        Assert.Equal(200, (await scene.UpdateAsync(Promotion with { IgnoreWitness = true })).Status);

        var standing = await scene.StandingAsync();
        Assert.Equal((PromotionMode.Cut, null), (standing.PromoteAs, standing.Witness));
        Assert.True(isGone || await scene.RecordAsync() is { Primary: "b", FormerPrimary: null });
    }

    [Fact]
    public async Task An_operator_promotes_a_listed_secondary_without_the_override()
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());

        Assert.Equal(200, (await scene.UpdateAsync(Promotion)).Status);

        Assert.True((await scene.RecordAsync()).IsClaimedBy("b", "a"));
    }

    [Fact]
    public async Task The_successor_of_a_switchover_takes_the_witness_and_lists_the_former_primary()
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
        await scene.WriteAsync((await scene.RecordAsync()).HandedOver("b", 8));
        await scene.Plane.PutInForceAsync(scene.FromB);

        await scene.RoutineAsync();

        Assert.True(await scene.StatusAsync() is { IsProtected: true, Record: { Epoch: 2, Primary: "b", InSync: ["a"] } });
    }
}
