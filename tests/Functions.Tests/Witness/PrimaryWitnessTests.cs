using Azure.Storage.Sas;
using Baton.Core.Api;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Functions.Cdc;
using Baton.Functions.Pause;
using Baton.Functions.ReplicateConfiguration;
using Baton.Functions.Tests.ForcedPromotion;
using Baton.Functions.Tests.Hooks;
using Baton.Functions.Tests.Looks;
using Baton.Testing;

namespace Baton.Functions.Tests.Witness;

/// <summary>Cluster b is the primary of a.</summary>
public sealed class PrimaryWitnessTests(ModelAccounts storage, AzuriteFixture azurite)
    : IClassFixture<ModelAccounts>, IClassFixture<AzuriteFixture>
{
    [Fact]
    public async Task A_lost_secondary_is_removed_and_is_listed_again_when_it_is_back()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var scene = await WitnessScene.PrimaryAsync(
            storage.NewAccount(), ("Hooks:Url", hook.Url), ("Hooks:Secret", HookReceiver.Secret));
        Assert.True((await scene.StatusAsync()).IsProtected);

        scene.Loss = "a is silent";
        await scene.ReportAsync();
        await scene.RoutineAsync();

        Assert.Empty((await scene.RecordAsync()).InSync);
        Assert.Null((await scene.StandingAsync()).MaxLagMs);
        Assert.Contains("acknowledges writes without a", (await scene.StatusAsync()).Problem, StringComparison.Ordinal);

        scene.Loss = null;
        await scene.RoutineAsync();
        await scene.Plane.BackstopAsync();

        Assert.Equal(["a"], (await scene.RecordAsync()).InSync);
        Assert.Equal(0, (await scene.StandingAsync()).MaxLagMs);
        Assert.Equal(["cluster.primary", "pair.protected", "pair.unprotected", "pair.protected"], hook.Received.Select(h => h.Type));
        Assert.Equal(3, (await scene.Plane.TimelineAsync()).Count(e => e.Kind == "witness"));
    }

    [Fact]
    public async Task A_late_report_changes_nothing()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        var version = (await scene.Plane.MetaAsync()).Version;

        await scene.ReportAsync();

        Assert.Equal((version, WitnessPhase.Protected), ((await scene.Plane.MetaAsync()).Version, await scene.PhaseAsync()));
    }

    [Fact]
    public async Task A_listing_in_flight_loses_to_a_removal()
    {
        await using var scene = await WitnessScene.PairAsync(storage.NewAccount());
        await scene.UpdateAsync(new(scene.FromB));
        scene.WhileProving = () =>
        {
            scene.Loss = "a is silent";
            return scene.ReportAsync();
        };

        await scene.RoutineAsync();

        Assert.Equal((WitnessPhase.Alone, 0), (await scene.PhaseAsync(), (await scene.RecordAsync()).InSync.Count));
    }

    [Fact]
    public async Task Killed_at_any_call_it_never_goes_on_alone_while_the_secondary_is_listed()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        var process = DyingProcess.Of(scene.Plane);
        for (var (call, died) = (0, true); died; call++)
        {
            Assert.InRange(call, 0, 100);
            died = false;
            foreach (var (loss, phase) in new[] { ("a is silent", WitnessPhase.Alone), (null, WitnessPhase.Protected) })
            {
                scene.Loss = loss;
                Func<Task> report = loss is null ? scene.RoutineAsync : scene.ReportAsync;
                process.DieAfter(call);
                await report().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
                died |= process.StartAgain();
                Assert.False((await scene.RecordAsync()).InSync.Count > 0 && (await scene.StandingAsync()).MaxLagMs != 0, $"call {call}");

                await report();

                Assert.Equal((call, phase), (call, await scene.PhaseAsync()));
            }
        }
    }

    [Fact]
    public async Task Without_the_witness_it_keeps_waiting_and_operators_need_the_override()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        await scene.LoseWitnessAsync();
        var switchover = await scene.UpdateAsync(new(scene.FromA));
        scene.Loss = "a is silent";

        await scene.ReportAsync();
        var off = new UpdateReplicateConfigurationRequest(scene.FromB with { MaxLagMs = null });
        var refused = await scene.UpdateAsync(off);

        Assert.Equal((503, 503, 0), (switchover.Status, refused.Status, (await scene.StandingAsync()).MaxLagMs));
        Assert.Contains("--ignore-witness", refused.Problem.Detail, StringComparison.Ordinal);
        Assert.Contains("container does not exist", (await scene.StatusAsync()).Problem, StringComparison.Ordinal);
        Assert.Equal(200, (await scene.UpdateAsync(off with { IgnoreWitness = true })).Status);
        Assert.Null((await scene.StandingAsync()).MaxLagMs);
    }

    [Fact]
    public async Task Rpo_off_unlists_the_secondary_before_any_channel_hears_of_it_and_rpo_0_lists_it_again()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        var listed = new List<int>();
        scene.Plane.Engine.BeforeActivity = async activity =>
        {
            if (activity == "DeliverBroadcast")
            {
                await scene.Plane.Get<Functions.Witness.WitnessReconciler>().RunAsync(scene.Plane.Engine, null, default);
                listed.Add((await scene.RecordAsync()).InSync.Count);
            }
        };

        Assert.Equal(200, (await scene.UpdateAsync(new(scene.FromB with { MaxLagMs = null }))).Status);
        await scene.RoutineAsync();

        Assert.Equal([0], listed);
        Assert.Contains("baton rpo 0", (await scene.StatusAsync()).Problem, StringComparison.Ordinal);

        await scene.UpdateAsync(new(scene.FromB));
        await scene.RoutineAsync();
        Assert.True((await scene.StatusAsync()).IsProtected);
    }

    [Fact]
    public async Task A_switchover_names_the_successor_and_with_the_override_removes_the_witness()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        await using var other = await WitnessScene.PrimaryAsync(storage.NewAccount());
        await other.LoseWitnessAsync();

        Assert.Equal(200, (await scene.UpdateAsync(new(scene.FromA))).Status);
        Assert.Equal(200, (await other.UpdateAsync(new(other.FromA) { IgnoreWitness = true })).Status);

        Assert.Equal(("a", ClusterRole.Secondary), ((await scene.RecordAsync()).Successor, await scene.RoleAsync()));
        Assert.Equal((null, ClusterRole.Secondary), (await other.PhaseAsync(), await other.RoleAsync()));
    }

    [Fact]
    public async Task The_witness_is_removed_only_once_the_secondary_cannot_rely_on_rpo_0()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        var removal = new UpdateReplicateConfigurationRequest(scene.FromB with { Witness = null });
        scene.Loss = "a is silent";
        await scene.ReportAsync();

        Assert.Equal(409, (await scene.UpdateAsync(removal)).Status);

        scene.Loss = null;
        await scene.RoutineAsync();
        Assert.Equal(200, (await scene.UpdateAsync(removal)).Status);
        Assert.Equal((null, 0), (await scene.PhaseAsync(), (await scene.RecordAsync()).InSync.Count));
    }

    [Fact]
    public async Task It_does_not_go_on_alone_while_the_witness_is_being_removed()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        var phases = new List<WitnessPhase?>();
        scene.Plane.Engine.BeforeActivity = async activity =>
        {
            if (activity == "DeliverBroadcast")
            {
                scene.Loss = "a is silent";
                await scene.Plane.Get<Functions.Witness.WitnessReconciler>().RunAsync(scene.Plane.Engine, "n1", default);
                phases.Add(await scene.PhaseAsync());
            }
        };

        Assert.Equal(200, (await scene.UpdateAsync(new(scene.FromB with { Witness = null }))).Status);

        Assert.Equal([WitnessPhase.Unlisted], phases);
    }

    [Theory]
    [InlineData(true, WitnessPhase.Replaced, ClusterRole.Secondary)]
    [InlineData(false, WitnessPhase.Diverged, ClusterRole.Primary)]
    public async Task A_former_primary_follows_only_if_its_secondary_was_listed(bool wasListed, WitnessPhase phase, ClusterRole role)
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        var record = await scene.RecordAsync();
        await scene.WriteAsync(wasListed ? record.ClaimedBy("a", "b", 3)! : record.TakenBy("a", 3));
        scene.Loss = "a is silent";

        await scene.ReportAsync();

        Assert.Equal((phase, 0), (await scene.PhaseAsync(), (await scene.StandingAsync()).MaxLagMs));
        Assert.Equal(409, (await scene.UpdateAsync(new(scene.FromB with { MaxLagMs = null }))).Status);

        var tasks = scene.Plane.Get<CdcTaskStore>();
        foreach (var row in await tasks.ListAsync(default))
        {
            await tasks.ReplaceAsync(row, row.Task with { State = CdcTaskState.Superseded }, default);
        }

        var superseded = new Supersession("a", 1, DateTimeOffset.UtcNow, RefusesWrites: true);
        await scene.Plane.Configurations.SupersedeAsync(await scene.Plane.Configurations.ReadAsync(default), superseded, default);
        await scene.RoutineAsync();
        Assert.Equal(role, await scene.RoleAsync());
    }

    [Fact]
    public async Task A_pause_is_copied_to_the_witness_and_lifted_there()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());

        var paused = await scene.Plane.CallAsync<PauseStart>((f, r) => f.RunAsync(r, default), new PauseRequest(600_000));

        Assert.Equal(paused.Read<PauseView>().Until, (await scene.RecordAsync()).PausedUntil);
        Assert.Contains("paused on b", (await scene.StatusAsync()).Problem, StringComparison.Ordinal);
        await scene.Plane.CallAsync<PauseLift>((f, r) => f.RunAsync(r, default));
        Assert.True((await scene.StatusAsync()).IsProtected);
    }

    [Fact]
    public async Task A_blob_of_something_else_is_not_overwritten()
    {
        await using var scene = await WitnessScene.PairAsync(storage.NewAccount());
        await scene.WriteAsync(scene.OfA with { Pair = "https://x and https://y" });
        var ofAnotherPair = await scene.UpdateAsync(new(scene.FromB));
        await scene.Blob.UploadAsync(BinaryData.FromString("notes"), overwrite: true);
        var noWitness = await scene.UpdateAsync(new(scene.FromB));

        Assert.Equal((409, 409, null), (ofAnotherPair.Status, noWitness.Status, await scene.PhaseAsync()));
        Assert.Equal("notes", (await scene.Blob.DownloadContentAsync()).Value.Content.ToString());
    }

    [Fact]
    public async Task A_signature_that_cannot_write_is_rejected_and_none_is_shown()
    {
        // The model checks no signature.
        await using var scene = await WitnessScene.PrimaryAsync(azurite.NewAccount());

        var readOnly = await scene.UpdateAsync(new(scene.FromB with { Witness = scene.Signed(BlobSasPermissions.Read) }));
        var view = await scene.Plane.CallAsync<ReplicateConfigurationRead>((f, r) => f.RunAsync(r, default));
        var sentBack = await scene.UpdateAsync(new(view.Read<ReplicateConfigurationView>().Configuration));

        Assert.Contains("could not be written: access was denied", readOnly.Problem.Detail, StringComparison.Ordinal);
        Assert.Equal(UpdateOutcome.Unchanged, sentBack.Read<UpdateReplicateConfigurationResponse>().Outcome);
        Assert.All(
            scene.Plane.Engine.Shown.Concat([readOnly.Body, view.Body, sentBack.Body]),
            text => Assert.DoesNotContain("sig=", text, StringComparison.Ordinal));
    }
}
