using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Functions.ForcedPromotion;
using Baton.Functions.ReplicateConfiguration;
using Baton.Functions.Tests.Doubles;
using Baton.Testing;

namespace Baton.Functions.Tests.ForcedPromotion;

public sealed class PromotionModeTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData(PromotionMode.Cut)]
    [InlineData(PromotionMode.KeepAll)]
    public async Task The_chosen_mode_is_stored_with_the_configuration_until_the_cluster_is_a_secondary_again(PromotionMode mode)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        var attached = Clusters.AToB with { Topics = TopicFilter.All };
        await plane.PutInForceAsync(attached);
        var status = new MirrorStatus(TopicFilter.All, 1, true, 0, 0, 0, [], []) { Partitions = [], Cut = new(PromotionMode.Lossless) };
        foreach (var node in plane.Nodes)
        {
            node.Mirror = () => Task.FromResult(status);
        }

        var request = new UpdateReplicateConfigurationRequest(Clusters.BAlone, ForceUpdate: true, WaitMs: 60_000) { PromoteAs = mode };
        var dryRun = (await UpdateAsync(plane, request with { DryRun = true })).Read<UpdateReplicateConfigurationResponse>();
        var done = (await UpdateAsync(plane, request)).Read<UpdateReplicateConfigurationResponse>();

        Assert.Equal(mode, dryRun.Promotion!.Topics!.Cut!.Mode);
        Assert.Equal(mode, (await plane.Configurations.ReadStandingAsync(default)).Mirror!.PromoteAs);

        // A later attempt starts from the stored input.
        var input = await plane.Operations.ReadInputAsync(done.OperationId!, default);
        Assert.Equal(mode, input.Deserialize<PromotionInput>(JsonSerializerOptions.Web)!.PromoteAs);
        await plane.PutInForceAsync(attached);
        Assert.Null((await plane.Configurations.ReadStandingAsync(default)).Mirror!.PromoteAs);
    }

    [Theory]
    [InlineData(true, PromotionMode.Lossless)]
    [InlineData(false, PromotionMode.Cut)]
    public async Task A_mode_that_cannot_be_applied_is_rejected(bool force, PromotionMode mode)
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());

        var response = await UpdateAsync(plane, new(Clusters.BAlone, force) { PromoteAs = mode });

        Assert.Equal((400, "'promoteAs' must be cut or keepAll, and needs 'forceUpdate'."), (response.Status, response.Problem.Detail));
    }

    private static Task<Answer> UpdateAsync(ControlPlane plane, UpdateReplicateConfigurationRequest request) =>
        plane.CallAsync<ReplicateConfigurationUpdate>((f, r) => f.RunAsync(r, plane.Engine, default), request);
}
