using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>ListGroups. A user sees the groups that it may describe.</summary>
internal sealed class ListGroupsHandler(GroupForwarder coordinator) : IGroupHandler<ListGroupsRequest, ListGroupsResponse>
{
    /// <summary>As <see cref="KafkaApi.BodyVersion"/>, with the types of groups. It must never change.</summary>
    public const short BodyVersionWithTypes = 5;

    public VersionRange Versions => new(0, 5);

    public SecondaryRule AtSecondary => SecondaryRule.ListNothing;

    public SupersededRule WhenSuperseded => SupersededRule.ListNothing;

    public RequestFootprint FootprintOf(ListGroupsRequest request, RequestContext context) => new(State.Members | State.Offsets);

    public AuditAuthor AuthorOf(ListGroupsRequest request) => AuditAuthor.None;

    public ListGroupsRequest OnArrival(ListGroupsRequest request, KafkaCall call)
    {
        call.Client.HasListedGroups = true;
        return request;
    }

    public async Task<ListGroupsResponse> AuthorizeAsync(ListGroupsRequest request, Authorizer<ListGroupsRequest, ListGroupsResponse> user)
    {
        var response = await user.PassAsync(request);
        return user.OnCluster(AclOperation.Describe)
            ? response
            : response with { Groups = [.. response.Groups.Where(g => user.OnGroup(AclOperation.Describe, g.GroupId))] };
    }

    public ListGroupsResponse ErrorResponse(ListGroupsRequest request, KafkaError error, string? message = null) => new(0, error, []);

    public Task<ListGroupsResponse> ForCopyReaderAsync(ListGroupsRequest request, RequestContext context) => HandleAsync(request, context);

    public Task<ListGroupsResponse> HandleAsync(ListGroupsRequest request, RequestContext context)
    {
        var how = new GroupCall(GroupRoutes.ListGroupsForKafka, WhenUnavailable: KafkaError.CoordinatorNotAvailable)
        {
            BodyVersion = BodyVersionWithTypes,
            WhenElsewhere = KafkaError.CoordinatorNotAvailable,
        };
        return coordinator.SendAsync(this, request, how, context.Call);
    }
}
