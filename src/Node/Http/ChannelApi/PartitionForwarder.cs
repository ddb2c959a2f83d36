using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Audit;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.ChannelApi;

/// <summary>
/// Forwards an append to the leader of a topic's partition, in one hop, so that a client may append at any node. The first append to a
/// missing topic creates it (<c>Metadata:AutoCreateTopics</c>) with the ordinary command. Of concurrent first appends, through any nodes,
/// one creates the topic and all are appended. Appends to channels without a topic are not forwarded. Their clients follow the leader
/// hints in the responses, or use a gateway.
/// </summary>
internal sealed class PartitionForwarder(
    ForwardingLoop loop,
    MetadataCopy copy,
    MetadataForwarder metadata,
    ChannelTable channels,
    MetadataFollower follower,
    LeaderHints hints,
    HeardStanding heard,
    MirrorRole role,
    IOptions<ClusterSettings> cluster,
    IOptions<MetadataSettings> settings,
    TimeProvider time)
{
    /// <summary>The timeout for a leader that hangs. The producer id and sequence make a retry at the next leader safe.</summary>
    private static readonly TimeSpan LongestAttempt = TimeSpan.FromSeconds(2);

    /// <summary>Whether an append to <paramref name="channel"/>, which is not led here, is forwarded or creates a topic.</summary>
    public bool Takes(HttpRequest request, string channel) =>
        !ForwardedRequest.IsForwarded(request) && (copy.State.FindPartition(channel) is not null || MayCreate(channel, out _, out _));

    /// <summary>
    /// Whether an append to <paramref name="channel"/>, which is led here, is forwarded if the leadership turns out to have ended.
    /// </summary>
    public bool MaySendOn(HttpRequest request, string channel) =>
        !ForwardedRequest.IsForwarded(request) && copy.State.FindPartition(channel) is not null;

    /// <summary>Handles the append.</summary>
    /// <param name="channel">The partition's channel.</param>
    /// <param name="context">The client's request.</param>
    /// <param name="request">The append.</param>
    /// <param name="read">Parses the append. It throws if the append is malformed.</param>
    /// <param name="hereAsync">
    /// Handles the append if this node turns out to lead the channel. It gets the producer id and sequence that this node added to an
    /// earlier attempt. Another leader may have carried out that attempt.
    /// </param>
    /// <param name="aborted">The client has disconnected.</param>
    /// <exception cref="ApiException">
    /// NotFound: the partition does not exist and cannot be created. Unavailable: no leader responded in time. Or the error of a rejected
    /// first append, which creates no topic.
    /// </exception>
    public async Task<IResult> AppendAsync(
        string channel,
        HttpContext context,
        ForwardedRequest request,
        Func<AppendRequest> read,
        Func<AppendRequest, string?, Task<IResult>> hereAsync,
        CancellationToken aborted)
    {
        var limit = loop.NewLimit();
        if (copy.State.FindPartition(channel) is null)
        {
            await CreateAsync(channel, context, read, limit, aborted);
        }

        var target = new ForwardTarget(channel, () => LeaderOf(channel), () => copy.Moved) { AttemptTimeout = LongestAttempt };
        return await loop.AnswerAsync(target, request, (_, own) => hereAsync(read(), own), limit, aborted);
    }

    private bool MayCreate(string channel, out string topic, out int partition) =>
        PartitionChannels.TryParse(channel, out topic!, out partition)
            && settings.Value.AutoCreateTopics && partition < settings.Value.DefaultPartitions;

    private async Task CreateAsync(
        string channel, HttpContext context, Func<AppendRequest> read, TimeLimit limit, CancellationToken aborted)
    {
        if (!MayCreate(channel, out var topic, out _))
        {
            throw new ApiException(ApiErrorCode.NotFound, $"there is no channel {channel}");
        }

        // The future leader's rules check the append against an empty log. An append that they reject must not leave a topic behind.
        var now = new Moment(time.GetUtcNow(), time.GetElapsedTime(0));
        if (new ChannelMachine(cluster.Value.Id, channel).PrepareAppend(read(), now).Error is { } wrong)
        {
            throw wrong.ToException();
        }

        // A metadata replica that is not loaded yet does not know which topics were deleted.
        if (channels.Find(MetadataChannel.Name) is null && (!follower.IsRecovered || follower.Problem is not null || heard.Now is null))
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"cannot auto-create topic {topic} yet: this node has not loaded the metadata")
            {
                RetryAfterSeconds = 1,
            };
        }

        if (copy.State.NextGeneration(topic) != 1)
        {
            throw new ApiException(
                ApiErrorCode.NotFound,
                $"there is no channel {channel}: topic {topic} was deleted; "
                + "create it again with a CreateTopic command, whose response lists the channels of its partitions");
        }

        // An append to /channels/MyTopic-0/messages creates MyTopic: ACLs and Kafka clients know the topic by that name.
        var given = new CreateTopic(PartitionChannels.KafkaTopicIn(context.Request.Path.Value!.Split('/')[2]) ?? topic);
        var command = KafkaNames.Meant(given);
        if (role.CheckCommands([command], copy.State) is { } elsewhere)
        {
            throw elsewhere.ToException();
        }

        // While clusters replicate, a channel that no configuration names accepts no appends.
        if (heard.Now is { Replicates: true } && role.Mirror is null)
        {
            throw new ApiException(
                ApiErrorCode.NotFound,
                $"there is no channel {channel}, and topic {topic} is not auto-created while clusters replicate: "
                + "run `baton attach`, so that they mirror topics");
        }

        // This node's cached route may be stale or missing.
        if (await hints.IsThereAsync(channel, aborted))
        {
            // Another request may have created the topic first, which this replica learns shortly. Or the channel belongs to no topic.
            var wait = TimeSpan.FromMilliseconds(settings.Value.ReadWaitMs);
            if (await copy.WaitAsync(s => s.FindPartition(channel) is not null, wait, aborted))
            {
                return;
            }

            throw new ApiException(ApiErrorCode.NotLeader, $"this node does not lead channel {channel}") { Leader = hints.Find(channel) };
        }

        // The Write permission is enough for a topic that another client has just created.
        var state = context.UserOf() is { Identity.IsSuperuser: false } user
            ? await user.RequireAsync(s => s.Topics.ContainsKey(topic) ? [] : RequiredRight.For(given, s))
            : null;
        if (state?.Topics.ContainsKey(topic) != true)
        {
            await SendCreateAsync(topic, command, context, aborted);
        }

        if (!await copy.WaitAsync(s => s.Topics.ContainsKey(topic) && !s.UnassignedTopics.Contains(topic), limit.Left, aborted))
        {
            var why = copy.State.Topics.ContainsKey(topic)
                ? "was created, but its partitions have no leaders yet: retry"
                : "does not exist yet: retry, or send a CreateTopic command, whose response says what prevents it";
            throw new ApiException(ApiErrorCode.Unavailable, $"topic {topic} {why}") { RetryAfterSeconds = 1 };
        }

        if (copy.State.FindPartition(channel) is null)
        {
            throw new ApiException(ApiErrorCode.NotFound, $"topic {topic} has no partition on channel {channel}");
        }
    }

    private async Task SendCreateAsync(string topic, MetadataCommand command, HttpContext context, CancellationToken aborted)
    {
        var name = MirrorAccess.TopicChangedBy(command, copy.State)!;
        var create = JsonSerializer.SerializeToUtf8Bytes(new MetadataCommandsRequest([command]), BatonJson.Options);
        var authorization = context.Request.Headers.Authorization.ToString();
        var author = context.AuthorOf() with { Reason = Author.AutoCreation };
        var request = ForwardedRequest.Of(MetadataRoutes.WriteCatalogue, authorization, create) with
        {
            Author = AuthorHeaders.Of(context.Request) with { Reason = author.Reason },
        };
        var result = await metadata.AnswerAsync(
            request, (coordinator, _) => CreateHereAsync(coordinator, command, author, aborted), aborted);

        if (result is ForwardedAnswer forwarded && forwarded.ExceededLimit() is { } full)
        {
            throw full.ToException();
        }

        if (result is ForwardedAnswer { Status: StatusCodes.Status404NotFound } && role.Snapshot().CheckAutoCreation(name) is { } leftOut)
        {
            throw leftOut.ToException();
        }

        // The first request creates the topic. The others get a conflict, which counts as success.
        if (result is ForwardedAnswer { Status: not (StatusCodes.Status200OK or StatusCodes.Status409Conflict) } refused)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable, $"topic {topic} cannot be created at the moment: the metadata leader responded {refused.Status}")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    private static async Task<IResult> CreateHereAsync(
        Coordinator coordinator, MetadataCommand command, Author author, CancellationToken aborted)
    {
        try
        {
            return Results.Json(await coordinator.Commands.WriteAsync([command], producer: null, author, aborted), BatonJson.Options);
        }
        catch (ApiException e) when (e.Error is { Code: ApiErrorCode.Conflict, Limit: null })
        {
            return new ForwardedAnswer(StatusCodes.Status409Conflict, null, null, []);
        }
    }

    // The leader with the higher term wins, from the route or the metadata. The metadata knows a new topic's leaders first.
    private LeaderHint? LeaderOf(string channel)
    {
        var (state, best) = (copy.State, hints.Find(channel));
        return state.FindPartition(channel) is var (topic, partition) && topic.Partitions.TryGetValue(partition, out var known)
            && known.Leader is { } leader && known.Term > (best?.Term ?? 0) && state.Nodes.TryGetValue(leader, out var at)
            ? new LeaderHint(leader, at.Endpoint, known.Term)
            : best;
    }
}
