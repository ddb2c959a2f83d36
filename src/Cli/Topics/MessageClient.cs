using System.Globalization;
using Baton.Cli.Clusters;
using Baton.Core.Api;

namespace Baton.Cli.Topics;

/// <summary>Produces to a topic and reads it, through the gateway. A call is retried for about a minute.</summary>
internal sealed class MessageClient(ClusterApi cluster, string topic)
{
    private readonly CallRetries _retries = new(TimeSpan.FromMinutes(1));
    private readonly string _producerId = $"baton-cli-{Machine.Ids.NewGuid():N}";
    private long _sequence;

    /// <summary>What reads and searches add to their query: see <see cref="SearchOptions.FilterOf"/>.</summary>
    public string Filter { get; init; } = "";

    public async Task<TopicView> DescribeAsync(CancellationToken ct) =>
        (await _retries.RunAsync(end => TopicListing.ReadAsync(cluster, topic, end), ct)).Topics[0];

    public async Task<MessagePage> ReadAsync(int partition, string offset, int max, CancellationToken ct)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"{PathOf(partition)}?offset={offset}&max={max}&decode=true{Filter}");
        return await _retries.RunAsync(end => cluster.GatewayAsync<MessagePage>(HttpMethod.Get, path, null, end), ct);
    }

    public async Task<SearchPage> SearchAsync(string query, long maxBytes, CancellationToken ct)
    {
        var path = string.Create(
            CultureInfo.InvariantCulture, $"topics/{Uri.EscapeDataString(topic)}/search?max=1000&maxBytes={maxBytes}{query}{Filter}");
        return await _retries.RunAsync(end => cluster.GatewayAsync<SearchPage>(HttpMethod.Get, path, null, end), ct);
    }

    /// <summary>Appends the messages once, however often they are sent. One call at a time.</summary>
    public Task<ProducedMessages> ProduceAsync(int partition, IReadOnlyList<NewMessage> messages, CancellationToken ct)
    {
        var request = new ProduceMessagesRequest(messages, new ProducerStamp(_producerId, ++_sequence));
        return _retries.RunAsync(end => cluster.GatewayAsync<ProducedMessages>(HttpMethod.Post, PathOf(partition), request, end), ct);
    }

    private string PathOf(int partition) =>
        string.Create(CultureInfo.InvariantCulture, $"topics/{Uri.EscapeDataString(topic)}/partitions/{partition}/messages");
}
