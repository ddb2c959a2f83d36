using Baton.Core.Http.Messages;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Promotion;

/// <summary>Cluster b is the secondary of a.</summary>
public sealed class SecondaryWitnessTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly UpdateReplicateConfigurationRequest Promotion = new(Clusters.BAlone, ForceUpdate: true);

    [Theory]
    [InlineData(false, 409)]
    [InlineData(true, 503)]
    public async Task An_operator_needs_the_override_if_the_witness_does_not_list_it_or_is_gone(bool isGone, int status)
    {
        await using var scene = await WitnessScene.SecondaryAsync(storage.NewAccount());
        await (isGone ? scene.LoseWitnessAsync() : scene.WriteAsync(scene.OfA));

        Assert.Equal(status, (await scene.UpdateAsync(Promotion with { DryRun = true })).Status);
        Assert.Equal(status, (await scene.UpdateAsync(Promotion)).Status);
    }
}
