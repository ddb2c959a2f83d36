using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Gateways.ConnectedPair;

namespace Baton.Cluster.Tests.Gateways;

/// <summary>Which clients of a healthy primary are shown a secondary that serves nobody.</summary>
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

    [Theory]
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

    [Fact]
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

    [Fact]
    public Task Only_running_producers_and_consumers_are_shown_it() => RunAsync(async (cluster, _, _) =>
    {
        cluster.B.Lose(Long, isSilent: true);
        await cluster.AdvanceAsync(Noticed);

        Assert.False(await IsShownAsync(cluster, "kafka-python", "app", Wanted));
        Assert.True(await IsShownAsync(cluster, "kafka-python", "app", Wanted, first: c => c.ProduceAsync(Topic)));
        Assert.True(await IsShownAsync(cluster, "", "app", Wanted, first: c => c.FetchAsync(Topic)));
        Assert.False(await IsShownAsync(cluster, "sarama", "app", Wanted, first: c => c.ProduceAsync(Topic)));

        Assert.False(await IsShownAsync(cluster, Java, "adminclient-1", NoTopics));
        Assert.True(await IsShownAsync(cluster, Java, "app", NoTopics));
        Assert.True(await IsShownAsync(cluster, Java, "wordcount-1f0c-admin", NoTopics));
        Assert.True(await IsShownAsync(cluster, Java, "app", Described));
        Assert.True(await IsShownAsync(cluster, Java, "app", AllTopics));

        Assert.False(await IsShownAsync(cluster, Librdkafka, "rdkafka", NoTopics));
        Assert.False(await IsShownAsync(cluster, Librdkafka, "rdkafka", AllTopics));
        Assert.False(await IsShownAsync(cluster, Librdkafka, "rdkafka", Described));
        Assert.False(await IsShownAsync(cluster, Librdkafka, "admin", Wanted));
        Assert.True(await IsShownAsync(cluster, Librdkafka, "rdkafka", Wanted));
        Assert.True(await IsShownAsync(cluster, Librdkafka, "rdkafka", NoTopics, first: c => c.FetchAsync(Topic)));
    });

    [Fact]
    public Task A_member_without_partitions_that_was_connected_before_is_still_shown_it() => RunAsync(async (cluster, _, _) =>
    {
        using var spare = await cluster.ConnectAsync(cluster.A, new() { Software = "kafka-python" });
        await BrokersAsync(spare, Wanted);

        cluster.B.Isolate(Long);
        await cluster.AdvanceAsync(Noticed);

        Assert.Equal([A, B], await BrokersAsync(spare, Wanted));
    });

    [Fact]
    public Task A_Java_client_that_turns_out_to_list_groups_finds_its_id_at_the_primary() => RunAsync(async (cluster, _, _) =>
    {
        cluster.B.Isolate(Long);
        await cluster.AdvanceAsync(Noticed);
        using var monitor = await cluster.ConnectAsync(cluster.A, new() { Software = Java });
        monitor.ClientId = "monitor";
        await ListGroupsAsync(monitor);

        var metadata = await monitor.CallAsync<MetadataResponse>(NoTopics);

        Assert.Equal([A, B], metadata.Brokers.Select(broker => broker.NodeId));
        Assert.All(metadata.Brokers, broker => Assert.Equal(cluster.A.Address, broker.Host));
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

    [Theory]
    [InlineData("0")]
    [InlineData("5s")]
    [InlineData($"0 --topic {Topic}")]
    public Task A_client_whose_writes_wait_for_it_is_also_shown_it_on_a_new_connection(string rpo) => RunAsync(async (cluster, _, _) =>
    {
        await cluster.Operator.InsistAsync($"rpo {rpo} -c a --yes");
        cluster.B.Isolate(Long);
        await cluster.AdvanceAsync(Noticed);

        Assert.True(await IsShownAsync(cluster, "kafka-python", "app", Wanted));
        Assert.False(await IsShownAsync(cluster, "kafka-python", "app", AllTopics));
        Assert.False(await IsShownAsync(cluster, Librdkafka, "rdkafka", Described));
    });

    [Fact]
    public Task A_secondary_that_the_witness_has_unlisted_is_not_shown_to_the_admin_client_of_librdkafka() =>
        RunAsync(async (cluster, _, _) =>
        {
            await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
            await cluster.Pair.SetWitnessAsync(TimeSpan.FromSeconds(10));
            cluster.B.Lose(Long, isSilent: true);
            await cluster.UntilAsync("a goes on alone", () => cluster.A.Role.LostBrokers is [_]);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

            Assert.False(await IsShownAsync(cluster, Librdkafka, "rdkafka", NoTopics));
            Assert.False(await IsShownAsync(cluster, Librdkafka, "rdkafka", AllTopics));
            Assert.True(await IsShownAsync(cluster, Librdkafka, "rdkafka", Wanted));
        });

    [Fact]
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

    [Fact]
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

    private static async Task<bool> IsShownAsync(
        TestCluster cluster, string software, string clientId, MetadataRequest request, Func<KafkaConnection, Task>? first = null)
    {
        using var connection = await cluster.ConnectAsync(cluster.A, new() { Software = software, Version = "2.16.0" });
        connection.ClientId = clientId;
        if (first is not null)
        {
            await first(connection);
        }

        return (await BrokersAsync(connection, request)).Contains(B);
    }

    private static Task<ListGroupsResponse> ListGroupsAsync(KafkaConnection connection) =>
        connection.CallAsync<ListGroupsResponse>(new ListGroupsRequest([], []));

    private static async Task<List<int>> BrokersAsync(KafkaConnection connection, MetadataRequest request) =>
        [.. (await connection.CallAsync<MetadataResponse>(request)).Brokers.Select(broker => broker.NodeId).Order()];
}
