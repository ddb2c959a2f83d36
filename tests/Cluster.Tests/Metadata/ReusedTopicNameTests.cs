using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Restore;

namespace Baton.Cluster.Tests.Metadata;

/// <summary>A topic's name is used again, also while the gateway is frozen. Its clients keep running.</summary>
public sealed class ReusedTopicNameTests
{
    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1 };
    private static readonly TimeSpan Freeze = TimeSpan.FromSeconds(20);

    [Fact, Tier(Tier.Nightly)]
    public Task A_frozen_gateway_uses_the_new_topic_and_not_the_one_that_was_restored_under_another_name() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            var a = cluster.A.Client;
            var topicId = (await a.RunAsync(new CreateTopic("orders", 1, 1))).FirstLsn;
            var producer = new Producer(new KafkaClient(cluster, "producer", new ClientOptions()), id: null);
            await producer.SendAsync("orders", 0, new Message(-1, "key", "old"));

            // The first change ends the polls in flight, so the gateway never sees a route without the channel.
            cluster.A.Gateways[0].Pause(Freeze);
            await RunAtCoordinatorAsync(
                a,
                new CreateTopic("unrelated", 1, 1),
                new DeleteTopic("orders"),
                new RestoreTopic("orders", topicId, "orders-old"),
                new CreateTopic("orders", 1, 1));
            await producer.SendAsync("orders", 0, new Message(-1, "key", "new"));

            Assert.Equal(["new"], await ConsumeAsync(cluster, "orders"));
            Assert.Equal(["old"], await ConsumeAsync(cluster, "orders-old"));
        });

    [Fact]
    public Task A_leader_and_a_gateway_that_were_both_frozen_acknowledge_nothing_for_the_deleted_topic() =>
        TestCluster.RunAsync(Plan, async cluster =>
        {
            var a = cluster.A.Client;
            await a.RunAsync(new CreateTopic("clicks", 1, 1));
            var coordinator = await a.LeaderAsync(MetadataChannel.Name);
            var other = cluster.A.Nodes.Single(node => node != coordinator);
            await a.MoveAsync("clicks-0", other);
            var producer = new Producer(new KafkaClient(cluster, "producer", new ClientOptions()), id: null);
            await producer.SendAsync("clicks", 0, new Message(-1, "key", "old"));

            cluster.A.Gateways[0].Pause(Freeze);
            other.Pause(Freeze);
            await RunAtCoordinatorAsync(a, new DeleteTopic("clicks"), new CreateTopic("clicks", 1, 1));
            await producer.SendAsync("clicks", 0, new Message(-1, "key", "new"));

            Assert.Equal(["new"], await ConsumeAsync(cluster, "clicks"));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task An_http_path_follows_the_name_of_its_topic() => TestCluster.RunAsync(Plan, async cluster =>
    {
        var a = cluster.A.Client;
        var topicId = (await a.RunAsync(new CreateTopic("views", 1, 1))).FirstLsn;
        await a.AppendAsync("views-0", "old");
        await a.RunAsync(new DeleteTopic("views"));
        await a.RunAsync(new CreateTopic("views", 1, 1));
        await a.AppendAsync("views-0", "new");

        await a.RunAsync(new RestoreTopic("views", topicId, "views-old"));
        await a.AppendAsync("views-old-0", "continued");
        cluster.A.Gateways[0].Kill(TimeSpan.FromSeconds(1));
        Assert.Equal(200, await a.CommitAsync("views-0", await a.BeginAsync("views-0", "hello")));

        Assert.Equal(("new hello", "old continued"), (await a.TextsAsync("views-0"), await a.TextsAsync("views-old-0")));
        Assert.Equal(["new", "hello"], await ConsumeAsync(cluster, "views"));
        Assert.Equal(["old", "continued"], await ConsumeAsync(cluster, "views-old"));
        await a.RunAsync(new DeleteTopic("views"));
        await cluster.EventuallyAsync(
            "the path is gone", async () => (await a.SendAsync<ReadResponse>("channels/views-0/messages")).Status == 404);
    });

    /// <summary>One request for each command, all while the gateway is frozen.</summary>
    private static async Task RunAtCoordinatorAsync(RegionClient a, params MetadataCommand[] commands)
    {
        var coordinator = await a.LeaderAsync(MetadataChannel.Name);
        foreach (var command in commands)
        {
            _ = (await a.CallAsync<object>(coordinator.Host, "metadata/commands", new MetadataCommandsRequest([command]))).Value;
        }

        Assert.True(a.Region.Gateways[0].Process.IsPaused);
    }

    private static async Task<IEnumerable<string>> ConsumeAsync(TestCluster cluster, string topic)
    {
        var client = new KafkaClient(cluster, $"consumer-{topic}", new ClientOptions());
        var partition = Partition.Of(await client.RetryAsync(() => client.TopicAsync(topic))).Single();
        return (await Consumer.ReadAllAsync(client, partition)).Messages.Select(message => message.Value);
    }
}
