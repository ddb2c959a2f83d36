using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Text;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>ConsumerGroupDescribe (KIP-848).</summary>
internal sealed class ConsumerGroupDescribeHandler : IReportHandler<ConsumerGroupDescribeRequest>
{
    public Task<object> HandleAsync(
        Coordinator coordinator, ConsumerGroupDescribeRequest request, RequestContext context, CancellationToken ct)
    {
        var operations = request.IncludeOperations ? AllowedOperations.OfGroup : AllowedOperations.NotAsked;
        var groups = request.Groups.Select(name => Describe(coordinator, name) with { Operations = operations });
        return Task.FromResult<object>(new ConsumerGroupDescribeResponse(0, [.. groups]));
    }

    private static DescribedConsumerGroup Describe(Coordinator coordinator, string name)
    {
        if (name.Length == 0)
        {
            return DescribedConsumerGroup.Failed(name, KafkaError.InvalidGroupId);
        }

        var (state, groupId) = (coordinator.Store.Cached, KafkaNames.GroupOf(name));
        var stored = state.Groups.GetValueOrDefault(groupId);
        if ((coordinator.ConsumerGroups.Find(state, groupId) ?? stored?.Modern) is not { } group)
        {
            var reason = stored is null ? "does not exist" : "is a classic group";
            return DescribedConsumerGroup.Failed(name, KafkaError.GroupIdNotFound, $"Group '{Names.Shown(name)}' {reason}.");
        }

        var members = group.Members.Select(m => Describe(group, m.Key, m.Value));
        return new(KafkaError.None, null, name, group.State, group.Epoch, group.Epoch, group.Assignor, [.. members]);
    }

    private static DescribedConsumer Describe(ModernGroup group, string id, ModernMember member) => new(
        id,
        member.InstanceId,
        member.RackId,
        group.EpochOf(id),
        member.ClientId,
        member.ClientHost,
        group.Subscriptions.GetValueOrDefault(member.Subscription)?.Names ?? [],
        group.Subscriptions.GetValueOrDefault(member.Subscription)?.Pattern,
        Describe(group, member.Assigned),
        Describe(group, group.TargetOf(id)),
        member.Classic is null ? DescribedConsumer.ConsumerType : DescribedConsumer.ClassicType);

    // As in Kafka, partitions of a deleted topic are left out.
    private static DescribedAssignment Describe(ModernGroup group, IEnumerable<TopicAssignment> partitions) => new(
    [
        .. TopicAssignment.Of(TopicAssignment.Flatten(partitions)).Where(t => group.Topics.ContainsKey(t.TopicId))
            .Select(t => new AssignedTopic(t.TopicId, group.Topics[t.TopicId], t.Partitions)),
    ]);
}
