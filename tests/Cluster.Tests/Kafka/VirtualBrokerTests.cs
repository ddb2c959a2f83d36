using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>A gateway with three broker ids.</summary>
public sealed class VirtualBrokerTests
{
    private static readonly string[] Settings = ["Kafka:BrokerIds=3", "Kafka:AdvertisedHost=127.0.0.1", "Kafka:AdvertisedPort=9092"];

    [Fact]
    public Task Metadata_and_DescribeCluster_list_the_brokers_for_the_client_id() => KafkaScenario.RunAsync(Settings, async s =>
    {
        await s.CreateTopicAsync("t", 18);
        await AssertBrokersAsync(null, 3);
        await AssertBrokersAsync("rdkafka", 3);
        await AssertBrokersAsync("adminclient-1", 1);

        await s.Gateway.RestartWithAsync("Kafka:SingleBrokerClients=,");
        await AssertBrokersAsync("adminclient-1", 3);

        await s.Gateway.RestartWithAsync("Kafka:SingleBrokerClients=admin, consumer");
        await AssertBrokersAsync("OrdersConsumer", 1);

        async Task AssertBrokersAsync(string? clientId, int count)
        {
            Broker[] all = [new(1, "127.0.0.1", 9092), new(9, "Localhost", 9092), new(17, "lOcalhost", 9092)];
            using var client = await s.ConnectAsync();
            client.ClientId = clientId;

            var metadata = await client.MetadataAsync("t");
            var cluster = await client.CallAsync<DescribeClusterResponse>(new DescribeClusterRequest(false));

            Assert.Equal(all[..count], metadata.Brokers);
            Assert.Equal(all[..count], cluster.Brokers.Select(b => new Broker(b.NodeId, b.Host, b.Port)));
            Assert.Equal(all[..count].Select(b => b.NodeId), metadata.Topics[0].Partitions.Select(p => p.LeaderId).Distinct().Order());
            Assert.Equal((1, 1), (metadata.ControllerId, await client.CoordinatorAsync(keyType: 0)));
        }
    });

    [Fact]
    public Task A_replica_assignment_may_name_any_listed_broker() => KafkaScenario.RunAsync(Settings, async s =>
    {
        Assert.Equal([KafkaError.InvalidReplicaAssignment], await s.Client.ErrorsAsync(AssignedTo(25)));
        Assert.Empty(await s.Client.ErrorsAsync(AssignedTo(17)));

        static CreateTopicsRequest AssignedTo(int broker) => new([new("assigned", -1, -1, [new(0, [broker])], [])], 60_000, false);
    });
}
