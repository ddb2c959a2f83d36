using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Log.PChannels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.Requests;

/// <summary>
/// In the path of an append, a read or a transaction, <c>T-p</c> is partition p of the topic that is called T now, whatever its channel is
/// called. The path is resolved once, before the caller's rights are checked, and the channel's leader checks the result.
/// </summary>
/// <remarks>
/// <code>
/// the path has                                  it means
/// any name, with X-Baton-Topic-Id               that channel, if it carries that topic
/// any name, with salvage=true                   that channel
/// the name of a channel without a topic         that channel
/// T-p, and T has partition p                    its channel. A sender that has routed by the name gets 404, which names the channel
/// T-p otherwise                                 nothing, although a topic that was restored under another name may have that channel
/// T-p-g2                                        that channel, while it has a topic
/// </code>
/// </remarks>
internal sealed class PartitionPaths(MetadataCopy copy, ICluster cluster, TopicGuard topics, IOptions<MetadataSettings> settings)
{
    private const string Channel = "channel";

    /// <summary>Endpoint metadata: this class resolves the route's channel.</summary>
    public static object Marker { get; } = new ResolvesPartition();

    /// <summary>The topic that a request is meant for; 0 if this node knew of none.</summary>
    public static long TopicIdOf(HttpContext context) => context.Features.Get<Target>()?.TopicId ?? 0;

    /// <summary>Middleware behind the access check, so that nobody without the right learns of a topic.</summary>
    public static Task RejectAsync(HttpContext context, RequestDelegate next)
    {
        if (context.Features.Get<Target>()?.Error is { } error)
        {
            throw error.ToExceptionWithRetryAfter();
        }

        return next(context);
    }

    /// <summary>Middleware between routing and the access check. It neither waits nor reads.</summary>
    public Task ResolveAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint()?.Metadata.GetMetadata<ResolvesPartition>() is not null && context.Request.Query["salvage"] != "true"
            && Resolve(context.Request, PartitionChannels.Meant((string)context.Request.RouteValues[Channel]!)) is { } target)
        {
            context.Features.Set(target);
            if (target.TopicId != 0)
            {
                context.Request.RouteValues[Channel] = target.Channel;
            }
        }

        return next(context);
    }

    /// <summary>The request's channel, if this node leads it for the topic that the request is meant for.</summary>
    /// <exception cref="ApiException">NotFound, NotLeader or Unavailable.</exception>
    public async ValueTask<PChannel> LedAsync(HttpContext context, string channel)
    {
        if (context.Features.Get<Target>() is not { } target)
        {
            return topics.PChannel(channel, topicId: 0);
        }

        try
        {
            return topics.PChannel(channel, target.TopicId != 0 ? target.TopicId : await AwaitTopicAsync(channel, context.RequestAborted));
        }
        catch (ApiException e) when (e.Error.Code == ApiErrorCode.NotFound && !target.IsFromHeader)
        {
            // This node's own resolution was stale. The retry gets a new one.
            throw TopicIdentity.Unknown(channel).ToExceptionWithRetryAfter();
        }
    }

    /// <summary>As <see cref="LedAsync"/>, for a read of its messages.</summary>
    /// <exception cref="ApiException">Also Conflict: it is the temporary copy of a restore.</exception>
    public async ValueTask<PChannel> ReadableAsync(HttpContext context, string channel)
    {
        var led = await LedAsync(context, channel);
        topics.ThrowIfUnfinished(channel);
        return led;
    }

    private static bool IsRouted(HttpRequest request) =>
        request.Headers.ContainsKey(BatonHeaders.Term) || request.Headers.ContainsKey(BatonHeaders.TopicId);

    /// <summary>Null if the request is for a channel as such.</summary>
    private Target? Resolve(HttpRequest request, string name)
    {
        var (state, known) = (copy.State, cluster.Known);
        if (TopicIdHeader.Read(request) is > 0 and var topicId)
        {
            // By the metadata alone: the caller's rights are checked on the topic that it has for the channel.
            return new Target(name, topicId, TopicIdentity.Check(state, cluster: null, name, term: 0, topicId)) { IsFromHeader = true };
        }

        var assigned = known?.Channels.GetValueOrDefault(name);
        if (!PartitionChannels.MayBePartition(name) || assigned is { TopicId: null })
        {
            return null;
        }

        var isByTopic = PartitionChannels.TryParse(name, out var topicName, out var partition);
        if (isByTopic && state.Topics.TryGetValue(topicName!, out var topic) && partition < topic.PartitionCount)
        {
            var channel = topic.ChannelOf(partition);
            if (channel == name)
            {
                return new Target(name, topic.TopicId);
            }

            // Without the cluster state, the name may be that of a channel without a topic.
            if (known is not null)
            {
                var detail = $"partition {partition} of topic {topic.KafkaName} is at /channels/{channel} now";
                var moved = new ApiError(ApiErrorCode.NotFound, detail) { Channel = channel };
                return new Target(channel, topic.TopicId, IsRouted(request) ? moved : null);
            }
        }

        if (state.FindPartition(name) is var (owner, _))
        {
            var restored = $"topic {topicName} has no partition {partition}: its former log now belongs to a restored topic, "
                + $"whose path is /channels/{owner.KafkaName}-{partition}";
            return new Target(name, owner.TopicId, isByTopic ? new ApiError(ApiErrorCode.NotFound, restored) : null);
        }

        if (state.FindRetired(name) is not null)
        {
            return null;
        }

        var isDeleted = assigned?.TopicId <= state.LastLsn;
        return new Target(name, 0, isDeleted ? new ApiError(ApiErrorCode.NotFound, $"the topic of channel {name} was deleted") : null);
    }

    /// <summary>The topic of a channel that was new to this node when the request came; 0 if it has none.</summary>
    private async Task<long> AwaitTopicAsync(string channel, CancellationToken ct)
    {
        var (term, known) = (topics.Partition(channel, topicId: 0).Log.Term, cluster.Known);
        if (known?.Channels.GetValueOrDefault(channel)?.TopicId is null && !TopicIdentity.MayMissRestore(known, channel, term))
        {
            return 0;
        }

        // The caller's rights were checked on the topic in the channel's name.
        await copy.WaitAsync(s => s.FindPartition(channel) is not null, TimeSpan.FromMilliseconds(settings.Value.ReadWaitMs), ct);
        if (copy.State.FindPartition(channel) is var (topic, _) && topic.Logs.Name == topic.Name)
        {
            return topic.TopicId;
        }

        throw TopicIdentity.Unknown(channel).ToExceptionWithRetryAfter();
    }

    private sealed class ResolvesPartition;

    private sealed record Target(string Channel, long TopicId, ApiError? Error = null)
    {
        public bool IsFromHeader { get; init; }
    }
}
