using Baton.Core.Mirror;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Tests.Witness;
using Baton.Testing;

namespace Baton.Functions.Tests.Mirror;

/// <summary>Cluster b detaches its secondary under RPO 0.</summary>
public sealed class RpoWithdrawalTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    public async Task Rpo_0_ends_before_any_channel_drops_the_secondary_unless_the_witness_unlists_it(
        bool hasWitness, bool ignoresWitness, bool endsFirst)
    {
        var account = storage.NewAccount();
        await using var scene = await (hasWitness ? WitnessScene.PrimaryAsync(account) : WitnessScene.PairAsync(account));
        var (appended, hasEndedFirst) = (scene.Plane.Logs.Appended.Count, false);
        foreach (var node in scene.Plane.Nodes)
        {
            node.Mirror = async () =>
            {
                var isEnded = await scene.StandingAsync() is { MaxLagMs: null, Peers.Count: 1 };
                hasEndedFirst |= isEnded && scene.Plane.Logs.Appended.Count == appended;
                var sync = isEnded ? SyncPhase.Unconfirmed : SyncPhase.On;
                return new MirrorStatus(TopicFilter.All, 0, TakesWrites: true, 0, 0, 0, [], []) { Sync = sync };
            };
        }

        Assert.Equal(200, (await scene.UpdateAsync(new(Clusters.BAlone) { IgnoreWitness = ignoresWitness })).Status);

        Assert.Equal((endsFirst, 0), (hasEndedFirst, (await scene.StandingAsync()).Peers.Count));
    }
}
