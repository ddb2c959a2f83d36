using System.Globalization;
using Baton.Core.Api;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Settings;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;
using HeartbeatResponse = Baton.Kafka.Messages.HeartbeatResponse;

namespace Baton.Gateway.Kafka.Groups;

/// <summary>
/// Passes requests about groups on to where the catalogue is led, in their highest version, and gives the answer the client's version.
/// While nobody leads it they are held; at last they get the error that the client does least about.
/// </summary>
internal sealed class GroupRequests(Forwarder forwarder, IOptions<GatewaySettings> settings)
{
    /// <summary>What a member may wait for others beside its own rebalance timeout.</summary>
    private static readonly TimeSpan WaitForOthers = TimeSpan.FromMinutes(1);

    private static readonly Dictionary<Type, string> Paths = new()
    {
        [typeof(JoinGroupRequest)] = "/groups/join",
        [typeof(SyncGroupRequest)] = "/groups/sync",
        [typeof(HeartbeatRequest)] = "/groups/heartbeat",
        [typeof(LeaveGroupRequest)] = "/groups/leave",
        [typeof(OffsetCommitRequest)] = "/groups/commit",
        [typeof(OffsetFetchRequest)] = "/groups/offsets",
        [typeof(OffsetDeleteRequest)] = "/groups/forget",
        [typeof(DescribeGroupsRequest)] = "/groups/describe",
        [typeof(ListGroupsRequest)] = "/groups/list",
        [typeof(DeleteGroupsRequest)] = "/groups/delete",
    };

    public async Task<object> AnswerAsync(object request, KafkaCall call)
    {
        request = InHighestVersion(request);
        var api = KafkaApi.Find(call.Header.ApiKey)!;
        var body = new RepeatableBody(MessageCodec.WriteBody(api, request), "application/octet-stream");
        var forwarded = new ForwardedRequest(HttpMethod.Post, null, Paths[request.GetType()], QueryOf(request, call), body)
        {
            Wait = WaitOf(request),
            ClientStamp = request is OffsetCommitRequest or OffsetDeleteRequest or DeleteGroupsRequest
                ? call.Client.NextGroupStamp()
                : null,
        };
        try
        {
            using var answer = await forwarder.AnswerAsync(forwarded, TimeSpan.FromMilliseconds(settings.Value.HoldMs), call.Aborted);
            answer.ThrowIfRefused();

            // The answer's bytes are used again when it is disposed of.
            return InVersion(call.Header.Version, MessageCodec.ReadAnswer(api, (await answer.BodyAsync(call.Aborted)).ToArray()));
        }
        catch (ApiException e)
        {
            return InVersion(call.Header.Version, e.Error.Primary is null ? AtLast(request) : Elsewhere(request));
        }
    }

    private static QueryString QueryOf(object request, KafkaCall call) => request is not JoinGroupRequest ? QueryString.Empty : QueryString
        .Create("clientId", call.Header.ClientId ?? "")
        .Add("clientHost", $"/{call.Client.Host}")
        .Add("version", call.Header.Version.ToString(CultureInfo.InvariantCulture));

    private static TimeSpan WaitOf(object request) => request switch
    {
        JoinGroupRequest r =>
            TimeSpan.FromMilliseconds(Math.Clamp(Math.Max(r.RebalanceTimeoutMs, r.SessionTimeoutMs), 0, 1_800_000)) + WaitForOthers,
        SyncGroupRequest => WaitForOthers,
        _ => TimeSpan.Zero,
    };

    /// <summary>Later versions have lists where earlier ones have one group, or one member.</summary>
    private static object InHighestVersion(object request) => request switch
    {
        LeaveGroupRequest { Members.Count: 0 } r => r with { Members = [new LeavingMember(r.MemberId, null)] },
        OffsetFetchRequest { Groups.Count: 0 } r => r with { Groups = [new OffsetFetchGroup(r.GroupId, r.Topics)] },
        _ => request,
    };

    private static object InVersion(short version, object answer) => answer switch
    {
        LeaveGroupResponse { Members: [var only] } r when version < 3 => r with { Error = only.Error },
        OffsetFetchResponse { Groups: [var only] } r => r with { Topics = only.Topics, Error = only.Error },
        _ => answer,
    };

    /// <summary>What a client gets from a cluster that is not the primary: it looks for the coordinator anew.</summary>
    private static object Elsewhere(object request) => request switch
    {
        HeartbeatRequest => new HeartbeatResponse(0, KafkaError.NotCoordinator),
        LeaveGroupRequest => new LeaveGroupResponse(0, KafkaError.NotCoordinator, []),
        OffsetCommitRequest r => NotCommitted(r, KafkaError.NotCoordinator),
        OffsetDeleteRequest => new OffsetDeleteResponse(KafkaError.NotCoordinator, 0, []),
        DeleteGroupsRequest r => new DeleteGroupsResponse(0, [.. r.Groups.Select(g => new DeletedGroup(g, KafkaError.NotCoordinator))]),
        _ => AtLast(request),
    };

    private static OffsetCommitResponse NotCommitted(OffsetCommitRequest request, KafkaError error) => new(
        0, [.. request.Topics.Select(t => new PartitionErrors(t.Name, [.. t.Partitions.Select(p => new PartitionError(p.Index, error))]))]);

    /// <summary>What a client gets when nobody has coordinated groups for as long as requests are held.</summary>
    private static object AtLast(object request) => request switch
    {
        HeartbeatRequest => new HeartbeatResponse(0, KafkaError.None),
        JoinGroupRequest r => new JoinGroupResponse(0, KafkaError.NotCoordinator, -1, null, null, "", r.MemberId, []),
        SyncGroupRequest => new SyncGroupResponse(0, KafkaError.NotCoordinator, null, null, ReadOnlyMemory<byte>.Empty),
        LeaveGroupRequest => new LeaveGroupResponse(0, KafkaError.None, []),
        OffsetCommitRequest r => NotCommitted(r, KafkaError.CoordinatorLoadInProgress),
        OffsetFetchRequest r => new OffsetFetchResponse(0, [], KafkaError.None, [.. r.Groups.Select(NoOffsets)]),
        OffsetDeleteRequest => new OffsetDeleteResponse(KafkaError.CoordinatorLoadInProgress, 0, []),
        DescribeGroupsRequest r => new DescribeGroupsResponse(
            0, [.. r.Groups.Select(g => new DescribedGroup(KafkaError.CoordinatorNotAvailable, g, "", "", "", []))]),
        ListGroupsRequest => new ListGroupsResponse(0, KafkaError.CoordinatorNotAvailable, []),
        DeleteGroupsRequest r =>
            new DeleteGroupsResponse(0, [.. r.Groups.Select(g => new DeletedGroup(g, KafkaError.CoordinatorNotAvailable))]),
        _ => throw new InvalidOperationException($"{request.GetType()} is not a group request"),
    };

    // The first version has an error for each partition, and none for the group.
    private static FetchedGroup NoOffsets(OffsetFetchGroup group) => new(
        group.GroupId,
        [.. (group.Topics ?? []).Select(t => new FetchedOffsets(
            t.Name, [.. t.Partitions.Select(p => new FetchedOffset(p, -1, -1, "", KafkaError.CoordinatorLoadInProgress))]))],
        KafkaError.CoordinatorLoadInProgress);
}
