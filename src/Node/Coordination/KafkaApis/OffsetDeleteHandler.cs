using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>OffsetDelete. It forgets offsets in topics that no member subscribes to.</summary>
internal sealed class OffsetDeleteHandler : IKafkaHandler<OffsetDeleteRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, OffsetDeleteRequest request, RequestContext context, CancellationToken ct)
    {
        if (request.GroupId.Length == 0)
        {
            return new OffsetDeleteResponse(KafkaError.InvalidGroupId, 0, []);
        }

        var groupId = KafkaNames.GroupOf(request.GroupId);
        var (classic, state) = (coordinator.ClassicGroups.FindInUse(groupId), coordinator.Store.Cached);
        var group = state.Groups.GetValueOrDefault(groupId);
        if (group is null && classic is null)
        {
            return new OffsetDeleteResponse(KafkaError.GroupIdNotFound, 0, []);
        }

        if (classic?.Ask((g, _) => g.CheckOffsetDelete()) is { } refusal and not GroupError.None)
        {
            return new OffsetDeleteResponse(refusal.ToKafka(), 0, []);
        }

        var subscribed = coordinator.GroupAdmin.SubscribedTopics(state, groupId);
        var commands = new List<MetadataCommand>();
        var errors = new List<PartitionErrors>();
        foreach (var topic in request.Topics)
        {
            var known = state.Topics.GetValueOrDefault(KafkaNames.TopicOf(topic.Name));
            var error = subscribed is null || subscribed.Contains(topic.Name) ? KafkaError.GroupSubscribedToTopic : KafkaError.None;
            var partitions = topic.Partitions
                .Select(p => new PartitionError(p, OffsetCommits.HasPartition(known, p) ? error : KafkaError.UnknownTopicOrPartition))
                .ToList();
            errors.Add(new PartitionErrors(topic.Name, partitions));
            commands.AddRange(partitions
                .Where(p => p.Error == KafkaError.None && group is not null)
                .Select(p => OffsetState.Deleted.StoreIn(groupId, known!.Name, p.Index, known.TopicId))
                .Where(deletion => PendingOffsets.IsStoredOrPending(state, deletion)));
        }

        if (commands.Count > 0)
        {
            var write = MetadataWrite.Of(commands) with { Producer = context.Producer.For(groupId) };
            await coordinator.Store.WriteAsync(coordinator.GroupAdmin.Audited(write, context.Author), ct);
        }
        else
        {
            // It may be the retry of a deletion that timed out.
            await coordinator.Store.ReadConfirmedAsync(Confirmation.Replicated, ct);
        }

        return new OffsetDeleteResponse(KafkaError.None, 0, errors);
    }
}
