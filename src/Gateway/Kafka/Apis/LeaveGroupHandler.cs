using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Text;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>LeaveGroup, of members of a classic group.</summary>
internal sealed partial class LeaveGroupHandler(GroupForwarder coordinator, ILogger<LeaveGroupHandler> log)
    : IGroupHandler<LeaveGroupRequest, LeaveGroupResponse>
{
    private const short FirstVersionWithList = 3;

    public VersionRange Versions => new(0, 5);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(LeaveGroupRequest request, RequestContext context) =>
        new(State.None, Writes: State.Members, request.GroupId);

    public AuditAuthor AuthorOf(LeaveGroupRequest request) => AuditAuthor.None;

    // Later versions have a list where earlier ones have one member.
    public LeaveGroupRequest OnArrival(LeaveGroupRequest request, KafkaCall call) =>
        request.Members.Count == 0 ? request with { Members = [new LeavingMember(request.MemberId, null)] } : request;

    public Task<LeaveGroupResponse> AuthorizeAsync(LeaveGroupRequest request, Authorizer<LeaveGroupRequest, LeaveGroupResponse> user) =>
        user.RequireOnGroupAsync(AclOperation.Read, request.GroupId, request);

    public LeaveGroupResponse ErrorResponse(LeaveGroupRequest request, KafkaError error, string? message = null) => new(0, error, []);

    public Task<LeaveGroupResponse> ForCopyReaderAsync(LeaveGroupRequest request, RequestContext context)
    {
        var left = request.Members.Select(member => new LeftMember(member.MemberId, member.InstanceId, KafkaError.None));
        return Task.FromResult(new LeaveGroupResponse(0, KafkaError.None, [.. left]));
    }

    public async Task<LeaveGroupResponse> HandleAsync(LeaveGroupRequest request, RequestContext context)
    {
        // The reason (KIP-800) is for the log alone, and KafkaApi.BodyVersion lacks it.
        if (request.Members is [{ Reason: { Length: > 0 } reason } first, ..])
        {
            LogReason(log, Names.Shown(first.InstanceId ?? first.MemberId), Names.Shown(request.GroupId), Names.Shown(reason));
        }

        // It succeeds after the hold.
        var how = new GroupCall(GroupRoutes.LeaveGroup, WhenUnavailable: KafkaError.None) { Timeout = TimeSpan.Zero };
        var response = await coordinator.SendAsync(this, request, how, context.Call);
        return context.Version < FirstVersionWithList && response.Members is [var only] ? response with { Error = only.Error } : response;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Member {Member} leaves group {Group}: {Reason}")]
    private static partial void LogReason(ILogger log, string member, string group, string reason);
}
