using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Node.Access;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;

namespace Baton.Node.Http.PartitionApi;

/// <summary>Offsets by time, for Kafka's clients: several channels in one request, all led here.</summary>
internal static class OffsetsEndpoint
{
    public static void MapOffsets(this IEndpointRouteBuilder routes) =>
        routes.For(MessageRoutes.FindOffsets).Map("", OffsetsAsync);

    private static async Task<IResult> OffsetsAsync(
        HttpContext context, ChannelTable channels, TopicGuard topics, SlowReads slowReads, TimeProvider time, Drain drain)
    {
        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<OffsetsRequest>(body.Span);
        CheckChannels(request.Channels);
        await context.UserOf().RequireOnChannelsAsync(AclOperation.Describe, [.. request.Channels!.Select(c => c.Channel)]);

        var topicIds = TopicIdHeader.Read(context.Request, request.Channels!.Count);
        request = request with { Channels = [.. request.Channels.Zip(topicIds, (channel, id) => channel with { TopicId = id })] };
        var lookup = new ListOffsetsHandler(request, channels.FindPartition, topics, slowReads, time);
        var barrier = context.Request.Headers.ContainsKey(BatonHeaders.Barrier)
            ? context.RequestServices.GetRequiredService<OffsetBarrier>()
            : null;
        return await drain.AnswerAsync(context, async ct => Results.Json(await lookup.RunAsync(barrier, ct), BatonJson.Options));
    }

    private static void CheckChannels(IReadOnlyList<object?>? channels)
    {
        if (channels is not { Count: >= 1 and <= FetchRequest.MaxChannels } || channels.Contains(null))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"channels must be a list of 1 to {FetchRequest.MaxChannels}");
        }
    }
}
