using System.Net;
using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>Asks the leader of a channel, or without one that of the catalogue, as an HTTP client of this gateway does.</summary>
internal sealed class LeaderCalls(Forwarder forwarder, Outages outages, IOptions<GatewaySettings> settings)
{
    /// <summary>A read has found the metadata unavailable, and none has succeeded since. Callers do without it if they can.</summary>
    public bool IsMetadataUnavailable => outages.Since(OutageKind.MetadataReads, MetadataChannel.Name) is not null;

    /// <summary>How long a call is held; null for <c>Gateway:HoldMs</c>.</summary>
    private TimeSpan? Hold { get; init; }

    /// <summary>The <see cref="ForwardedRequest.Slack"/> of a POST.</summary>
    private TimeSpan Slack { get; init; }

    /// <summary>The topic that the channel must carry.</summary>
    private long[]? TopicIds { get; init; }

    /// <summary>The same calls for a partition. Its leader responds NotFound if the channel carries another topic.</summary>
    public LeaderCalls OfTopic(long topicId) => new(forwarder, outages, settings) { Hold = Hold, Slack = Slack, TopicIds = [topicId] };

    /// <summary>The same calls for a request with a timeout of its own. A call is retried until then, with the same sequence.</summary>
    public LeaderCalls Within(TimeSpan hold, TimeSpan slack) => new(forwarder, outages, settings) { Hold = hold, Slack = slack };

    /// <summary>What is at <paramref name="route"/>; null where nothing is.</summary>
    /// <exception cref="ApiException">No answer in time, or a refusal.</exception>
    public async Task<T?> GetAsync<T>(string? channel, HttpRoute<T> route, QueryString query, CancellationToken ct)
        where T : class
    {
        var request = GetOf(channel, route, query) with { OnOutage = channel is null && Hold is null ? BeginMetadataOutage : null };
        using var answer = await AskAsync(request, ct);
        return answer.Status == HttpStatusCode.NotFound ? null : await ReadAsync<T>(answer, ct);
    }

    /// <summary>The answer to <paramref name="route"/>, which may be sent more than once: an append gets a stamp for that.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public async Task<T> PostAsync<T>(string? channel, HttpRoute<T> route, bool isAppend, CancellationToken ct)
    {
        var content = new RepeatableBody(JsonSerializer.SerializeToUtf8Bytes(route.Body, BatonJson.Options), "application/json");
        var request = new ForwardedRequest(route.Method, channel, route.Target, QueryString.Empty, content)
        {
            IsAppend = isAppend,
            Author = RequestAuthor.Current,
            Slack = Slack,
        };
        using var answer = await AskAsync(request, ct);
        return await ReadAsync<T>(answer, ct);
    }

    private static ForwardedRequest GetOf(string? channel, HttpRoute route, QueryString query) =>
        new(route.Method, channel, route.Target, query, new RepeatableBody(ReadOnlyMemory<byte>.Empty, null));

    private void BeginMetadataOutage()
    {
        // The page behind the last topic is empty.
        var probe = GetOf(null, MetadataRoutes.ListTopics, QueryString.Create("after", "~"));
        outages.Begin(OutageKind.MetadataReads, MetadataChannel.Name, ct => forwarder.IsAvailableAsync(probe, ct));
    }

    private Task<NodeAnswer> AskAsync(ForwardedRequest request, CancellationToken ct) =>
        forwarder.AnswerAsync(request with { TopicIds = TopicIds }, Hold ?? TimeSpan.FromMilliseconds(settings.Value.HoldMs), ct);

    private static async Task<T> ReadAsync<T>(NodeAnswer answer, CancellationToken ct)
    {
        answer.ThrowIfRefused();
        return JsonSerializer.Deserialize<T>((await answer.BodyAsync(ct)).Span, BatonJson.Options)!;
    }
}
