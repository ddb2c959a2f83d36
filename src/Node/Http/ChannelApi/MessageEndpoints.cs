using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Limits;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Http.PartitionApi;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;
using Baton.Node.Runtime;

namespace Baton.Node.Http.ChannelApi;

/// <summary>Writing to a channel and reading it.</summary>
internal static class MessageEndpoints
{
    public static void MapMessages(this IEndpointRouteBuilder routes)
    {
        routes.For(MessageRoutes.AppendMessages).Map("", AppendAsync).WithMetadata(PartitionPaths.Marker);
        routes.For(MessageRoutes.ReadMessages).Map("", ReadAsync).WithMetadata(PartitionPaths.Marker);
        routes.For(MessageRoutes.ReadChannelChecksum).Map("", ChecksumAsync);
    }

    private static Task<IResult> ChecksumAsync(string channel, HttpContext context, ChannelTable channels, Drain drain)
    {
        ChannelNames.Check(channel);
        var from = QueryNumber.Read(context.Request.Query, "from", 1, 0, long.MaxValue);
        var through = QueryNumber.Read(context.Request.Query, "through", long.MaxValue, 0, long.MaxValue);
        var keys = QueryFlag.Read(context.Request.Query, "keys");
        return drain.AnswerAsync(
            context,
            async ct => Results.Json(await channels.PChannel(channel).Reads.ChecksumAsync(from, through, keys, ct), BatonJson.Options));
    }

    private static async Task<IResult> AppendAsync(
        string channel,
        HttpRequest request,
        ChannelTable channels,
        PartitionPaths paths,
        PartitionForwarder partitions,
        BatchValidator validator,
        Drain drain)
    {
        ChannelNames.Check(channel);
        if (channels.Find(channel) is null ? partitions.Takes(request, channel) : partitions.MaySendOn(request, channel))
        {
            var body = await RequestBody.ReadAsync(request);
            return await drain.AnswerAsync(request.HttpContext,
                ct => partitions.AppendAsync(
                    channel,
                    request.HttpContext,
                    ForwardedRequest.Of(request, body).ToPartition(channel, PartitionPaths.TopicIdOf(request.HttpContext)),
                    () => AppendBody.Parse(request, body),
                    (write, own) => AppendHereAsync(AppendBody.Stamped(write, own is null ? null : ProducerHeader.Parse(own))),
                    ct));
        }

        return await AppendHereAsync(await AppendBody.ReadAsync(request));

        async Task<IResult> AppendHereAsync(AppendRequest write)
        {
            var led = await paths.LedAsync(request.HttpContext, channel);
            request.HttpContext.RequestServices.GetRequiredService<LimitMonitor>().ObserveMessages(write);
            if (write.Kafka is { } batch)
            {
                write = write with { Kafka = await validator.ValidateAsync(channel, batch, request.HttpContext.RequestAborted) };
            }

            write = write.OfCaller(request.HttpContext);
            var written = write.Kafka is null ? await led.AppendAsync(write) : await led.Partition.AppendAsync(write);
            return Results.Json(written, BatonJson.Options);
        }
    }

    private static async Task<IResult> ReadAsync(
        string channel, HttpContext context, ChannelTable channels, ReplicaTable replicas, WaitingReaders readers, MirrorRole role,
        PartitionPaths paths, ReplicaVoids voids, Drain drain)
    {
        ChannelNames.Check(channel);
        var query = context.Request.Query;
        var from = QueryNumber.Read(query, "from", 1, 0, long.MaxValue);
        var max = (int)QueryNumber.Read(query, "max", 100, 1, RequestLimits.Messages);
        var wait = TimeSpan.FromMilliseconds(QueryNumber.Read(query, "waitMs", 0, 0, RequestLimits.WaitMs));
        var isolation = query["isolation"].ToString() switch
        {
            "" or "committed" => Isolation.Committed,
            "all" => Isolation.All,
            _ => throw new ApiException(ApiErrorCode.InvalidArgument, "isolation must be committed or all"),
        };

        var salvage = QueryFlag.Read(query, "salvage");

        // A replica does not know the partition's start, so a user is sent to the leader.
        var isLocal = LocalReads.Asked(query) && context.UserOf().Identity.IsSuperuser;
        var own = isLocal && channels.Find(channel) is null ? replicas.Find(channel) : null;
        using var place = wait > TimeSpan.Zero ? readers.Enter() : null;

        var showTokens = context.CallerOf() == Caller.Control;
        return await drain.AnswerAsync(context, context.WhileAllowed(async ct =>
        {
            var answer = own is null
                ? await (await (salvage ? paths.LedAsync(context, channel) : paths.ReadableAsync(context, channel))).Reads.ReadAsync(
                    Math.Max(from, 1), max, wait, isolation, showTokens, salvage, ct)
                : await own.ReadAsync(
                    Math.Max(from, 1), max, wait, isolation, showTokens, () => LocalReads.VisibleLsn(role, channel, isolation), voids, ct);
            return Results.Json(answer, BatonJson.Options);
        }));
    }
}
