using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Gateway.Cluster;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Requests that name a topic by its id. Topics are created and deleted at the node, as another gateway would.</summary>
public sealed class TopicIdTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task A_gateway_that_has_never_seen_a_topic_describes_and_reads_it_by_its_id() => KafkaScenario.RunAsync(async s =>
    {
        var id = await CreateElsewhereAsync(s, 2);
        Assert.Null(Directory(s).Cached("t"));

        var described = await DescribeAsync(s, new(id, ""));

        Assert.Equal((KafkaError.None, "t", id, 2), (described.Error, described.Name, described.TopicId, described.Partitions.Count));
        Assert.Equal(id, (await DescribeAsync(s, new("t"))).TopicId);

        Directory(s).Forget("t");
        Assert.Equal((KafkaError.None, true), await FetchAsync(s, id));
        Assert.Equal((KafkaError.UnknownTopicOrPartition, false), await FetchAsync(s, id, partition: 2));
    });

    [Fact]
    public Task An_id_that_no_topic_has_is_unknown_and_has_no_name() => KafkaScenario.RunAsync(async s =>
    {
        foreach (var id in new[] { Guid.NewGuid(), Guid.Empty })
        {
            var described = await DescribeAsync(s, new(id, null));

            Assert.Equal((KafkaError.UnknownTopicId, null, id), (described.Error, described.Name, described.TopicId));
            Assert.Equal((KafkaError.UnknownTopicId, false), await FetchAsync(s, id));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_id_of_a_deleted_topic_never_reads_a_new_topic_of_its_name() => KafkaScenario.RunAsync(async s =>
    {
        var old = await CreateElsewhereAsync(s, 2);
        Assert.Equal((KafkaError.None, true), await FetchAsync(s, old));

        await RunElsewhereAsync(s, new DeleteTopic("t"));
        var id = await CreateElsewhereAsync(s, 1);

        Assert.Equal((KafkaError.UnknownTopicId, false), await FetchAsync(s, old));
        Assert.Equal(KafkaError.UnknownTopicId, (await DescribeAsync(s, new(old, null))).Error);
        Assert.Equal((KafkaError.None, true), await FetchAsync(s, id));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_gateway_forgets_a_topic_that_was_deleted_elsewhere_without_being_asked_for_it() => KafkaScenario.RunAsync(async s =>
    {
        await CreateElsewhereAsync(s, 2);
        await DescribeAsync(s, new("t"));
        Assert.NotNull(Directory(s).Cached("t"));

        await RunElsewhereAsync(s, new DeleteTopic("t"));

        await s.Cluster.UntilAsync("the topic is forgotten", () => Directory(s).Cached("t") is null);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_is_deleted_by_its_id_although_the_gateway_has_missed_its_restore() => KafkaScenario.RunAsync(async s =>
    {
        var id = await CreateElsewhereAsync(s, 1);
        var deleted = (await s.Http.TopicsAsync()).Single();
        await s.Cluster.Operator.InsistAsync("topics delete t --yes");
        await s.Cluster.Operator.InsistAsync("topics restore t");
        await DescribeAsync(s, new("t"));
        Directory(s).Remember(deleted);

        Assert.Empty(await s.Client.ErrorsAsync(new DeleteTopicsRequest([new(null, id)], [], 30_000)));

        Assert.Empty(await s.Http.TopicsAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_id_is_not_called_unknown_while_the_metadata_has_no_leader() => KafkaScenario.RunAsync(async s =>
    {
        await s.Client.CallAsync<MetadataResponse>(new MetadataRequest(null));
        var id = await CreateElsewhereAsync(s, 1);

        s.Node.KillForNow();

        Assert.Equal((KafkaError.None, false), await FetchAsync(s, id));
        Assert.Equal(KafkaError.LeaderNotAvailable, (await DescribeAsync(s, new(id, null))).Error);
    });

    private static TopicDirectory Directory(KafkaScenario s) => s.Gateway.Service<TopicDirectory>();

    /// <summary>Creates the topic, with a message in its first partition.</summary>
    private static async Task<Guid> CreateElsewhereAsync(KafkaScenario s, int partitions)
    {
        var view = (await RunElsewhereAsync(s, new CreateTopic("t", partitions))).Topics!.Single();
        var channel = view.Partitions[0].Channel;
        await s.Cluster.EventuallyAsync($"{channel} takes a message", async () => (await s.Node.TryAppendAsync(channel)).IsSuccess);
        await s.Cluster.UntilAsync("the gateway has the route", () => s.Gateway.Service<RouteTable>().Find(channel)?.Leader is not null);
        return Directory(s).IdOf(new KnownTopic(view, []));
    }

    private static async Task<MetadataCommandsResponse> RunElsewhereAsync(KafkaScenario s, MetadataCommand command) =>
        (await s.Node.PostAsync<MetadataCommandsResponse>("metadata/commands", new MetadataCommandsRequest([command]))).Value;

    private static async Task<TopicMetadata> DescribeAsync(KafkaScenario s, MetadataRequestTopic topic) =>
        (await s.Client.CallAsync<MetadataResponse>(new MetadataRequest([topic]))).Topics.Single();

    private static async Task<(KafkaError Error, bool HasRecords)> FetchAsync(KafkaScenario s, Guid id, int partition = 0)
    {
        var topic = (await s.Client.CallAsync<FetchResponse>(FetchOf(0) with { Topics = [new("", id, [At(partition)])] })).Topics.Single();
        Assert.Equal(id, topic.TopicId);
        return (topic.Partitions[0].Error, !topic.Partitions[0].Records.IsEmpty);
    }
}
