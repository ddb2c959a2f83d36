using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>Heartbeat, of a member of a classic group.</summary>
internal sealed class HeartbeatHandler(GroupForwarder coordinator) : IGroupHandler<HeartbeatRequest, HeartbeatResponse>
{
    public VersionRange Versions => new(0, 4);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(HeartbeatRequest request, RequestContext context) => new(State.Members, Group: request.GroupId);

    public AuditAuthor AuthorOf(HeartbeatRequest request) => AuditAuthor.None;

    public Task<HeartbeatResponse> AuthorizeAsync(HeartbeatRequest request, Authorizer<HeartbeatRequest, HeartbeatResponse> user) =>
        user.RequireOnGroupAsync(AclOperation.Read, request.GroupId, request);

    public HeartbeatResponse ErrorResponse(HeartbeatRequest request, KafkaError error, string? message = null) => new(0, error);

    public Task<HeartbeatResponse> ForCopyReaderAsync(HeartbeatRequest request, RequestContext context) =>
        Task.FromResult(new HeartbeatResponse(0, KafkaError.None));

    public Task<HeartbeatResponse> HandleAsync(HeartbeatRequest request, RequestContext context)
    {
        // It succeeds after the hold, which keeps the client's session.
        var how = new GroupCall(GroupRoutes.HeartbeatGroup, WhenUnavailable: KafkaError.None) { Timeout = TimeSpan.Zero };
        return coordinator.SendAsync(this, request, how, context.Call);
    }
}
