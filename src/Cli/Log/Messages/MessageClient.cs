using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;

namespace Baton.Cli.Log.Messages;

/// <summary>Produces to a topic and reads it, through the gateway. A call is retried for about a minute.</summary>
internal sealed class MessageClient(ClusterApi cluster, string topic)
{
    private readonly CallRetries _retries = new(TimeSpan.FromMinutes(1));
    private readonly string _producerId = $"baton-cli-{Machine.Ids.NewGuid():N}";
    private long _sequence;
    private volatile bool _hasSeenSchemaId;

    /// <summary>What reads and searches add to their query: see <see cref="SearchOptions.FilterOf"/>.</summary>
    public string Filter { get; init; } = "";

    public async Task<TopicView> DescribeAsync(CancellationToken ct) =>
        (await _retries.RunAsync(end => TopicListing.ReadAsync(cluster, topic, end), ct)).Topics[0];

    /// <summary>Has the gateway decode only a topic that needs it, since that doubles a page and the work on it.</summary>
    public async Task<MessagePage> ReadAsync(int partition, string offset, int max, CancellationToken ct)
    {
        var route = MessageRoutes.ConsumeMessages.At(topic).At(partition).With(InQuery.Offset, offset).With(InQuery.Max, max);
        if (Filter.Length == 0 && !_hasSeenSchemaId)
        {
            var page = await _retries.RunAsync(end => cluster.GatewayAsync(route, end), ct);
            if (!page.Messages.Any(message => message.HasSchemaId()))
            {
                return page;
            }

            _hasSeenSchemaId = true;
        }

        var decoding = route.WithFlag(InQuery.Decode).WithQuery(Filter);
        return await _retries.RunAsync(end => cluster.GatewayAsync(decoding, end), ct);
    }

    public async Task<SearchPage> SearchAsync(string query, long maxBytes, CancellationToken ct)
    {
        var route = MessageRoutes.SearchMessages.At(topic)
            .With(InQuery.Max, 1000)
            .With(InQuery.MaxBytes, maxBytes)
            .WithQuery(query)
            .WithQuery(Filter);
        return await _retries.RunAsync(end => cluster.GatewayAsync(route, end), ct);
    }

    /// <summary>Appends the messages once, however often they are sent. One call at a time.</summary>
    public Task<ProducedMessages> ProduceAsync(int partition, IReadOnlyList<NewMessage> messages, CancellationToken ct)
    {
        var request = new ProduceMessagesRequest(messages, new ProducerStamp(_producerId, ++_sequence));
        var route = MessageRoutes.ProduceMessages.At(topic).At(partition).Sending(request);
        return _retries.RunAsync(end => cluster.GatewayAsync(route, end), ct);
    }
}
