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

/// <summary>ConsumerGroupHeartbeat: joins, heartbeats and leaves in the consumer protocol (KIP-848).</summary>
internal sealed class ConsumerGroupHeartbeatHandler(GroupForwarder coordinator, IdSource ids)
    : IGroupHandler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse>
{
    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    // It may raise the member's epoch, or release partitions, so it must not overtake the member's commits.
    public RequestFootprint FootprintOf(ConsumerGroupHeartbeatRequest request, RequestContext context) =>
        new(State.Topics, Writes: State.Members, request.GroupId);

    public AuditAuthor AuthorOf(ConsumerGroupHeartbeatRequest request) => AuditAuthor.None;

    public ConsumerGroupHeartbeatRequest OnArrival(ConsumerGroupHeartbeatRequest request, KafkaCall call)
    {
        call.Client.HasWritten |= request.MemberEpoch == 0;
        return request;
    }

    // Topics that match a pattern are checked by the coordinator, which resolves it.
    public Task<ConsumerGroupHeartbeatResponse> AuthorizeAsync(
        ConsumerGroupHeartbeatRequest request, Authorizer<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse> user)
    {
        if (!user.OnGroup(AclOperation.Read, request.GroupId))
        {
            return user.DenyAsync(request, GroupDenied, user.Lacks(AclOperation.Read, "this group"));
        }

        var hidden = request.SubscribedTopicNames?.FirstOrDefault(t => !user.OnTopic(AclOperation.Describe, t));
        return hidden is null
            ? user.PassAsync(request)
            : user.DenyAsync(request, TopicDenied, user.Lacks(AclOperation.Describe, $"topic '{Names.Shown(hidden)}'"));
    }

    public ConsumerGroupHeartbeatResponse ErrorResponse(ConsumerGroupHeartbeatRequest request, KafkaError error, string? message = null) =>
        new(0, error, message);

    public Task<ConsumerGroupHeartbeatResponse> ForCopyReaderAsync(ConsumerGroupHeartbeatRequest request, RequestContext context) =>
        Task.FromResult(ErrorResponse(request, KafkaError.UnsupportedVersion, "A reader of a copy needs group.protocol=classic."));

    public Task<ConsumerGroupHeartbeatResponse> HandleAsync(ConsumerGroupHeartbeatRequest request, RequestContext context)
    {
        // If the coordinator chose the id, a retry of the join would add a second member.
        if (context.Version == 0 && request is { MemberId: "", MemberEpoch: 0 })
        {
            request = request with { MemberId = $"{ids.NewGuid():N}" };
        }

        // The coordinator times the session, and does not count the time that a heartbeat waits behind commits.
        context.Client.CommitTimeout ??= ForwardedRequest.MaxTimeout;

        // It gets no feigned success: its client would take its subscription or acknowledgement as received.
        var how = new GroupCall(GroupRoutes.HeartbeatConsumerGroup, WhenUnavailable: KafkaError.CoordinatorLoadInProgress)
        {
            Query = QueryOf(context.Call),
            WhenInvalid = KafkaError.InvalidRequest,
            WhenTooLarge = KafkaError.GroupMaxSizeReached,
        };
        return coordinator.SendAsync(this, request, how, context.Call);
    }

    // The coordinator matches the member's pattern only with topics that this caller may describe.
    private static QueryString QueryOf(KafkaCall call)
    {
        var query = GroupCall.MemberQuery(call);
        var caller = call.Client.Login.Identity;
        return caller.IsSuperuser ? query : caller.AclNames.Aggregate(query, (known, name) => known.Add("principal", name));
    }
}
