using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>What a gateway tells the clients of the name that follows the primary, and Traffic Manager.</summary>
public sealed class PairNameTests
{
    private static readonly ClusterPlan Plan = Pair.Plan with { HasPairName = true };
    private static readonly ClientOptions Librdkafka = new() { Software = "confluent-kafka-dotnet", Version = "2.16.0" };

    [Fact, Tier(Tier.Nightly)]
    public Task The_primary_shows_only_itself_at_the_name_and_both_clusters_at_its_own_address() => RunAsync(async cluster =>
    {
        using var named = await cluster.ConnectByPairNameAsync(new());
        using var regional = await cluster.ConnectAsync(cluster.A);
        await cluster.EventuallyAsync("a lists b", async () => (await regional.MetadataAsync(Topic)).Brokers.Count == 2);

        var metadata = await named.MetadataAsync(Topic);

        Assert.Equal(new Broker(A, TrafficManager.Name, Server.PairPort, Rack: null), metadata.Brokers.Single());
        Every.Item(metadata.Topics[0].Partitions[0].Replicas, replica => Assert.Equal(A, replica));
        var coordinator = await named.CallAsync<FindCoordinatorResponse>(new FindCoordinatorRequest("", KafkaClient.GroupKey, ["app"]));
        Assert.Equal((TrafficManager.Name, Server.PairPort), (coordinator.Coordinators[0].Host, coordinator.Coordinators[0].Port));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(-1, (await named.FetchAsync(Topic, rack: "b"))[0].PreferredReadReplica);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Librdkafka_keeps_its_former_coordinator_at_the_name_after_a_promotion() => RunAsync(async cluster =>
    {
        cluster.A.KillForNow();
        await cluster.Pair.PromoteAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
        using var client = await cluster.ConnectByPairNameAsync(Librdkafka);

        var metadata = await client.MetadataAsync(Topic);

        Assert.Equal((B, B), (metadata.ControllerId, metadata.Topics[0].Partitions[0].LeaderId));
        Assert.Contains(metadata.Brokers, broker => broker.NodeId == A);
        Every.Item(metadata.Brokers, broker => Assert.Equal(TrafficManager.Name, broker.Host));
        Assert.Equal(metadata.Brokers, (await client.CallAsync<MetadataResponse>(new MetadataRequest([]))).Brokers);
        client.ClientId = "admin";
        Assert.Equal(B, (await client.CallAsync<MetadataResponse>(new MetadataRequest([]))).Brokers.Single().NodeId);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task After_a_switchover_a_client_of_the_name_gets_the_new_primarys_own_address_and_is_then_disconnected() =>
        RunAsync(async cluster =>
        {
            using var busy = await cluster.ConnectByPairNameAsync();
            using var idle = await cluster.ConnectByPairNameAsync();
            await cluster.Pair.SwitchOverAsync();

            var metadata = await busy.MetadataAsync(Topic);

            Assert.Equal(B, metadata.Topics[0].Partitions[0].LeaderId);
            Assert.Equal([cluster.A.Address, cluster.B.Address], metadata.Brokers.OrderBy(b => b.NodeId).Select(b => b.Host));
            Assert.Equal(NotLeader, await busy.ProduceAsync(Topic));
            await cluster.UntilAsync("it is disconnected", () => busy.IsClosed, TimeSpan.FromSeconds(5));
            Assert.False(idle.IsClosed);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Only_a_primary_that_serves_passes_the_probe() => RunAsync(async cluster =>
    {
        await UntilProbesAsync(cluster, 200, 503);

        await cluster.Pair.SwitchOverAsync();
        await UntilProbesAsync(cluster, 503, 200);

        // Its gateway cannot learn of the promotion.
        cluster.B.Nodes[0].KillForNow();
        await UntilProbesAsync(cluster, 503, 503);
        await cluster.Pair.PromoteAsync();
        await UntilProbesAsync(cluster, 200, 503);

        cluster.B.Nodes[0].Start();
        for (var second = 0; second < 30; second++)
        {
            Assert.Equal(503, await ProbeAsync(cluster.B));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
    });

    [Fact]
    public Task After_a_switchover_a_monitor_of_the_name_gets_an_error_and_no_empty_list() => RunAsync(async cluster =>
    {
        using var groups = await cluster.ConnectByPairNameAsync();
        using var transactions = await cluster.ConnectByPairNameAsync();
        await cluster.Pair.SwitchOverAsync();

        Assert.Equal([KafkaError.CoordinatorNotAvailable], await groups.ErrorsAsync(new ListGroupsRequest([], [])));
        Assert.Equal([KafkaError.CoordinatorNotAvailable], await transactions.ErrorsAsync(new ListTransactionsRequest([], [])));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_cluster_that_is_deployed_for_a_pair_has_the_name_only_once_it_is_attached() =>
        TestCluster.RunAsync(Plan with { Settings = ["Cluster:Paired=true"] }, async cluster =>
        {
            await UntilProbesAsync(cluster, 503, 503);
            using var early = await cluster.ConnectByPairNameAsync();
            Assert.Empty((await early.MetadataAsync(Topic)).Brokers);

            await cluster.Pair.AttachAndVerifyAsync();
            await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
            await UntilProbesAsync(cluster, 200, 503);
            using var named = await cluster.ConnectByPairNameAsync();
            Assert.Equal(KafkaError.None, await named.ProduceAsync(Topic));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_single_cluster_has_its_name_without_an_attach() => TestCluster.RunAsync(Plan with { Regions = 1 }, async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
        await cluster.EventuallyAsync("it passes", async () => await ProbeAsync(cluster.A) == 200);

        using var named = await cluster.ConnectByPairNameAsync();

        Assert.Equal(KafkaError.None, await named.ProduceAsync(Topic));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_detached_cluster_loses_the_name_and_the_primary_keeps_it() => RunAsync(async cluster =>
    {
        using var idle = await cluster.ConnectByPairNameAsync();
        await cluster.Pair.SwitchOverAsync();

        await cluster.Operator.InsistAsync("detach a -c b --yes");
        await cluster.ExpectEventuallyAsync("status -c a", 1, "is read-only");
        await cluster.Operator.InsistAsync("detach -c a --yes");

        await cluster.UntilAsync("its clients are disconnected", () => idle.IsClosed, TimeSpan.FromSeconds(5));
        await AssertNameIsAtBAsync(cluster);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_replaced_primary_does_not_regain_the_name_by_a_detach() => RunAsync(async cluster =>
    {
        await cluster.Pair.SupersedeAsync();

        await cluster.Operator.InsistAsync("detach -c a --yes");

        await AssertNameIsAtBAsync(cluster);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_detached_cluster_has_a_name_that_is_not_shared() => RunAsync(async cluster =>
    {
        await cluster.Operator.InsistAsync("detach b -c a --yes");
        await cluster.ExpectEventuallyAsync("status -c b", 1, "is read-only");
        await cluster.Operator.InsistAsync("detach -c b --yes");
        await UntilProbesAsync(cluster, 200, 503);

        cluster.B.Gateways[0].Settings.Add("Cluster:Paired=false");
        await cluster.B.Gateways[0].RestartAsync();

        await UntilProbesAsync(cluster, 200, 200);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_failover_fails_no_probe() => TestCluster.RunAsync(new() { Gateways = 1 }, async cluster =>
    {
        using var client = await cluster.ConnectAsync(cluster.A);
        await cluster.EventuallyAsync("it serves", async () => await ProbeAsync(cluster.A) == 200);

        cluster.A.BusiestNode.KillForNow();

        for (var probe = 0; probe < 100; probe++)
        {
            Assert.Equal(200, await ProbeAsync(cluster.A));
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));
        }
    });

    private static Task RunAsync(Func<TestCluster, Task> test) => TestCluster.RunAsync(Plan, async cluster =>
    {
        await cluster.Operator.InsistAsync($"topics create {Topic} -c a");
        await cluster.Pair.AttachAndVerifyAsync();
        await test(cluster);
    });

    private static async Task AssertNameIsAtBAsync(TestCluster cluster)
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(503, await ProbeAsync(cluster.A));
        Assert.Equal(200, await ProbeAsync(cluster.B));

        // While both fail the probe, the name leads to a. That takes writes at its own address only.
        cluster.B.Gateways[0].KillForNow();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        await Assert.ThrowsAsync<IOException>(() => cluster.ConnectByPairNameAsync());
        using var regional = await cluster.ConnectAsync(cluster.A);
        Assert.Equal(KafkaError.None, await regional.ProduceAsync(Topic));
    }

    private static async Task<int> ProbeAsync(Region region) => (await region.Gateways[0].GetAsync<object>("health/primary")).Status;

    private static Task UntilProbesAsync(TestCluster cluster, int a, int b) => cluster.EventuallyAsync(
        $"the probes get {a} and {b}", async () => await ProbeAsync(cluster.A) == a && await ProbeAsync(cluster.B) == b);
}
