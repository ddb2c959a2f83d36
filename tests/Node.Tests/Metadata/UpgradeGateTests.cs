using Baton.Core.Cluster;
using Baton.Node.Cluster;
using Baton.Node.Tests.Harness;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Metadata;

public sealed class UpgradeGateTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task The_mode_waits_for_a_node_of_an_earlier_version_even_while_that_is_down()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        await scene.AddAsync("old");
        scene.Plane.SetLevel("old", FeatureLevel.Version03);
        var services = (await scene.AddAsync("new", ("Wal:LowLatency", "true"))).Services;
        var gate = services.GetRequiredService<UpgradeGate>();
        var store = services.GetRequiredService<WalStore>();
        await WaitsBecauseAsync("Node old runs a version without low-latency mode");

        await scene.LoseAsync("old");
        await WaitsBecauseAsync("Node old is down");
        Assert.True(store.Compatibility.MayHaveOlderNodes);

        await scene.AddAsync("old");
        await Eventually.HoldsAsync(() => !store.Compatibility.MayHaveOlderNodes, "the mode is in effect");

        Task WaitsBecauseAsync(string reason) => Eventually.HoldsAsync(
            async () => (await gate.CheckAsync(default))?.StartsWith(reason, StringComparison.Ordinal) == true, reason);
    }

    [Fact]
    public async Task A_spill_has_the_versions_checked()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 1);
        var services = scene.Leader.Services;
        var store = services.GetRequiredService<WalStore>();
        Assert.True(store.Compatibility.MayHaveOlderNodes);

        var spill = services.GetRequiredService<ReplicaStore>().Spill!;
        Assert.Single(await spill.WriteAsync([[new WalRawBatch(1, 1, 1, new byte[100])]]));

        await Eventually.HoldsAsync(() => !store.Compatibility.MayHaveOlderNodes, "flushes may wait for the disk");
    }
}
