using System.Globalization;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Edge.Bodies;
using Baton.Edge.Queries;
using Baton.Kafka.Messages;
using Baton.Node.Access;
using Baton.Node.Answers;
using Baton.Node.Channels;
using Baton.Node.Kafka;
using Baton.Node.Leadership;
using Baton.Node.Messages;
using Baton.Node.Metadata;
using Baton.Node.Mirror;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;

namespace Baton.Node.Groups;

/// <summary>
/// Groups of Kafka's clients, for the gateway: bodies and answers are Kafka's own in <see cref="KafkaApi.BodyVersion"/>, so that the
/// coordinator alone decides what members are told. At any node; the leader of the catalogue answers.
/// </summary>
internal static class GroupEndpoints
{
    private const int FirstVersionThatComesAgain = 4;

    /// <summary>SyncGroup has the assignments of all members, and no client can split it.</summary>
    private const int SyncBodyBytes = 64 * 1024 * 1024;

    public static void MapGroups(this IEndpointRouteBuilder routes)
    {
        routes.MapPost("/groups/join", (HttpContext context, Calls calls) => calls.AnswerAsync<JoinGroupRequest>(
            context, async (led, r, ct) => await calls.Groups.JoinAsync(led, r, ClientOf(context.Request.Query), ct)))
            .Takes(Caller.Client).TakesQuery("clientId", "clientHost", "version");
        Map<SyncGroupRequest>(routes, "sync", async (c, led, r, ct) => await c.Groups.SyncAsync(led, r, ct));
        Map<HeartbeatRequest>(routes, "heartbeat", (c, led, r, _) => Task.FromResult<object>(c.Groups.Heartbeat(led, r)));
        Map<LeaveGroupRequest>(routes, "leave", async (c, led, r, ct) => await c.Groups.LeaveAsync(led, r, ct));
        MapWrite<OffsetCommitRequest>(routes, "commit", async (c, led, r, stamp, ct) => await c.Offsets.CommitAsync(led, r, stamp, ct));
        Map<OffsetFetchRequest>(routes, "offsets", async (c, led, r, ct) => await c.Offsets.FetchAsync(led, r, ct))
            .TakesQuery("version");
        MapWrite<OffsetDeleteRequest>(routes, "forget", async (c, led, r, stamp, ct) => await c.Offsets.DeleteAsync(led, r, stamp, ct));
        Map<DescribeGroupsRequest>(routes, "describe", (c, led, r, _) => Task.FromResult<object>(c.Groups.Describe(led, r)));
        Map<ListGroupsRequest>(routes, "list", (c, led, r, _) => Task.FromResult<object>(c.Groups.List(led, r)))
            .TakesQuery("version");
        MapWrite<DeleteGroupsRequest>(routes, "delete", async (c, led, r, stamp, ct) => await c.Groups.DeleteAsync(led, r, stamp, ct));
        routes.MapPost("/groups/consumer-heartbeat", (HttpContext context, Calls calls) => calls.AnswerAsync<ConsumerGroupHeartbeatRequest>(
            context,
            async (led, r, ct) => await calls.Consumers.HeartbeatAsync(
                led, r, ClientOf(context.Request.Query), [.. context.Request.Query["principal"].OfType<string>()], ct)))
            .Takes(Caller.Client).TakesQuery("clientId", "clientHost", "version", "principal");
        Map<ConsumerGroupDescribeRequest>(
            routes, "consumer-describe", (c, led, r, _) => Task.FromResult<object>(c.Consumers.Describe(led, r)));
        routes.MapPost("/mirror/commit", CommitRelayedAsync).Takes(Caller.Replication);
    }

    /// <summary>The other end of <see cref="CommitRelay"/>. It passes nothing on.</summary>
    private static async Task<IResult> CommitRelayedAsync(HttpContext context, GroupOffsets offsets, MirrorRole role, ChannelTable channels)
    {
        var request = KafkaBodies.Read<OffsetCommitRequest>((await JsonBody.ReadAsync<RelayedCommit>(context.Request)).Kafka);
        if (role.CheckGroups() is { } refusal)
        {
            throw refusal.ToException();
        }

        if (role.Mirror is null || request.MemberId.Length == 0)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "only a primary accepts a relayed commit, and only from a group member");
        }

        var response = await offsets.CommitAsync(channels.Led(MetadataChannel.Name), request, stamp: null, context.RequestAborted);
        var body = MessageCodec.WriteBody(KafkaApi.Of<OffsetCommitRequest>(), response);
        return Results.Json(new RelayedCommit(body.ToArray()), BatonJson.Options);
    }

    private static RouteHandlerBuilder Map<TRequest>(
        IEndpointRouteBuilder routes, string call, Func<Calls, LedChannel, TRequest, CancellationToken, Task<object>> answer) =>
        routes.MapPost(
            $"/groups/{call}",
            (HttpContext context, Calls calls) => calls.AnswerAsync<TRequest>(context, (led, r, ct) => answer(calls, led, r, ct)))
            .Takes(Caller.Client);

    private static void MapWrite<TRequest>(
        IEndpointRouteBuilder routes,
        string call,
        Func<Calls, LedChannel, TRequest, ProducerStamp?, CancellationToken, Task<object>> answer) =>
        routes.MapPost($"/groups/{call}", (HttpContext context, Calls calls) =>
        {
            var stamp = ProducerHeader.Read(context.Request);
            return calls.AnswerAsync<TRequest>(context, (led, r, ct) => answer(calls, led, r, stamp, ct));
        }).Takes(Caller.Client);

    private static GroupClient ClientOf(IQueryCollection query) => new(
        query["clientId"].ToString(),
        query["clientHost"].ToString(),
        !int.TryParse(query["version"], NumberStyles.None, CultureInfo.InvariantCulture, out var version)
            || version >= FirstVersionThatComesAgain);

    /// <summary>What all these paths share: Kafka's body in, at the leader, Kafka's body out.</summary>
    internal sealed class Calls(
        GroupCalls groups,
        ConsumerGroupHandlers consumers,
        GroupOffsets offsets,
        MetadataForwarder forwarder,
        MirrorRole role,
        CommitRelay relay,
        Drain drain)
    {
        public GroupCalls Groups => groups;

        public ConsumerGroupHandlers Consumers => consumers;

        public GroupOffsets Offsets => offsets;

        public async Task<IResult> AnswerAsync<TRequest>(
            HttpContext context, Func<LedChannel, TRequest, CancellationToken, Task<object>> answer)
        {
            var maxBytes = typeof(TRequest) == typeof(SyncGroupRequest) ? SyncBodyBytes : BodyLimits.BodyBytes;
            var body = await RequestBody.ReadAsync(context.Request, maxBytes: maxBytes);
            var api = ApiOf<TRequest>(context.Request.Query);
            var request = KafkaBodies.Read<TRequest>(body, api);
            return await drain.AnswerAsync(context, ct => forwarder.AnswerAsync(
                ForwardedRequest.Of(context.Request, body),
                async (led, _) => CheckRole(request) is { } refusal
                    ? Results.Bytes(await RelayAsync(request, refusal, ct) ?? throw refusal.ToException())
                    : Results.Bytes(MessageCodec.WriteBody(api, await answer(led, request, ct)).ToArray()),
                ct));
        }

        // The consumer protocol added fields to these two. A gateway that needs them names the body's version.
        private static KafkaApi ApiOf<TRequest>(IQueryCollection query) =>
            KafkaApi.Of<TRequest>() is var api && (api.Request == typeof(OffsetFetchRequest) || api.Request == typeof(ListGroupsRequest))
                ? api with { BodyVersion = (short)QueryNumber.Read(query, "version", api.BodyVersion, api.BodyVersion, api.Highest) }
                : api;

        private async Task<byte[]?> RelayAsync(object? request, ApiError refusal, CancellationToken ct) =>
            request is OffsetCommitRequest { MemberId.Length: > 0 } commit && refusal.Primary is not null
                ? await relay.SendAsync(MessageCodec.WriteBody(KafkaApi.Of<OffsetCommitRequest>(), commit).ToArray(), ct)
                : null;

        // Members stay alive while writes are paused for a switchover, in case it is called off.
        private ApiError? CheckRole(object? request) => request switch
        {
            OffsetFetchRequest r => offsets.CheckRole(r),
            DescribeGroupsRequest or ConsumerGroupDescribeRequest or ListGroupsRequest => null,
            HeartbeatRequest or ConsumerGroupHeartbeatRequest when role.Mirror is { HandingOverTo: not null } => null,
            _ => role.CheckGroups(),
        };
    }
}
