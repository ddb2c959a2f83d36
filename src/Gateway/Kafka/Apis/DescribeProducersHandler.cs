using Baton.Core.Access;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Naming;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DescribeProducers: asks each partition's leader.</summary>
internal sealed class DescribeProducersHandler(TopicDirectory topics, LeaderCalls leaders, PairRouter router, KnownNames names)
    : IKafkaHandler<DescribeProducersRequest, DescribeProducersResponse>
{
    private const int CallsInFlight = 16;

    public VersionRange Versions => new(0, 0);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(DescribeProducersRequest request, RequestContext context) => new(State.Topics | State.Records);

    public AuditAuthor AuthorOf(DescribeProducersRequest request) => AuditAuthor.None;

    public async Task<DescribeProducersResponse> AuthorizeAsync(
        DescribeProducersRequest request, Authorizer<DescribeProducersRequest, DescribeProducersResponse> user)
    {
        var results = await EachAsync(
            request.Topics,
            t => user.OnTopic(AclOperation.Read, t.Name) ? null : Failed(t, TopicDenied, user.Lacks(AclOperation.Read)),
            async rest => (await user.PassAsync(request with { Topics = rest })).Topics);
        return new(0, results);
    }

    public DescribeProducersResponse ErrorResponse(DescribeProducersRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Topics.Select(t => Failed(t, error, message))]);

    public async Task<DescribeProducersResponse> HandleAsync(DescribeProducersRequest request, RequestContext context)
    {
        var ct = context.Aborted;
        var described = new List<TopicProducers>();
        foreach (var topic in request.Topics)
        {
            var partitions = new List<PartitionProducers>();
            var lookup = new Lazy<Task<KnownTopic?>>(() => LookUpAsync(topic.Name, ct));
            foreach (var some in topic.Partitions.Chunk(CallsInFlight))
            {
                partitions.AddRange(await Task.WhenAll(some.Select(p => DescribeAsync(lookup.Value, p, ct))));
            }

            described.Add(new TopicProducers(topic.Name, partitions));
        }

        return new DescribeProducersResponse(0, described);
    }

    private static TopicProducers Failed(TopicPartitions topic, KafkaError error, string? message) =>
        new(topic.Name, [.. topic.Partitions.Select(p => new PartitionProducers(p, error, message, []))]);

    // The coordinator has no epoch that a client could use.
    private static ActiveProducer Of(KnownProducer p) => new(p.ProducerId, p.Epoch, p.LastSequence, p.LastWriteMs, -1, p.OpenFromLsn - 1);

    private async Task<KnownTopic?> LookUpAsync(string topic, CancellationToken ct)
    {
        await router.CheckAdminAsync(topic, ct);
        return await topics.LookUpAsync(topic, ct);
    }

    private async Task<PartitionProducers> DescribeAsync(Task<KnownTopic?> lookup, int partition, CancellationToken ct)
    {
        try
        {
            var topic = await lookup;
            if (topic?.Find(partition) is not { Channel: var channel, TopicId: var topicId })
            {
                return new PartitionProducers(partition, KafkaError.UnknownTopicOrPartition, null, []);
            }

            var route = TransactionRoutes.ReadChannelProducers.At(channel);
            var known = await leaders.OfTopic(topicId).GetAsync(channel, route, QueryString.Empty, ct);
            return known is null
                ? new PartitionProducers(partition, KafkaError.UnknownTopicOrPartition, null, [])
                : new PartitionProducers(partition, KafkaError.None, null, [.. known.Producers.Select(Of)]);
        }
        catch (ApiException e)
        {
            return new PartitionProducers(partition, e.ToPartitionError(), names.Text.WithNames(e.Message), []);
        }
    }
}
