using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Takeover;

namespace Baton.Cluster.Tests.Life;

public sealed class DamageTests
{
    [Fact]
    public async Task Damage_that_no_event_has_planted_is_a_loss_as_soon_as_a_node_meets_it()
    {
        var plan = KafkaScenario.Smallest with { Settings = LogDamage.Settings, OnLog = _ => { } };

        var violation = await Assert.ThrowsAsync<ViolationException>(() => TestCluster.RunAsync(plan, async cluster =>
        {
            var ledger = new Ledger(cluster);
            cluster.Log.OnException = new Damage(cluster, ledger, new Topics(cluster, ledger)).CheckLogged;
            await cluster.A.Client.CreateChannelAsync("ch", copies: 1);
            await cluster.A.Client.AppendAsync("ch", "first");
            await cluster.A.Client.AppendAsync("ch", "second");

            cluster.DamageMessage(JournalFormat.NameOf(cluster.A.Nodes[0].Service<NodeJournal>().Current!.Id), "first");
            cluster.A.Nodes[0].Kill(TimeSpan.FromSeconds(1));

            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        }));

        Assert.Equal(Promise.NothingLost, violation.Promise);
    }
}
