using Azure.Storage.Sas;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Functions.Failover;
using Baton.Functions.Pairs;
using Baton.Functions.Tests.Pairs;

namespace Baton.Functions.Tests.Promotion;

/// <summary>Cluster b is the primary of a.</summary>
public sealed class PrimaryWitnessTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task Without_the_witness_operators_need_the_override()
    {
        await using var scene = await WitnessScene.PrimaryAsync(storage.NewAccount());
        await scene.LoseWitnessAsync();
        var switchover = await scene.UpdateAsync(new(scene.FromA));

        var off = new UpdateReplicateConfigurationRequest(scene.FromB with { MaxLagMs = null });
        var refused = await scene.UpdateAsync(off);

        Assert.Equal((503, 503, 0), (switchover.Status, refused.Status, (await scene.StandingAsync()).MaxLagMs));
        Assert.Contains("--ignore-witness", refused.Problem.Detail, StringComparison.Ordinal);
        Assert.Contains("container does not exist", (await scene.StatusAsync()).Problem, StringComparison.Ordinal);
        Assert.Equal(200, (await scene.Plane.UpdateAckedAsync(off with { IgnoreWitness = true })).Status);
        Assert.Null((await scene.StandingAsync()).MaxLagMs);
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

    [Fact, Tier(Tier.Gate)]
    [RealTime("Azurite: the model checks no signature")]
    public async Task A_signature_that_cannot_write_is_rejected_and_none_is_shown()
    {
        var azurite = new AzuriteFixture();
        await azurite.InitializeAsync();
        await using var scene = await WitnessScene.PrimaryAsync(azurite.NewAccount());

        var readOnly = await scene.UpdateAsync(new(scene.FromB with { Witness = scene.Signed(BlobSasPermissions.Read) }));
        var view = await scene.Plane.CallAsync<ReplicateConfigurationRead>((f, r) => f.RunAsync(r, default));
        var sentBack = await scene.UpdateAsync(new(view.Read<ReplicateConfigurationView>().Configuration));

        Assert.Contains("could not be written: access was denied", readOnly.Problem.Detail, StringComparison.Ordinal);
        Assert.Equal(UpdateOutcome.Unchanged, sentBack.Read<UpdateReplicateConfigurationResponse>().Outcome);
        Every.Item([readOnly.Body, view.Body, sentBack.Body], text => Assert.DoesNotContain("sig=", text, StringComparison.Ordinal));
    }
}
