using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Functions.ForcedPromotion;
using Baton.Functions.Tests.Doubles;

namespace Baton.Functions.Tests.ForcedPromotion;

public sealed class PromotionModeTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData(true, PromotionMode.Lossless)]
    [InlineData(false, PromotionMode.Cut)]
    public async Task A_mode_that_cannot_be_applied_is_rejected(bool force, PromotionMode mode)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var response = await UpdateAsync(plane, new(Clusters.BAlone, force) { PromoteAs = mode });

        Assert.Equal(400, response.Status);
        Assert.Matches("'promoteAs'.* cut .*keepAll.*'forceUpdate'", response.Problem.Detail);
    }

    private static Task<Answer> UpdateAsync(ControlPlane plane, UpdateReplicateConfigurationRequest request) =>
        plane.CallAsync<ReplicateConfigurationUpdate>((f, r) => f.RunAsync(r, plane.Engine, default), request);
}
