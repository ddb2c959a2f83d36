using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Functions.Log.Broadcasts;

namespace Baton.Cluster.Tests.Promotion.Witness;

/// <summary>Cluster <c>a</c> detaches its secondary under RPO 0.</summary>
public sealed class RpoWithdrawalTests
{
    [Fact]
    public Task Rpo_0_ends_before_any_channel_drops_the_secondary_unless_the_witness_unlists_it() =>
        WitnessedPair.UnattachedAsync([], async pair =>
        {
            var a = pair.A;
            SyncPhase? heard = null;
            Tap.Rewrite<MirrorStatus>(a.Nodes[0], "GET /mirror/status", (_, status) =>
            {
                heard = status.Sync;
                return status;
            });
            (bool HasWitness, bool IgnoresWitness, bool EndsFirst)[] cases =
                [(false, false, true), (true, true, true), (true, false, false)];
            foreach (var expected in cases)
            {
                await pair.AttachAsync();
                await (expected.HasWitness ? pair.ProtectAsync() : Task.CompletedTask);
                var alone = new ReplicateConfiguration([(await a.ConfigurationAsync()).Find("a")]);
                bool? endedFirst = null;
                heard = SyncPhase.On;
                a.Engine.BeforeActivity = async activity =>
                {
                    if (activity == nameof(DeliverBroadcast))
                    {
                        endedFirst ??= (await a.StoredAsync()).Standing.Mirror is { MaxLagMs: null, Peers.Count: 1 }
                            && heard is not (SyncPhase.On or SyncPhase.Ending);
                    }
                };

                await a.ApplyAsync(new(alone) { IgnoreWitness = expected.IgnoresWitness });

                Assert.Equal(expected, expected with { EndsFirst = endedFirst!.Value });
                Assert.Empty((await a.StoredAsync()).Standing.Mirror!.Peers);
                await pair.B.UntilStoredAsync("is detached", stored => stored.Standing.Mirror!.Source is null);
            }
        });
}
