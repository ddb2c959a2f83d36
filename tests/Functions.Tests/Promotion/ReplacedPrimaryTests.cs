using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Pairs;

namespace Baton.Functions.Tests.Promotion;

/// <summary>Cluster b was the primary. Its secondary a has been promoted, and is lost too.</summary>
public sealed class ReplacedPrimaryTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private static readonly UpdateReplicateConfigurationRequest Detach = new(Clusters.BAlone);
    private static readonly UpdateReplicateConfigurationRequest Promotion = Detach with { ForceUpdate = true };
    private static readonly UpdateReplicateConfigurationRequest Override = Detach with { IgnoreWitness = true };

    [Fact]
    public async Task A_detach_with_the_override_takes_the_witness_back_and_begins_an_epoch()
    {
        await using var scene = await WitnessScene.ReplacedAsync(storage.NewAccount());

        Assert.Equal(200, (await scene.Plane.UpdateAckedAsync(Override)).Status);

        var stored = await scene.Plane.Configurations.ReadAsync(default);
        Assert.True(stored.Role is PairRole.Promoted { FormerPrimary.ClusterId: "a", WonWitness: null });
        var before = new MirrorState(Guid.Empty, "b", ["b", "a"], TopicFilter.All);
        Assert.Equal(MirrorState.MaxClusters, stored.Role.StateToLead(before, "b", Guid.Empty)!.Epoch);
        Assert.True(await scene.RecordAsync() is { Primary: "b", FormerPrimary: null, Epoch: 3 });
    }

    [Fact]
    public async Task Every_other_change_that_keeps_it_a_primary_is_refused_and_names_the_override()
    {
        await using var scene = await WitnessScene.ReplacedAsync(storage.NewAccount());
        var version = (await scene.Plane.MetaAsync()).Version;
        UpdateReplicateConfigurationRequest[] updates =
        [
            Promotion,
            Detach,
            new(scene.FromB with { MaxLagMs = null }) { IgnoreWitness = true },
            new(scene.FromB with { Witness = null }) { IgnoreWitness = true },
        ];

        foreach (var update in updates)
        {
            var refused = await scene.UpdateAsync(update);

            Assert.Equal(409, refused.Status);
            Assert.Contains("baton promote --ignore-witness", refused.Problem.Detail, StringComparison.Ordinal);
        }

        Assert.Equal(version, (await scene.Plane.MetaAsync()).Version);
        Assert.Contains("baton promote --ignore-witness", (await scene.StatusAsync()).Problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_witness_a_superseded_primary_that_is_detached_begins_an_epoch()
    {
        await using var scene = await WitnessScene.PairAsync(storage.NewAccount());
        var superseded = new Supersession("a", 1, TestMachine.Time.GetUtcNow());
        await scene.Plane.ApplyAsync(new PairEvent.Superseded(superseded));

        Assert.Equal(200, (await scene.Plane.UpdateAckedAsync(Detach)).Status);

        var stored = await scene.Plane.Configurations.ReadAsync(default);
        Assert.Equal((stored.Meta.Version, null, null), (stored.Role!.Basis.PrimarySince, stored.Role.Promotion, stored.Superseded));
    }

    [Fact]
    public async Task A_load_balancer_is_told_that_it_accepts_writes_only_once_it_does_again()
    {
        await using var scene = await WitnessScene.ReplacedAsync(storage.NewAccount());
        Assert.Equal(503, await ProbeAsync());

        await scene.Plane.UpdateAckedAsync(Override);
        Assert.Equal(200, await ProbeAsync());

        var superseded = new Supersession("a", 1, TestMachine.Time.GetUtcNow());
        await scene.Plane.ApplyAsync(new PairEvent.Superseded(superseded));
        Assert.Equal(503, await ProbeAsync());

        async Task<int> ProbeAsync() =>
            (await scene.Plane.CallAsync<Functions.Monitoring.HealthRead>((f, r) => f.RunPrimaryAsync(r, default))).Status;
    }

    [Fact]
    public async Task It_says_why_its_part_of_the_failback_is_rejected()
    {
        await using var scene = await WitnessScene.ReplacedAsync(storage.NewAccount());
        await scene.Plane.AddChannelAsync("unlisted");
        Assert.False((await scene.StatusAsync()).IsFailbackStuck);

        var superseded = new Supersession("a", 1, TestMachine.Time.GetUtcNow());
        await scene.Plane.ApplyAsync(new PairEvent.Superseded(superseded));

        var status = await scene.StatusAsync();
        Assert.True(status.IsFailbackStuck);
        Every.Item(["unlisted", "baton attach b --cluster a"], text => Assert.Contains(text, status.Problem, StringComparison.Ordinal));
    }
}
