using System.Globalization;
using System.Net;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Metadata;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Http;

/// <summary>Sends an HTTP client's request to the leader of a partition, which it names as Kafka's clients do.</summary>
/// <remarks>Its errors say whether the topic exists, so the caller's right must have been checked.</remarks>
internal sealed class PartitionCalls(
    TopicDirectory topics, Forwarder forwarder, RouteTable routes, RouteDemand demand,
    IOptions<GatewaySettings> settings, TimeProvider time)
{
    /// <summary>The cached topic may have been replaced, and a missing one may have been created meanwhile.</summary>
    private const int MaxLookups = 2;

    private TimeSpan HoldTime => TimeSpan.FromMilliseconds(settings.Value.HoldMs);

    /// <summary>The leader's response. The request is sent to <paramref name="route"/> at the partition's channel.</summary>
    /// <exception cref="ApiException">NotFound; or as <see cref="Forwarder.AnswerAsync"/>.</exception>
    public async Task<NodeAnswer> SendAsync(string topic, int partition, HttpRoute route, ForwardedRequest request, CancellationToken ct)
    {
        for (var lookups = 0; lookups < MaxLookups && KafkaNames.IsValid(topic); lookups++)
        {
            var known = await topics.FindAsync(topic, partition, ct);
            var addressed = known is null
                ? await ToUnknownAsync(topic, partition, route, request, ct)
                : request with { Channel = known.Channel, Path = route.At(known.Channel).Target, TopicIds = [known.TopicId] };
            if (addressed is not null && await UnlessNotFoundAsync(addressed, ct) is { } response)
            {
                return response;
            }

            if (known is not null)
            {
                topics.Forget(known);
            }
        }

        var detail = await topics.LookUpAsync(topic, ct) switch
        {
            null => $"there is no topic '{Names.Shown(topic)}': create it with `baton topics create`",
            { Partitions.Count: var count } when partition >= count =>
                $"topic {topic} has no partition {partition}: its last is {count - 1}",
            _ => $"the leader of {topic}-{partition} does not serve this route: upgrade the nodes to the gateway's version",
        };
        throw new ApiException(ApiErrorCode.NotFound, detail);
    }

    /// <summary>
    /// A node still gets the request for an unknown partition, because it auto-creates the topic of an append. Null if the node would take
    /// the name for another log's.
    /// </summary>
    private async Task<ForwardedRequest?> ToUnknownAsync(
        string topic, int partition, HttpRoute route, ForwardedRequest request, CancellationToken ct)
    {
        var name = string.Create(CultureInfo.InvariantCulture, $"{topic}-{partition}");
        var channel = PartitionChannels.Meant(name);
        if (KafkaNames.IsHidden(topic) || !PartitionChannels.MayBePartition(channel) || await ExistsAsync(channel, ct))
        {
            return null;
        }

        return request with { Channel = channel, Path = route.At(name).Target, TopicIds = [0] };
    }

    // The route may not have a new channel yet.
    private async Task<bool> ExistsAsync(string channel, CancellationToken ct)
    {
        using var deadline = new Deadline(HoldTime, time, ct);
        demand.Enter();
        try
        {
            await demand.ConfirmedAsync(time.GetTimestamp(), deadline.Token);
            return routes.Find(channel) is not null;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "the partition is unknown, and no current route came within Gateway:HoldMs")
            {
                RetryAfterSeconds = 1,
            };
        }
        finally
        {
            demand.Leave();
        }
    }

    private async Task<NodeAnswer?> UnlessNotFoundAsync(ForwardedRequest request, CancellationToken ct)
    {
        try
        {
            var response = await forwarder.AnswerAsync(request, HoldTime, ct);
            if (response.Status != HttpStatusCode.NotFound)
            {
                return response;
            }

            response.Dispose();
            return null;
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.NotFound)
        {
            return null;
        }
    }
}
