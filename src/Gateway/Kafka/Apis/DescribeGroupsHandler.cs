using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DescribeGroups: the state and the members of groups.</summary>
internal sealed class DescribeGroupsHandler(GroupForwarder coordinator) : IGroupHandler<DescribeGroupsRequest, DescribeGroupsResponse>
{
    public VersionRange Versions => new(0, 5);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.DescribeGroups);

    public SupersededRule WhenSuperseded => SupersededRule.NotCoordinator;

    public RequestFootprint FootprintOf(DescribeGroupsRequest request, RequestContext context) =>
        new(State.Members | State.Offsets, Group: RequestFootprint.GroupOf(request.Groups));

    public AuditAuthor AuthorOf(DescribeGroupsRequest request) => AuditAuthor.None;

    public async Task<DescribeGroupsResponse> AuthorizeAsync(
        DescribeGroupsRequest request, Authorizer<DescribeGroupsRequest, DescribeGroupsResponse> user)
    {
        var ofDenied = request.IncludeOperations ? 0 : AllowedOperations.NotAsked;
        var groups = await EachAsync(
            request.Groups,
            g => user.OnGroup(AclOperation.Describe, g) ? null : new DescribedGroup(GroupDenied, g, "", "", "", [], ofDenied),
            async rest => (await user.PassAsync(request with { Groups = rest })).Groups);
        return new(0, [.. groups.Select(g => g with { Operations = user.Allowed(g.Operations, AclResource.Group, g.GroupId) })]);
    }

    public DescribeGroupsResponse ErrorResponse(DescribeGroupsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Groups.Select(g => new DescribedGroup(error, g, "", "", "", []))]);

    public Task<DescribeGroupsResponse> ForCopyReaderAsync(DescribeGroupsRequest request, RequestContext context)
    {
        var groups = request.Groups.Select(g => new DescribedGroup(KafkaError.None, g, "Empty", "consumer", "", []));
        return Task.FromResult(new DescribeGroupsResponse(0, [.. groups]));
    }

    public Task<DescribeGroupsResponse> HandleAsync(DescribeGroupsRequest request, RequestContext context)
    {
        var how = new GroupCall(GroupRoutes.DescribeGroup, WhenUnavailable: KafkaError.CoordinatorNotAvailable)
        {
            WhenElsewhere = KafkaError.CoordinatorNotAvailable,
        };
        return coordinator.SendAsync(this, request, how, context.Call);
    }
}
