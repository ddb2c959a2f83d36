using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>OffsetDelete: removes some of a group's committed offsets.</summary>
internal sealed class OffsetDeleteHandler(GroupForwarder coordinator) : IGroupHandler<OffsetDeleteRequest, OffsetDeleteResponse>
{
    public VersionRange Versions => new(0, 0);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(OffsetDeleteRequest request, RequestContext context) =>
        new(State.Topics | State.Members, Writes: State.Offsets, request.GroupId);

    public AuditAuthor AuthorOf(OffsetDeleteRequest request) => AuditAuthor.Client;

    public async Task<OffsetDeleteResponse> AuthorizeAsync(
        OffsetDeleteRequest request, Authorizer<OffsetDeleteRequest, OffsetDeleteResponse> user)
    {
        if (!user.OnGroup(AclOperation.Delete, request.GroupId))
        {
            return ErrorResponse(request, GroupDenied);
        }

        var error = KafkaError.None;
        var results = await EachAsync(request.Topics, DenialOf, async rest =>
        {
            var response = await user.PassAsync(request with { Topics = rest });
            error = response.Error;
            return response.Topics;
        });
        return new OffsetDeleteResponse(error, 0, results);

        PartitionErrors? DenialOf(TopicPartitions topic) => user.OnTopic(AclOperation.Read, topic.Name)
            ? null
            : new(topic.Name, [.. topic.Partitions.Select(p => new PartitionError(p, TopicDenied))]);
    }

    public OffsetDeleteResponse ErrorResponse(OffsetDeleteRequest request, KafkaError error, string? message = null) => new(error, 0, []);

    public Task<OffsetDeleteResponse> ForCopyReaderAsync(OffsetDeleteRequest request, RequestContext context) =>
        Task.FromResult(ErrorResponse(request, KafkaError.PolicyViolation));

    public Task<OffsetDeleteResponse> HandleAsync(OffsetDeleteRequest request, RequestContext context)
    {
        var how = new GroupCall(GroupRoutes.DeleteOffsets, WhenUnavailable: KafkaError.CoordinatorLoadInProgress) { HasSequence = true };
        return coordinator.SendAsync(this, request, how, context.Call);
    }
}
