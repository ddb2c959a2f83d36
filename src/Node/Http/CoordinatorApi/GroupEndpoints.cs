using System.Globalization;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Kafka.Messages;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Groups;
using Baton.Node.Coordination.KafkaApis;
using Baton.Node.Http.Requests;
using Baton.Node.Pairs.Mirroring;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary>The routes of Kafka's group APIs, for gateways.</summary>
internal static class GroupEndpoints
{
    private const int FirstVersionWithMemberIdRequired = 4;
    private const int FirstVersionWithSkipAssignment = 9;

    public static void MapGroups(this IEndpointRouteBuilder routes)
    {
        CoordinatorRoutes.Map<JoinGroupRequest>(routes, GroupRoutes.JoinGroup, ClientOf);
        CoordinatorRoutes.Map<SyncGroupRequest>(routes, GroupRoutes.SyncGroup);
        CoordinatorRoutes.Map<HeartbeatRequest>(routes, GroupRoutes.HeartbeatGroup);
        CoordinatorRoutes.Map<LeaveGroupRequest>(routes, GroupRoutes.LeaveGroup);
        CoordinatorRoutes.Map<OffsetCommitRequest>(routes, GroupRoutes.CommitGroup, ProducerOf);
        CoordinatorRoutes.Map<OffsetFetchRequest>(routes, GroupRoutes.OffsetsGroup, ClientOf);
        CoordinatorRoutes.Map<OffsetDeleteRequest>(routes, GroupRoutes.DeleteOffsets, ProducerOf);
        CoordinatorRoutes.Map<DescribeGroupsRequest>(routes, GroupRoutes.DescribeGroup);
        CoordinatorRoutes.Map<ListGroupsRequest>(routes, GroupRoutes.ListGroupsForKafka);
        CoordinatorRoutes.Map<DeleteGroupsRequest>(routes, GroupRoutes.DeleteGroup, ProducerOf);
        CoordinatorRoutes.Map<ConsumerGroupHeartbeatRequest>(routes, GroupRoutes.HeartbeatConsumerGroup, ClientOf);
        CoordinatorRoutes.Map<ConsumerGroupDescribeRequest>(routes, GroupRoutes.DescribeConsumerGroup);
        routes.For(GroupRoutes.RecordFetchStarts).Map("", RecordStartsAsync);
        routes.For(GroupRoutes.ResumeGroups).Map("", ResumeAsync);
        routes.For(MirrorRoutes.MirrorCommit).Map("", CommitRelayedAsync);
    }

    private static async Task<IResult> RecordStartsAsync(HttpContext http, CoordinatorRoutes adapter)
    {
        var body = await RequestBody.ReadAsync(http.Request);
        var request = JsonBody.Parse<FetchStartsRequest>(body.Span, maxObjects: FetchStartsRequest.MaxStarts + 1);
        return await adapter.AtCoordinatorAsync(http, body, async (coordinator, ct) =>
            Results.Json(new FetchStartsResponse(await coordinator.Starts.RecordAsync(request, ct)), BatonJson.Options));
    }

    private static async Task<IResult> ResumeAsync(HttpRequest http, LedPositions led, CancellationToken ct)
    {
        var request = await JsonBody.ReadAsync<ResumeRequest>(http);
        if (request.Positions is not { Count: <= Core.Http.Messages.FetchRequest.MaxChannels } positions
            || positions.Any(p => p?.Channel is null))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, $"give at most {Core.Http.Messages.FetchRequest.MaxChannels} positions, each with a channel");
        }

        return Results.Json(await led.ResumeAsync(positions, ct), BatonJson.Options);
    }

    /// <summary>The other end of <see cref="CommitRelay"/>. It forwards nothing.</summary>
    private static async Task<IResult> CommitRelayedAsync(
        HttpContext http, IKafkaHandler<OffsetCommitRequest> handler, MirrorRole role, Coordinators coordinators)
    {
        var request = KafkaBodies.Read<OffsetCommitRequest>((await JsonBody.ReadAsync<RelayedCommit>(http.Request)).Kafka);
        if (role.CheckGroups() is { } refusal)
        {
            throw refusal.ToException();
        }

        if (role.Mirror is null || request.MemberId.Length == 0)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "only a primary accepts a relayed commit, and only from a group member");
        }

        var response = await handler.HandleAsync(coordinators.Require(), request, RequestContext.None, http.RequestAborted);
        var body = MessageCodec.WriteBody(KafkaApi.Of<OffsetCommitRequest>(), response);
        return Results.Json(new RelayedCommit(body.ToArray()), BatonJson.Options);
    }

    private static RequestContext ProducerOf(HttpRequest request) =>
        new() { Producer = ProducerHeader.Read(request), Author = request.HttpContext.AuthorOf() };

    private static int? VersionOf(HttpRequest request) =>
        int.TryParse(request.Query["version"], NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : null;

    private static RequestContext ClientOf(HttpRequest request) => new()
    {
        Producer = ProducerHeader.Read(request),
        ClientId = request.Query["clientId"].ToString(),
        ClientHost = request.Query["clientHost"].ToString(),
        RequiresMemberId = VersionOf(request) is null or >= FirstVersionWithMemberIdRequired,
        CanSkipAssignment = VersionOf(request) >= FirstVersionWithSkipAssignment,
        ReadsCopy = request.Query["copy"] == "true",
        Principals = [.. request.Query["principal"].OfType<string>()],
    };
}
