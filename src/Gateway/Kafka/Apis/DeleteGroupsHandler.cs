using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DeleteGroups: removes groups with their offsets.</summary>
internal sealed class DeleteGroupsHandler(GroupForwarder coordinator) : IGroupHandler<DeleteGroupsRequest, DeleteGroupsResponse>
{
    public VersionRange Versions => new(0, 2);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(DeleteGroupsRequest request, RequestContext context) =>
        new(State.None, Writes: State.Members | State.Offsets, RequestFootprint.GroupOf(request.Groups));

    public AuditAuthor AuthorOf(DeleteGroupsRequest request) => AuditAuthor.Client;

    public async Task<DeleteGroupsResponse> AuthorizeAsync(
        DeleteGroupsRequest request, Authorizer<DeleteGroupsRequest, DeleteGroupsResponse> user)
    {
        var results = await EachAsync(
            request.Groups,
            g => user.OnGroup(AclOperation.Delete, g) ? null : new DeletedGroup(g, GroupDenied),
            async rest => (await user.PassAsync(request with { Groups = rest })).Results);
        return new(0, results);
    }

    public DeleteGroupsResponse ErrorResponse(DeleteGroupsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Groups.Select(g => new DeletedGroup(g, error))]);

    public Task<DeleteGroupsResponse> ForCopyReaderAsync(DeleteGroupsRequest request, RequestContext context) =>
        Task.FromResult(ErrorResponse(request, KafkaError.PolicyViolation));

    public Task<DeleteGroupsResponse> HandleAsync(DeleteGroupsRequest request, RequestContext context)
    {
        var how = new GroupCall(GroupRoutes.DeleteGroup, WhenUnavailable: KafkaError.CoordinatorNotAvailable) { HasSequence = true };
        return coordinator.SendAsync(this, request, how, context.Call);
    }
}
