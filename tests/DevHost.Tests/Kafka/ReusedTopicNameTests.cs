using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;
using Baton.DevHost.Tests.Mirror;
using Baton.Testing;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>A topic's name is used again while a second gateway is stopped with SIGSTOP. Its clients keep running.</summary>
[Collection(nameof(RunsAlone))]
public sealed class ReusedTopicNameTests(ReusedTopicNameTests.TwoNodes fixture) : IClassFixture<ReusedTopicNameTests.TwoNodes>
{
    private static readonly TimeSpan Patience = OneCluster.Patience;

    private LocalCluster Cluster => fixture.Cluster;

    [LongFact]
    public async Task A_paused_gateway_writes_and_reads_the_new_topic_and_not_the_one_that_was_restored_under_another_name()
    {
        await using var gateway = Cluster.StartFurtherGateway(2);
        var servers = (await Cluster.KafkaOfAsync(gateway, default)).ToString();
        var topicId = await CreateAsync("orders");
        using var producer = Producer(servers);
        await producer.ProduceAsync("orders", new() { Value = "old" });

        // The first change ends the polls in flight, so the gateway never sees a route without the channel.
        await gateway.FreezeAsync(default);
        await CreateAsync("unrelated");
        await Cluster.RunAsync(new DeleteTopic("orders"));
        await Cluster.RunAsync(new RestoreTopic("orders", topicId, "orders-old"));
        await CreateAsync("orders");
        await gateway.ThawAsync(default);
        await producer.ProduceAsync("orders", new() { Value = "new" });

        Assert.Equal(["new"], Read(servers, "orders"));
        Assert.Equal(["old"], Read(servers, "orders-old"));
    }

    [LongFact]
    public async Task A_leader_and_a_gateway_that_were_both_paused_acknowledge_nothing_for_the_deleted_topic()
    {
        await using var gateway = Cluster.StartFurtherGateway(3);
        var servers = (await Cluster.KafkaOfAsync(gateway, default)).ToString();
        await CreateAsync("clicks");
        var channels = (await Cluster.Client.TopologyAsync(default)).Channels;
        var other = 1 - Cluster.NodeIndex(channels.Single(c => c.Name == Core.Cluster.MetadataChannel.Name).Leader!);
        var otherId = (await Cluster.Client.TopologyAsync(default)).Nodes.Single(n => Cluster.NodeIndex(n.NodeId) == other).NodeId;
        await Cluster.Client.MoveAsync("clicks-0", otherId, default);
        await MirrorClient.UntilAsync(
            "the other node leads it",
            async () => (await Cluster.Client.TopologyAsync(default)).Channels.Single(c => c.Name == "clicks-0").Leader == otherId);
        using var producer = Producer(servers);
        await producer.ProduceAsync("clicks", new() { Value = "old" });

        await Task.WhenAll(gateway.FreezeAsync(default), Cluster.FreezeNodeAsync(other, default));
        await Cluster.RunAsync(new DeleteTopic("clicks"));
        await CreateAsync("clicks");
        var sent = producer.ProduceAsync("clicks", new() { Value = "new" });
        await Task.WhenAll(gateway.ThawAsync(default), Cluster.ThawNodeAsync(other, default));
        await sent;

        Assert.Equal(["new"], Read(servers, "clicks"));
        await Cluster.Client.WaitForNodesAsync(2, Patience, default);
    }

    [LongFact]
    public async Task An_http_path_follows_the_name_of_its_topic()
    {
        var (topicId, servers) = (await CreateAsync("views"), Cluster.Kafka.ToString());
        await Cluster.AppendAsync("views-0", "old");
        await Cluster.RunAsync(new DeleteTopic("views"));
        await CreateAsync("views");
        await Cluster.AppendAsync("views-0", "new");

        await Cluster.RunAsync(new RestoreTopic("views", topicId, "views-old"));
        await Cluster.AppendAsync("views-old-0", "continued");
        await Cluster.KillGatewayAsync();
        await Cluster.StartGatewayAsync(default);
        Assert.Equal(200, await Cluster.CommitAsync("views-0", await Cluster.BeginAsync("views-0", "hello")));

        Assert.Equal(("new hello", "old continued"), (await Cluster.TextsAsync("views-0"), await Cluster.TextsAsync("views-old-0")));
        Assert.Equal(["new", "hello"], Read(servers, "views"));
        Assert.Equal(["old", "continued"], Read(servers, "views-old"));
        await Cluster.RunAsync(new DeleteTopic("views"));
        await MirrorClient.UntilAsync(
            "the path is gone", async () => (await Cluster.SendAsync<ReadResponse>("channels/views-0/messages", null)).Status == 404);
    }

    private static IProducer<Null, string> Producer(string servers) =>
        new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = servers, EnableIdempotence = false }).Build();

    private static List<string> Read(string servers, string topic)
    {
        var config = new ConsumerConfig { BootstrapServers = servers, GroupId = "g", EnablePartitionEof = true, EnableAutoCommit = false };
        using var consumer = new ConsumerBuilder<Ignore, string>(config).Build();
        consumer.Assign(new TopicPartitionOffset(topic, 0, Offset.Beginning));
        var values = new List<string>();
        while (consumer.Consume(Patience) is { IsPartitionEOF: false } result)
        {
            values.Add(result.Message.Value);
        }

        return values;
    }

    private async Task<long> CreateAsync(string topic) => (await Cluster.TryAsync(new CreateTopic(topic, 1, 1))).Value.FirstLsn;

    public sealed class TwoNodes : KafkaCluster
    {
        public override Task InitializeAsync() => Sampled.All ? StartAsync() : Task.CompletedTask;

        protected override LocalClusterOptions Options(LocalClusterOptions options) => base.Options(options) with { Nodes = 2 };
    }
}
