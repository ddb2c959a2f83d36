using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Gateway.Kafka.Topics;
using Baton.Gateway.Routing;
using Baton.Gateway.Tests.Harness;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Microsoft.Extensions.DependencyInjection;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Tests.Kafka;

public sealed class TopicIdTests : IAsyncLifetime
{
    private const string Topic = "t";

    private KafkaScene _scene = null!;
    private RawClient _client = null!;

    public async Task InitializeAsync()
    {
        _scene = await KafkaScene.StartAsync();
        _client = await RawClient.ConnectAsync(_scene.Port);
        _client.FetchesById = true;
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _scene.DisposeAsync();
    }

    [Fact]
    public async Task A_gateway_that_has_never_seen_a_topic_describes_and_reads_it_by_its_id()
    {
        var id = await CreateElsewhereAsync(2);
        var described = await DescribeAsync(new(id, ""));

        Assert.Equal((KafkaError.None, Topic, id, 2), (described.Error, described.Name, described.TopicId, described.Partitions.Count));
        Assert.Equal(id, (await DescribeAsync(new(Topic))).TopicId);

        _scene.Gateway.Services.GetRequiredService<TopicDirectory>().Forget(Topic);
        Assert.Equal((KafkaError.None, true), await FetchAsync(id));
        Assert.Equal((KafkaError.UnknownTopicOrPartition, false), await FetchAsync(id, partition: 2));
    }

    [Fact]
    public async Task An_id_that_no_topic_has_is_unknown_and_has_no_name()
    {
        foreach (var id in new[] { Guid.NewGuid(), Guid.Empty })
        {
            var described = await DescribeAsync(new(id, null));

            Assert.Equal((KafkaError.UnknownTopicId, null, id), (described.Error, described.Name, described.TopicId));
            Assert.Equal((KafkaError.UnknownTopicId, false), await FetchAsync(id));
        }
    }

    [Fact]
    public async Task The_id_of_a_deleted_topic_never_reads_a_new_topic_of_its_name()
    {
        var old = await CreateElsewhereAsync(2);
        Assert.Equal((KafkaError.None, true), await FetchAsync(old));

        await WriteAsync(new DeleteTopic(Topic));
        var id = await CreateElsewhereAsync(1);

        Assert.Equal((KafkaError.UnknownTopicId, false), await FetchAsync(old));
        Assert.Equal(KafkaError.UnknownTopicId, (await DescribeAsync(new(old, null))).Error);
        Assert.Equal((KafkaError.None, true), await FetchAsync(id));
    }

    [Fact]
    public async Task A_gateway_forgets_a_topic_that_was_deleted_elsewhere_without_being_asked_for_it()
    {
        var directory = _scene.Gateway.Services.GetRequiredService<TopicDirectory>();
        await CreateElsewhereAsync(2);
        await DescribeAsync(new(Topic));
        Assert.NotNull(directory.Cached(Topic));

        await WriteAsync(new DeleteTopic(Topic));

        var demand = _scene.Gateway.Services.GetRequiredService<RouteDemand>();
        demand.Enter();
        await Eventually.HoldsAsync(() => directory.Cached(Topic) is null, "the topic is forgotten");
        demand.Leave();
    }

    [Fact]
    public async Task A_topic_is_deleted_by_its_id_although_the_gateway_has_missed_its_restore()
    {
        var deleted = _scene.Change([new CreateTopic(Topic)]).Topics!.Single();
        _scene.Change([new RegisterNode("n1", _scene.Node.Address, 1), new AssignPartition(Topic, 0, "t-0", ["n1"], "n1", 1)]);
        _scene.Change([new SoftDeleteTopic(Topic, "a"), new RestoreTopic(Topic, deleted.TopicId)]);
        await DescribeAsync(new(Topic));
        var directory = _scene.Gateway.Services.GetRequiredService<TopicDirectory>();
        var id = directory.IdOf(directory.Remember(deleted));

        var response = await _client.AskAsync<DeleteTopicsRequest, DeleteTopicsResponse>(new([new(null, id)], [], 30_000));

        Assert.Equal(KafkaError.None, response.Topics.Single().Error);
    }

    [Fact]
    public async Task An_id_is_not_called_unknown_while_the_metadata_has_no_leader()
    {
        await _client.AskAsync<MetadataRequest, MetadataResponse>(new(null));
        var id = await CreateElsewhereAsync(1);
        _scene.Fault = async (context, request) =>
        {
            var isAway = request.Path.StartsWith("/metadata", StringComparison.Ordinal);
            await (isAway ? FakeNode.Refused(context, ApiErrorCode.Internal) : Task.CompletedTask);
            return isAway;
        };

        Assert.Equal((KafkaError.None, false), await FetchAsync(id));
        Assert.Equal(KafkaError.LeaderNotAvailable, (await DescribeAsync(new(id, null))).Error);
    }

    [Fact]
    public async Task A_running_producer_learns_that_a_recreated_topic_has_fewer_partitions()
    {
        await CreateElsewhereAsync(3);
        using var producer = new Clients(_scene.Servers).Producer(c => c.TopicMetadataRefreshIntervalMs = 200);
        await producer.ProduceAsync(new Confluent.Kafka.TopicPartition(Topic, 2), Clients.Message("old"));

        await WriteAsync(new DeleteTopic(Topic));
        await CreateElsewhereAsync(1);

        await Eventually.HoldsAsync(
            async () => await Record.ExceptionAsync(
                () => producer.ProduceAsync(new Confluent.Kafka.TopicPartition(Topic, 2), Clients.Message("lost")))
                is Confluent.Kafka.KafkaException { Error.Code: Confluent.Kafka.ErrorCode.Local_UnknownPartition },
            "the producer knows that the partition is gone");
        Assert.Equal(0, (await producer.ProduceAsync(Topic, Clients.Message("new"))).Partition.Value);
    }

    /// <summary>Creates the topic as another gateway would, with a batch in its first partition.</summary>
    private async Task<Guid> CreateElsewhereAsync(int partitions)
    {
        var view = (await WriteAsync(new CreateTopic(Topic, partitions))).Topics!.Single();
        var channel = view.Partitions[0].Channel;
        _scene.Logs[channel].Append(RecordBatch.Of([new KafkaRecord(0, 1_000, null, new byte[1], [])]), stamp: null);
        var demand = _scene.Gateway.Services.GetRequiredService<RouteDemand>();
        var routes = _scene.Gateway.Services.GetRequiredService<RouteTable>();
        demand.Enter();
        await Eventually.HoldsAsync(() => routes.Find(channel) is not null, "the gateway has the route");
        demand.Leave();
        return _scene.Gateway.Services.GetRequiredService<TopicDirectory>().IdOf(new KnownTopic(view, []));
    }

    private Task<MetadataCommandsResponse> WriteAsync(MetadataCommand command) =>
        _scene.Gateway.Services.GetRequiredService<Catalogue>().WriteAsync(command, CancellationToken.None);

    private async Task<TopicMetadata> DescribeAsync(MetadataRequestTopic topic) =>
        (await _client.AskAsync<MetadataRequest, MetadataResponse>(new([topic]))).Topics.Single();

    private async Task<(KafkaError Error, bool HasRecords)> FetchAsync(Guid id, int partition = 0)
    {
        var request = new FetchRequest(-1, 0, 1, 1_000, 0, 0, -1, [new("", id, [new(partition, -1, 0, -1, -1, 1_000)])], [], "");
        var topic = (await _client.AskAsync<FetchRequest, FetchResponse>(request)).Topics.Single();
        Assert.Equal(id, topic.TopicId);
        return (topic.Partitions[0].Error, !topic.Partitions[0].Records.IsEmpty);
    }
}
