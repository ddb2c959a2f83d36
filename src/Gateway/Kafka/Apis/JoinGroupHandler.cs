using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// JoinGroup. It waits at the coordinator for the other members.
/// <para>
/// The wait ends before the connection's idle limit with NOT_COORDINATOR, because the other errors do harm. COORDINATOR_LOAD_IN_PROGRESS
/// makes kafkajs restart its consumer, and MEMBER_ID_REQUIRED costs a cooperative member of librdkafka its partitions. Only franz-go and
/// kafka-python get MEMBER_ID_REQUIRED. With any other error franz-go loses its partitions, and kafka-python may stop joining.
/// </para>
/// <para>
/// The request is forwarded in version 7, which every release reads. A response with members and no leader stands for SkipAssignment.
/// </para>
/// </summary>
internal sealed partial class JoinGroupHandler(GroupForwarder coordinator, IdSource ids, ILogger<JoinGroupHandler> log)
    : IGroupHandler<JoinGroupRequest, JoinGroupResponse>
{
    private const short FirstVersionWithMemberIdRequired = 4;
    private const int MaxWaitMs = 1_800_000;

    public VersionRange Versions => new(0, 9);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(JoinGroupRequest request, RequestContext context) =>
        new(State.None, Writes: State.Members, request.GroupId);

    public AuditAuthor AuthorOf(JoinGroupRequest request) => AuditAuthor.None;

    public JoinGroupRequest OnArrival(JoinGroupRequest request, KafkaCall call)
    {
        call.Client.HasWritten = true;
        return request;
    }

    public Task<JoinGroupResponse> AuthorizeAsync(JoinGroupRequest request, Authorizer<JoinGroupRequest, JoinGroupResponse> user) =>
        user.OnGroup(AclOperation.Read, request.GroupId)
            ? user.PassAsync(request)
            : user.DenyAsync(request with { MemberId = "" }, GroupDenied);

    public JoinGroupResponse ErrorResponse(JoinGroupRequest request, KafkaError error, string? message = null) =>
        new(0, error, -1, null, null, "", request.MemberId, []);

    public Task<JoinGroupResponse> ForCopyReaderAsync(JoinGroupRequest request, RequestContext context)
    {
        if (request.Protocols is not [var protocol, ..])
        {
            return Task.FromResult(ErrorResponse(request, KafkaError.PolicyViolation));
        }

        var id = request.MemberId is "" ? $"{ids.NewGuid():N}" : request.MemberId;
        var member = new JoinedMember(id, request.InstanceId, protocol.Metadata);
        return Task.FromResult(new JoinGroupResponse(0, KafkaError.None, 1, request.ProtocolType, protocol.Name, id, id, [member]));
    }

    public async Task<JoinGroupResponse> HandleAsync(JoinGroupRequest request, RequestContext context)
    {
        // The reason (KIP-800) is for the log alone, and KafkaApi.BodyVersion lacks it.
        if (request.Reason is { Length: > 0 } reason)
        {
            LogReason(log, Names.Shown(request.InstanceId ?? request.MemberId), Names.Shown(request.GroupId), Names.Shown(reason));
        }

        NoteSession(request, context.Client);
        var waitMs = Math.Clamp(Math.Max(request.RebalanceTimeoutMs, request.SessionTimeoutMs), 0, MaxWaitMs);
        var how = new GroupCall(GroupRoutes.JoinGroup, WhenUnavailable: KafkaError.NotCoordinator)
        {
            Query = GroupCall.MemberQuery(context.Call),
            Wait = TimeSpan.FromMilliseconds(waitMs) + GroupCall.WaitForOthers,
            HasSequence = request.MemberId is "",
            AtIdleLimit = ErrorAtIdleLimit(context),
            WhenTooLarge = KafkaError.GroupMaxSizeReached,
        };
        var response = await coordinator.SendAsync(this, request, how, context.Call);
        return response.FromBody();
    }

    // A classic member gives up its partitions after a session without a heartbeat's response, and that may wait behind two commits.
    private static void NoteSession(JoinGroupRequest request, KafkaClient client)
    {
        var known = client.CommitTimeout ?? ForwardedRequest.MaxTimeout;
        var safe = TimeSpan.FromMilliseconds(Math.Max(0, request.SessionTimeoutMs)) / 3;
        client.CommitTimeout = safe < known ? safe : known;
    }

    // Not REBALANCE_IN_PROGRESS: librdkafka, aiokafka and franz-go would pass that to the application.
    private static KafkaError ErrorAtIdleLimit(RequestContext context) =>
        context.Client.Has(Quirks.MishandlesJoinError) && context.Version >= FirstVersionWithMemberIdRequired
            ? KafkaError.MemberIdRequired
            : KafkaError.NotCoordinator;

    [LoggerMessage(Level = LogLevel.Debug, Message = "Member {Member} joins group {Group}: {Reason}")]
    private static partial void LogReason(ILogger log, string member, string group, string reason);
}
