using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Functions.ReplicateConfiguration;
using Baton.Functions.Tests.Doubles;
using Baton.Testing;
using Configuration = Baton.Core.Replication.ReplicateConfiguration;

namespace Baton.Functions.Tests.Mirror;

/// <summary>The control plane of b, asked over HTTP to attach or detach a mirror.</summary>
public sealed class AttachGuardTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly Configuration FromA = Clusters.AToB with { Topics = TopicFilter.All };
    private static readonly Configuration FromB = Clusters.BToA with { Topics = TopicFilter.All };
    private static readonly Configuration Alone = new([Clusters.B]);

    [Fact]
    public async Task A_promoted_cluster_follows_its_unreachable_old_primary_only_with_discard()
    {
        await using var plane = await StartAsync(FromA, new("a") { Problem = "no response" });
        var promoted = await plane.Configurations.ApplyAsync(
            "promotion", s => s with { Meta = s.Meta with { Configuration = Alone, ForceUpdated = true } }, default);

        Assert.Equal(409, (await plane.UpdateAsync(FromA)).Status);
        Assert.Equal(200, (await UpdateAsync(plane, new(FromA, DryRun: true) { Discard = true })).Status);
        Assert.Equal(promoted.Meta.Version, (await plane.MetaAsync()).Version);

        Assert.Equal(200, (await UpdateAsync(plane, new(FromA) { Discard = true })).Status);
        var role = (await plane.Configurations.ReadAsync(default)).Mirror!;
        Assert.Equal(("a", promoted.Meta.Version + 1), (role.Source, role.DiscardVersion));
    }

    [Fact]
    public async Task A_cluster_that_was_deployed_anew_does_not_attach_the_secondary_of_its_predecessor()
    {
        var secondary = new ClusterHistory("a")
        {
            Standing = new(TopicFilter.All, "b", []),
            State = new(Guid.Empty, "b", ["b", "a"], TopicFilter.All) { Source = "b" },
            Partitions = [new("orders", new TopicOrigin("b", 1, DateTimeOffset.UnixEpoch), 0, 0, new LogEnd(5, 0, []), 5)],
        };
        await using var plane = await StartAsync(Alone, secondary);

        Assert.Contains("deployed anew", (await plane.UpdateAsync(FromB)).Problem.Detail, StringComparison.Ordinal);
        Assert.Empty(plane.Logs.Appended);
    }

    [Fact]
    public async Task A_superseded_primary_rejects_its_unchanged_configuration_and_a_read_only_detach()
    {
        await using var plane = await StartAsync(FromB, new("a"));
        var superseded = new Supersession("a", 1, DateTimeOffset.UnixEpoch, RefusesWrites: true);
        await plane.Configurations.SupersedeAsync(await plane.Configurations.ReadAsync(default), superseded, default);

        Assert.Equal(409, (await plane.UpdateAsync(FromB, dryRun: true)).Status);
        Assert.Equal(409, (await UpdateAsync(plane, new(Alone) { ReadOnly = true })).Status);
    }

    [Fact]
    public async Task ReadOnly_is_rejected_where_it_would_have_no_effect()
    {
        await using var plane = await StartAsync(FromB, ClusterHistory.Outdated("a"));

        var outdated = await UpdateAsync(plane, new(Alone) { ReadOnly = true });

        Assert.Contains("upgrade cluster a", outdated.Problem.Detail, StringComparison.Ordinal);
        Assert.Equal(400, (await UpdateAsync(plane, new(FromB) { ReadOnly = true })).Status);
    }

    private static Task<Answer> UpdateAsync(ControlPlane plane, UpdateReplicateConfigurationRequest request) =>
        plane.CallAsync<ReplicateConfigurationUpdate>((f, r) => f.RunAsync(r, plane.Engine, default), request with { WaitMs = 60_000 });

    private async Task<ControlPlane> StartAsync(Configuration inForce, ClusterHistory ofA)
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        await plane.PutInForceAsync(inForce);
        foreach (var node in plane.Nodes)
        {
            node.Histories = [ofA, new("b")];
            node.Mirror = () => Task.FromResult(new MirrorStatus(TopicFilter.All, 0, TakesWrites: true, 0, 0, 0, [], []));
        }

        return plane;
    }
}
