using Baton.Core.Http.Messages;
using Baton.Core.Promotion;
using Baton.Functions.Promotion;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Promotion;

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
