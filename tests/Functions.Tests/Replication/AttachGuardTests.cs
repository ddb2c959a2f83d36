using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Functions.ForcedPromotion;
using Baton.Functions.Tests.Doubles;
using Configuration = Baton.Core.Replication.ReplicateConfiguration;

namespace Baton.Functions.Tests.Replication;

/// <summary>The control plane of b, asked over HTTP to attach or detach a mirror.</summary>
public sealed class AttachGuardTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly Configuration FromB = Clusters.BToA with { Topics = TopicFilter.All };

    [Fact]
    public async Task A_superseded_primary_rejects_its_unchanged_configuration_and_a_read_only_detach()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        await plane.PutInForceAsync(FromB);
        var superseded = new Supersession("a", 1, DateTimeOffset.UnixEpoch);
        await plane.ApplyAsync(new PairEvent.Superseded(superseded));
        var detach = new UpdateReplicateConfigurationRequest(Clusters.BAlone) { ReadOnly = true };

        var unchanged = await plane.UpdateAsync(FromB, dryRun: true);
        var detached = await plane.CallAsync<ReplicateConfigurationUpdate>((f, r) => f.RunAsync(r, plane.Engine, default), detach);

        Assert.Equal((409, 409), (unchanged.Status, detached.Status));
    }
}
