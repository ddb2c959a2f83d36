using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Functions.ReplicateConfiguration;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Tests.ForcedPromotion;
using Baton.Testing;

namespace Baton.Functions.Tests.Witness;

/// <summary>Cluster b was the primary. Its secondary a has been promoted, and is lost too.</summary>
public sealed class ReplacedPrimaryTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly UpdateReplicateConfigurationRequest Detach = new(Clusters.BAlone);
    private static readonly UpdateReplicateConfigurationRequest Promotion = Detach with { ForceUpdate = true };
    private static readonly UpdateReplicateConfigurationRequest Override = Promotion with { IgnoreWitness = true };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_override_takes_the_witness_back_and_begins_an_epoch(bool isForced)
    {
        await using var scene = await ReplacedAsync();

        Assert.Equal(200, (await scene.UpdateAsync(Override with { ForceUpdate = isForced })).Status);

        await AssertTakenBackAsync(scene);
        Assert.True(await scene.RecordAsync() is { Primary: "b", FormerPrimary: null, Epoch: 3 });
        Assert.True(!isForced || (await scene.Plane.TasksAsync()).Tasks.All(t => t.State == CdcTaskState.Ended));
    }

    [Fact]
    public async Task Every_other_change_that_keeps_it_a_primary_is_refused_and_names_the_override()
    {
        await using var scene = await ReplacedAsync();
        var version = (await scene.Plane.MetaAsync()).Version;
        UpdateReplicateConfigurationRequest[] updates =
        [
            Promotion,
            Detach,
            new(scene.FromB with { MaxLagMs = null }) { IgnoreWitness = true },
            new(scene.FromB with { Witness = null }) { IgnoreWitness = true },
        ];

        foreach (var update in updates)
        {
            var refused = await scene.UpdateAsync(update);

            Assert.Equal(409, refused.Status);
            Assert.Contains("baton promote --ignore-witness", refused.Problem.Detail, StringComparison.Ordinal);
        }

        Assert.Equal(version, (await scene.Plane.MetaAsync()).Version);
        Assert.Contains("baton promote --ignore-witness", (await scene.StatusAsync()).Problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_override_also_promotes_a_primary_that_has_not_read_the_witness_or_cannot(bool isGone)
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        Assert.Equal(400, (await scene.UpdateAsync(Override)).Status);
        await (isGone ? scene.LoseWitnessAsync() : ClaimAsync(scene));

        Assert.Equal(200, (await scene.UpdateAsync(Override)).Status);

        await AssertTakenBackAsync(scene);
    }

    [Fact]
    public async Task Killed_at_any_call_of_the_override_it_never_goes_on_in_its_old_epoch()
    {
        const int MaxCalls = 400;
        foreach (var call in Sampled.Every(13, Enumerable.Range(0, MaxCalls)))
        {
            await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
            await ClaimAsync(scene);
            var process = DyingProcess.Of(scene.Plane);
            process.DieAfter(call);
            var update = UpdateAndSettleAsync(scene);
            await update.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            var died = process.StartAgain();

            scene.Loss = "a is silent";
            await scene.ReportAsync();
            Assert.True(await scene.StandingAsync() is { Witness.HasLost: true } or { PrimarySince: > 0 }, $"call {call}");

            scene.Plane.Time.Advance(TimeSpan.FromMinutes(1));
            await scene.Plane.SweepAsync();
            await UpdateAndSettleAsync(scene);
            await AssertTakenBackAsync(scene);
            if (!died)
            {
                return;
            }
        }

        Assert.Fail($"The override has more than {MaxCalls} calls.");

        static async Task UpdateAndSettleAsync(WitnessScene scene)
        {
            await scene.UpdateAsync(Override, waitMs: 0);
            await scene.SettleAsync();
        }
    }

    [Theory]
    [InlineData(true, "a")]
    [InlineData(false, null)]
    public async Task Without_a_witness_a_superseded_primary_begins_an_epoch_whether_promoted_or_detached(bool isForced, string? replaced)
    {
        await using var scene = await WitnessScene.PairAsync(storage.NewAccount());
        var superseded = new Supersession("a", 1, DateTimeOffset.UtcNow, RefusesWrites: true);
        await scene.Plane.Configurations.SupersedeAsync(await scene.Plane.Configurations.ReadAsync(default), superseded, default);

        Assert.Equal(200, (await scene.UpdateAsync(Detach with { ForceUpdate = isForced })).Status);

        var stored = await scene.Plane.Configurations.ReadAsync(default);
        Assert.Equal((stored.Meta.Version, replaced, null), (stored.Mirror!.PrimarySince, stored.Mirror.PromotedFrom, stored.Superseded));
    }

    [Fact]
    public async Task A_promoted_cluster_is_superseded_by_its_former_primary_and_can_be_promoted_once_more()
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
        Assert.Equal(200, (await scene.UpdateAsync(Override)).Status);
        var first = await scene.StandingAsync();

        await ReportAsync(new(first.PrimarySince - 1, "a", 9));
        await ReportAsync(new(first.PrimarySince, "c", 9));
        Assert.Null((await scene.Plane.Configurations.ReadAsync(default)).Superseded);
        await ReportAsync(new(first.PrimarySince, "a", 9));

        Assert.Equal(409, (await scene.UpdateAsync(Detach)).Status);
        Assert.Equal(200, (await scene.UpdateAsync(Promotion)).Status);
        await AssertTakenBackAsync(scene);
        var second = await scene.StandingAsync();
        Assert.Equal((first.PrimarySince + 1, first.FormerPrimary), (second.PrimarySince, second.FormerPrimary));
        Assert.Equal(("token-of-a", null), (second.FormerPrimary!.Token, second.Redacted().FormerPrimary!.Token));

        async Task ReportAsync(SupersessionReport report) =>
            Assert.Equal(200, (await scene.Plane.CallAsync<SupersessionReceive>((f, r) => f.RunAsync(r, default), report)).Status);
    }

    [Fact]
    public async Task A_load_balancer_is_told_that_it_accepts_writes_only_once_it_does_again()
    {
        await using var scene = await ReplacedAsync();
        Assert.Equal(503, await ProbeAsync());

        await scene.UpdateAsync(Override);
        Assert.Equal(200, await ProbeAsync());

        var superseded = new Supersession("a", 1, DateTimeOffset.UtcNow, RefusesWrites: true);
        await scene.Plane.Configurations.SupersedeAsync(await scene.Plane.Configurations.ReadAsync(default), superseded, default);
        Assert.Equal(503, await ProbeAsync());

        async Task<int> ProbeAsync() =>
            (await scene.Plane.CallAsync<Functions.Health.HealthRead>((f, r) => f.RunPrimaryAsync(r, default))).Status;
    }

    [Theory]
    [InlineData(true, "baton attach b --cluster a")]
    [InlineData(false, "baton attach a --cluster b")]
    public async Task Either_cluster_says_why_its_part_of_the_failback_is_rejected(bool isFormerPrimary, string command)
    {
        await using var scene = await (isFormerPrimary ? ReplacedAsync() : WitnessScene.SecondaryAsync(storage.NewAccount()));
        var created = await scene.Plane.CallAsync<Functions.Channels.ChannelCreate>(
            (f, r) => f.RunAsync(r, default), new CreateChannelRequest(), ("name", "unlisted"));
        Assert.True(created.Status < 300, created.Body);
        Assert.False((await scene.StatusAsync()).IsFailbackStuck);

        scene.Loss = "a is silent";
        await scene.ReportAsync();
        if (isFormerPrimary)
        {
            var superseded = new Supersession("a", 1, DateTimeOffset.UtcNow, RefusesWrites: true);
            await scene.Plane.Configurations.SupersedeAsync(await scene.Plane.Configurations.ReadAsync(default), superseded, default);
        }

        var status = await scene.StatusAsync();
        Assert.True(status.IsFailbackStuck);
        Assert.All(["unlisted", command], text => Assert.Contains(text, status.Problem, StringComparison.Ordinal));
    }

    private static async Task ClaimAsync(WitnessScene scene) => await scene.WriteAsync((await scene.RecordAsync()).ClaimedBy("a", "b", 3)!);

    private static async Task AssertTakenBackAsync(WitnessScene scene)
    {
        var stored = await scene.Plane.Configurations.ReadAsync(default);
        Assert.True(stored is { ReplacedBy: null, Mirror: { PromotedFrom: "a", Witness: null, MaxLagMs: null, Peers: [] } });

        var before = new MirrorState(Guid.Empty, "b", ["b", "a"], TopicFilter.All);
        Assert.Equal(MirrorState.MaxClusters, MirrorState.Leading(before, stored.Mirror, "b", Guid.Empty)!.Epoch);
    }

    private async Task<WitnessScene> ReplacedAsync()
    {
        var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        await ClaimAsync(scene);
        scene.Loss = "a is silent";
        await scene.ReportAsync();
        Assert.Equal(WitnessPhase.Replaced, await scene.PhaseAsync());
        return scene;
    }
}
