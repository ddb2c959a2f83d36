using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Pairs.Clients.ConnectedPair;

namespace Baton.Cluster.Tests.Pairs.Clients;

/// <summary>A secondary is listed to every client while it is reachable, and otherwise to none.</summary>
public sealed class LostSecondaryTests
{
    private const string Java = "apache-kafka-java";
    private const string Librdkafka = "confluent-kafka-dotnet";

    private static readonly TimeSpan Noticed = TimeSpan.FromSeconds(15);
    private static readonly MetadataRequest NoTopics = new([]);
    private static readonly MetadataRequest AllTopics = new(null);
    private static readonly MetadataRequest Described = new([new(Topic)], AllowAutoTopicCreation: false);
    private static readonly MetadataRequest Wanted = new([new(Topic)], AllowAutoTopicCreation: true);

    public enum Loss
    {
        Refusing,
        Silent,
        Nodes,
        Gateways,
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Loss.Refusing)]
    [InlineData(Loss.Silent)]
    [InlineData(Loss.Nodes)]
    [InlineData(Loss.Gateways)]
    public Task An_admin_client_is_not_shown_it_until_it_returns(Loss loss) => RunAsync(async (cluster, _, _) =>
    {
        using var tool = await cluster.ConnectAsync(cluster.A);
        Assert.Equal([A, B], await BrokersAsync(tool, NoTopics));

        Lose(cluster.B, loss, TimeSpan.FromMinutes(1));
        await cluster.AdvanceAsync(Noticed);

        Assert.Equal([A], await BrokersAsync(tool, NoTopics));
        Assert.Equal([A], await BrokersAsync(tool, AllTopics));
        Assert.Equal([A], (await tool.CallAsync<MetadataResponse>(AllTopics)).Topics[0].Partitions[0].Replicas.Distinct());
        Assert.Equal(A, (await tool.CallAsync<DescribeClusterResponse>(new DescribeClusterRequest(false))).Brokers.Single().NodeId);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await cluster.EventuallyAsync("b is listed again", async () => (await BrokersAsync(tool, NoTopics)).Contains(B));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_healthy_idle_secondary_is_always_shown_also_after_a_switchover() => RunAsync(async (cluster, _, _) =>
    {
        await cluster.Pair.SwitchOverAsync();
        using var tool = await cluster.ConnectAsync(cluster.B);

        for (var second = 0; second < 60; second++)
        {
            Assert.Equal([A, B], await BrokersAsync(tool, NoTopics));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        }
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("")]
    [InlineData("0")]
    public Task No_library_client_id_or_earlier_request_changes_who_is_shown_it(string rpo) => RunAsync(async (cluster, _, _) =>
    {
        var clients = new List<KafkaConnection>();
        foreach (var software in (string[])["", "kafka-python", "sarama", Java, Librdkafka])
        {
            foreach (var clientId in (string[])["app", "adminclient-1", "wordcount-1f0c-admin"])
            {
                clients.Add(await cluster.ConnectAsync(cluster.A, new() { Software = software, Version = "2.16.0", ClientId = clientId }));
                await clients[^1].FetchAsync(Topic);
            }
        }

        if (rpo.Length > 0)
        {
            await cluster.Operator.InsistAsync($"rpo {rpo} -c a --yes");
        }

        await AssertAllSeeAsync(clients, [A, B]);
        cluster.B.Isolate(Long);
        await cluster.AdvanceAsync(Noticed);
        await AssertAllSeeAsync(clients, [A]);
        clients.ForEach(client => client.Dispose());
    });

    [Fact]
    public Task A_running_monitor_is_disconnected_once_so_that_it_refreshes_its_brokers() => RunAsync(async (cluster, application, _) =>
    {
        using var monitor = await cluster.ConnectAsync(cluster.A);
        await ListGroupsAsync(monitor);
        await ListGroupsAsync(application);

        cluster.B.Isolate(Long);
        await cluster.UntilAsync("it is disconnected", () => monitor.IsClosed, Noticed);

        using var reconnected = await cluster.ConnectAsync(cluster.A);
        await ListGroupsAsync(reconnected);
        await cluster.AdvanceAsync(Noticed);
        Assert.False(reconnected.IsClosed);
        Assert.False(application.IsClosed);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_the_witness_has_unlisted_is_not_shown_to_librdkafka() =>
        RunAsync(async (cluster, _, _) =>
        {
            await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
            await cluster.Pair.SetWitnessAsync(TimeSpan.FromSeconds(10));
            cluster.B.Lose(Long, isSilent: true);
            await cluster.UntilAsync("a goes on alone", () => cluster.A.Role.LostBrokers is [_]);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

            using var client = await cluster.ConnectAsync(cluster.A, new() { Software = Librdkafka, Version = "2.16.0" });
            await AssertAllSeeAsync([client], [A]);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task Java_stays_connected_while_it_is_away_and_reconnects_when_it_returns() => RunAsync(async (cluster, _, _) =>
    {
        cluster.B.Lose(TimeSpan.FromMinutes(1), isSilent: false);
        await cluster.AdvanceAsync(Noticed);
        using var admin = await cluster.ConnectAsync(cluster.A, new() { Software = Java });
        admin.ClientId = "adminclient-1";
        Assert.Equal([A], await BrokersAsync(admin, NoTopics));

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.False(admin.IsClosed);

        await cluster.UntilAsync("it is disconnected", () => admin.IsClosed, TimeSpan.FromMinutes(1));
    });

    // kafka-python gets its first brokers on a connection that it then closes.
    [Theory, Tier(Tier.Nightly)]
    [InlineData("", true)]
    [InlineData("kafka-python", true)]
    [InlineData(Java, true)]
    [InlineData(Librdkafka, false)]
    public Task A_client_that_forgets_its_bootstrap_servers_reconnects_once_after_a_failback(string software, bool forgets) =>
        RunAsync(async (cluster, _, _) =>
        {
            await cluster.Pair.SupersedeAsync();
            using var refreshed = await cluster.ConnectAsync(cluster.B, new() { Software = software });
            using var bootstrapped = await cluster.ConnectAsync(cluster.B, new() { Software = software });
            using var plain = await cluster.ConnectAsync(cluster.B, new() { Software = software });
            using var member = await cluster.ConnectAsync(cluster.B, new() { Software = software });
            await member.ErrorsAsync(new HeartbeatRequest("g", 1, "m", null));
            Assert.Equal([B], await BrokersAsync(refreshed, Wanted));
            await bootstrapped.FetchAsync(Topic);
            Assert.Equal(KafkaError.None, await plain.ProduceAsync(Topic));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

            await cluster.Operator.InsistAsync("attach a -c b --yes");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

            Assert.Equal((forgets, forgets, false, false), (refreshed.IsClosed, bootstrapped.IsClosed, plain.IsClosed, member.IsClosed));
            using var again = await cluster.ConnectAsync(cluster.B, new() { Software = software });
            await cluster.AdvanceAsync(Noticed);
            Assert.Equal([A, B], await BrokersAsync(again, Wanted));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_primary_that_loses_its_nodes_next_still_resets_its_connections() => RunAsync(async (cluster, atA, _) =>
    {
        cluster.B.Isolate(Long);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(KafkaError.None, await atA.ProduceAsync(Topic));

        cluster.A.Nodes[0].KillForNow();

        await cluster.UntilAsync("it is disconnected", () => atA.IsClosed, TimeSpan.FromSeconds(30));
    });

    private static void Lose(Region region, Loss loss, TimeSpan duration)
    {
        if (loss is Loss.Refusing or Loss.Silent)
        {
            region.Lose(duration, isSilent: loss == Loss.Silent);
            return;
        }

        foreach (var server in loss == Loss.Nodes ? region.Nodes : region.Gateways)
        {
            server.Kill(duration);
        }
    }

    private static async Task AssertAllSeeAsync(List<KafkaConnection> clients, int[] brokers)
    {
        foreach (var client in clients)
        {
            foreach (var request in (MetadataRequest[])[NoTopics, AllTopics, Described, Wanted])
            {
                Assert.Equal(brokers, await BrokersAsync(client, request));
            }
        }
    }

    private static Task<ListGroupsResponse> ListGroupsAsync(KafkaConnection connection) =>
        connection.CallAsync<ListGroupsResponse>(new ListGroupsRequest([], []));

    private static async Task<List<int>> BrokersAsync(KafkaConnection connection, MetadataRequest request) =>
        [.. (await connection.CallAsync<MetadataResponse>(request)).Brokers.Select(broker => broker.NodeId).Order()];
}
