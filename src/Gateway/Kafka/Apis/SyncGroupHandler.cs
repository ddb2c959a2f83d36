using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>SyncGroup. It waits at the coordinator for the leader's assignments.</summary>
internal sealed class SyncGroupHandler(GroupForwarder coordinator) : IGroupHandler<SyncGroupRequest, SyncGroupResponse>
{
    public VersionRange Versions => new(0, 5);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(SyncGroupRequest request, RequestContext context) =>
        new(State.None, Writes: State.Members, request.GroupId);

    public AuditAuthor AuthorOf(SyncGroupRequest request) => AuditAuthor.None;

    public Task<SyncGroupResponse> AuthorizeAsync(SyncGroupRequest request, Authorizer<SyncGroupRequest, SyncGroupResponse> user) =>
        user.RequireOnGroupAsync(AclOperation.Read, request.GroupId, request);

    public SyncGroupResponse ErrorResponse(SyncGroupRequest request, KafkaError error, string? message = null) =>
        new(0, error, null, null, ReadOnlyMemory<byte>.Empty);

    public Task<SyncGroupResponse> ForCopyReaderAsync(SyncGroupRequest request, RequestContext context)
    {
        var response = request.Assignments is [var own]
            ? new SyncGroupResponse(0, KafkaError.None, request.ProtocolType, request.ProtocolName, own.Assignment)
            : ErrorResponse(request, KafkaError.PolicyViolation);
        return Task.FromResult(response);
    }

    public Task<SyncGroupResponse> HandleAsync(SyncGroupRequest request, RequestContext context)
    {
        var how = new GroupCall(GroupRoutes.SyncGroup, WhenUnavailable: KafkaError.NotCoordinator)
        {
            Wait = GroupCall.WaitForOthers,
            AtIdleLimit = KafkaError.RebalanceInProgress,
            WhenTooLarge = KafkaError.GroupMaxSizeReached,
        };
        return coordinator.SendAsync(this, request, how, context.Call);
    }
}
