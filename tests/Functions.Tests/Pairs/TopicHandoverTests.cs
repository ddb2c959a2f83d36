using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Functions.Pairs;
using Baton.Functions.Tests.Harness;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Tests.Pairs;

/// <summary>A switchover of mirrored topics from b to a, as far as the control plane decides it alone.</summary>
public sealed class TopicHandoverTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly ReplicateCluster[] Both = [Clusters.A with { Token = "token-of-a" }, Clusters.B with { Token = "token-of-b" }];
    private static readonly Configuration FromB = new(Both, Clusters.BToA.Topology) { Topics = TopicFilter.All };
    private static readonly Configuration FromA = new(Both, Clusters.AToB.Topology) { Topics = TopicFilter.All };

    [Fact]
    public async Task The_topics_cannot_change_in_a_switchover()
    {
        await using var plane = await StartAsync();

        var response = await plane.UpdateAsync(FromA with { Topics = new TopicFilter(["orders"], []) });

        Assert.Equal(400, response.Status);
        Assert.Equal((null, null), await RoleAsync(plane));
    }

    [Fact]
    public async Task A_pause_whose_operation_is_gone_is_ended_by_the_backstop()
    {
        await using var plane = await StartAsync();
        await plane.ApplyAsync(new PairEvent.WritesPaused("a", "alter-gone"));
        Assert.Equal((null, "a"), await RoleAsync(plane));

        await plane.Get<TopicHandover>().ResumeIfAbandonedAsync(default);

        Assert.Equal((null, null), await RoleAsync(plane));
    }

    private static async Task<(string? Source, string? HandingOverTo)> RoleAsync(ControlPlane plane) =>
        (await plane.Configurations.ReadAsync(default)).Standing.Mirror is { } mirror
            ? (mirror.Source, mirror.HandingOverTo)
            : ("none", "none");

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoChannelsAsync();
        await plane.PutInForceAsync(FromB);
        return plane;
    }
}
