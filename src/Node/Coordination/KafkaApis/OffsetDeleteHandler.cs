using Baton.Core.Groups;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;
using Baton.Node.Coordination.Store;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>OffsetDelete. It forgets offsets in topics that no member subscribes to.</summary>
internal sealed class OffsetDeleteHandler(TopicCatalogs catalogs) : IKafkaHandler<OffsetDeleteRequest>
{
    private const string OfConsumers = "consumer";

    public async Task<object> HandleAsync(
        Coordinator coordinator, OffsetDeleteRequest request, RequestContext context, CancellationToken ct)
    {
        var state = coordinator.Store.Cached;
        if (state.Groups.GetValueOrDefault(KafkaNames.GroupOf(request.GroupId)) is not { } group)
        {
            return new OffsetDeleteResponse(KafkaError.GroupIdNotFound, 0, []);
        }

        if (SubscribedTopics(coordinator, state, request.GroupId) is not { } subscribed)
        {
            return new OffsetDeleteResponse(KafkaError.NonEmptyGroup, 0, []);
        }

        var commands = new List<MetadataCommand>();
        var errors = new List<PartitionErrors>();
        foreach (var topic in request.Topics)
        {
            var known = state.Topics.GetValueOrDefault(KafkaNames.TopicOf(topic.Name));
            var error = subscribed.Contains(topic.Name) ? KafkaError.GroupSubscribedToTopic : KafkaError.None;
            var partitions = topic.Partitions
                .Select(p => new PartitionError(p, OffsetCommits.HasPartition(known, p) ? error : KafkaError.UnknownTopicOrPartition))
                .ToList();
            errors.Add(new PartitionErrors(topic.Name, partitions));
            commands.AddRange(partitions
                .Where(p => p.Error == KafkaError.None && group.OffsetOf(known!.Name, p.Index) is not null)
                .Select(p => new CommitOffset(group.GroupId, known!.Name, p.Index, OffsetCommits.NoOffset, null, known.TopicId)));
        }

        if (commands.Count > 0)
        {
            var write = MetadataWrite.Of(commands) with { Producer = context.Producer.For(group.GroupId), IsRepeatable = true };
            await coordinator.Store.WriteAsync(write, ct);
        }
        else
        {
            // It may be the retry of a deletion that timed out.
            await coordinator.Store.ReadConfirmedAsync(Confirmation.Replicated, ct);
        }

        return new OffsetDeleteResponse(KafkaError.None, 0, errors);
    }

    private static HashSet<string>? SubscribedTopics(GroupCoordination group)
    {
        if (group.Count > 0 && group.ProtocolType != OfConsumers)
        {
            return null;
        }

        try
        {
            return [.. group.Offers.SelectMany(o => MessageCodec.ReadSubscription(o.Metadata).Topics)];
        }
        catch (KafkaFormatException)
        {
            return null;
        }
    }

    /// <summary>Null if the members do not state their subscriptions as consumers do.</summary>
    private HashSet<string>? SubscribedTopics(Coordinator coordinator, MetadataState state, string name)
    {
        if (coordinator.ConsumerGroups.Find(state, KafkaNames.GroupOf(name)) is { } modern)
        {
            return [.. modern.Subscriptions.SelectMany(s => catalogs.Current.Resolve(s.Key, s.Value).Topics).Select(t => t.Name)];
        }

        return coordinator.ClassicGroups.Find(name) is { } session ? session.Ask((g, _) => SubscribedTopics(g)) : [];
    }
}
