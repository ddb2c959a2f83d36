using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Promotion.Witness;

namespace Baton.Cluster.Tests.Monitoring.Alerts;

/// <summary>The alert on an unprotected pair. It needs two runs of the timer, so it fires ten minutes after the start.</summary>
public sealed class PairAlertTests
{
    private static readonly string[] Unprotected = [AzureMonitor.Unprotected];

    [Fact, Tier(Tier.Nightly)]
    public Task A_protected_pair_of_trial_clusters_is_quiet_also_if_nodes_fail_during_a_check() => AzureMonitor.RunAsync(
        Pair.Plan with { Nodes = 2, Settings = ["Wal:LowLatency=true"] },
        async (cluster, monitor) =>
        {
            await ProtectAsync(cluster);
            var client = new KafkaClient(cluster, "producer", new());
            await new AdminClient(client).CreateTopicAsync("orders", 2);
            var (producer, _) = await Producer.InitAsync(client);
            await cluster.ExpectEventuallyAsync("status -c a", 0, "All is well.");

            await monitor.UntilAsync(4.99);
            foreach (var region in cluster.Regions)
            {
                region.BusiestNode.Vanish(TimeSpan.FromMinutes(6));
            }

            await monitor.UntilAsync(10.5);
            await producer.SendAsync("orders", 0, new Message(-1, "key", "with one node in each region"));
            Assert.Equal([1, 0], monitor.Samples(cluster.A, AzureMonitor.Unprotected).Select(row => row.Value));
            Every.Item(cluster.Regions, region => Assert.Empty(monitor.Firing(region)));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Both_clusters_report_a_witness_that_they_cannot_reach() => AzureMonitor.RunAsync(Pair.Plan, async (cluster, monitor) =>
    {
        await ProtectAsync(cluster);
        cluster.Network.Cut((_, to) => to.Host == cluster.WitnessAccount.Host, TimeSpan.FromHours(1));

        await monitor.UntilAsync(12);
        Every.Item(cluster.Regions, region => Assert.Equal(Unprotected, monitor.Firing(region)));
    });

    [Theory]
    [InlineData(false)]
    [ExtraData(true)]
    public Task A_primary_reports_a_lost_secondary_with_or_without_a_witness(bool hasWitness) =>
        AzureMonitor.RunAsync(Pair.Plan, async (cluster, monitor) =>
        {
            await (hasWitness ? ProtectAsync(cluster) : cluster.Pair.AttachAsync());
            cluster.B.LoseUntilReleased();

            await monitor.UntilAsync(10.5);
            Assert.Equal(Unprotected, monitor.Firing(cluster.A));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_reports_a_lost_primary_and_after_its_promotion_that_it_is_alone_until_it_is_declared_single() =>
        AzureMonitor.RunAsync(Pair.Plan, async (cluster, monitor) =>
        {
            await cluster.Pair.AttachAsync();
            cluster.A.LoseUntilReleased();
            await monitor.UntilAsync(10.5);
            Assert.Equal(Unprotected, monitor.Firing(cluster.B));

            await cluster.Pair.PromoteAsync();
            await monitor.UntilAsync(25.5);
            Assert.Equal(Unprotected, monitor.Firing(cluster.B));

            cluster.B.ControlPlane.Settings.Add("Cluster:Paired=false");
            await cluster.B.ControlPlane.RestartAsync();
            await monitor.UntilAsync(35.5);
            Assert.Empty(monitor.Firing(cluster.B));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_that_has_promoted_itself_is_an_alert_until_the_failback() =>
        AzureMonitor.RunAsync(Pair.Plan, async (cluster, monitor) =>
        {
            await ProtectAsync(cluster);
            var restart = cluster.A.LoseUntilReleased();
            await monitor.UntilAsync(10.5);
            Assert.Equal(Unprotected, monitor.Firing(cluster.B));

            restart();
            await monitor.UntilAsync(20.5);
            Every.Item(cluster.Regions, region => Assert.Empty(monitor.Firing(region)));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_former_primary_that_is_not_attached_again_is_an_alert() => AzureMonitor.RunAsync(Pair.Plan, async (cluster, monitor) =>
    {
        await cluster.Pair.AttachAsync();
        await cluster.Pair.SupersedeAsync();

        await monitor.UntilAsync(10.5);
        Every.Item(cluster.Regions, region => Assert.Equal(Unprotected, monitor.Firing(region)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_that_was_deployed_for_a_pair_and_is_not_attached_is_an_alert() =>
        AzureMonitor.RunAsync(Pair.Plan with { Regions = 1, Settings = ["Cluster:Paired=true"] }, async (cluster, monitor) =>
        {
            await monitor.UntilAsync(10.5);

            Assert.Equal(Unprotected, monitor.Firing(cluster.A));
        });

    private static async Task ProtectAsync(TestCluster cluster)
    {
        await cluster.Pair.AttachAsync();
        await cluster.Pair.SetWitnessAsync(WitnessedPair.Delay);
    }
}
