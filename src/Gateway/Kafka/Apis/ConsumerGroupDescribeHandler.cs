using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>ConsumerGroupDescribe: the members and assignments of groups of the consumer protocol.</summary>
internal sealed class ConsumerGroupDescribeHandler(GroupForwarder coordinator)
    : IGroupHandler<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse>
{
    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.DescribeGroups);

    public SupersededRule WhenSuperseded => SupersededRule.NotCoordinator;

    public RequestFootprint FootprintOf(ConsumerGroupDescribeRequest request, RequestContext context) =>
        new(State.Members | State.Offsets, Group: RequestFootprint.GroupOf(request.Groups));

    public AuditAuthor AuthorOf(ConsumerGroupDescribeRequest request) => AuditAuthor.None;

    public async Task<ConsumerGroupDescribeResponse> AuthorizeAsync(
        ConsumerGroupDescribeRequest request, Authorizer<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse> user)
    {
        var groups = await EachAsync(
            request.Groups,
            g => user.OnGroup(AclOperation.Describe, g) ? null : Denied(g, GroupDenied, "this group"),
            async rest => (await user.PassAsync(request with { Groups = rest })).Groups);
        return new(0, [.. groups.Select(Shown)]);

        DescribedConsumerGroup Shown(DescribedConsumerGroup group)
        {
            var assigned = group.Members.SelectMany(m => m.Assignment.TopicPartitions.Concat(m.TargetAssignment.TopicPartitions));
            return assigned.DistinctBy(t => t.TopicId).All(t => user.OnTopic(AclOperation.Describe, t.TopicName))
                ? group with { Operations = user.Allowed(group.Operations, AclResource.Group, group.GroupId) }
                : Denied(group.GroupId, TopicDenied, "a topic that is assigned in this group");
        }

        DescribedConsumerGroup Denied(string group, KafkaError error, string resource) =>
            DescribedConsumerGroup.Failed(group, error, user.Lacks(AclOperation.Describe, resource));
    }

    public ConsumerGroupDescribeResponse ErrorResponse(ConsumerGroupDescribeRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Groups.Select(g => DescribedConsumerGroup.Failed(g, error, message))]);

    public Task<ConsumerGroupDescribeResponse> ForCopyReaderAsync(ConsumerGroupDescribeRequest request, RequestContext context) =>
        Task.FromResult(ErrorResponse(request, KafkaError.UnsupportedVersion, "A reader of a copy needs group.protocol=classic."));

    public Task<ConsumerGroupDescribeResponse> HandleAsync(ConsumerGroupDescribeRequest request, RequestContext context)
    {
        var how = new GroupCall(GroupRoutes.DescribeConsumerGroup, WhenUnavailable: KafkaError.CoordinatorNotAvailable)
        {
            WhenElsewhere = KafkaError.CoordinatorNotAvailable,
            WhenInvalid = KafkaError.InvalidRequest,
            WhenTooLarge = KafkaError.InvalidRequest,
        };
        return coordinator.SendAsync(this, request, how, context.Call);
    }
}
