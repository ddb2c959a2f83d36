using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Functions.Promotion;
using Baton.Functions.Tests.Harness;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Tests.Pairs;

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
