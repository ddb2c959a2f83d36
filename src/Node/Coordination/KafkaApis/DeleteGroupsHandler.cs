using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>DeleteGroups. A group that has members stays.</summary>
internal sealed class DeleteGroupsHandler : IKafkaHandler<DeleteGroupsRequest>
{
    public async Task<object> HandleAsync(
        Coordinator coordinator, DeleteGroupsRequest request, RequestContext context, CancellationToken ct)
    {
        // Concurrently, so that they share storage writes.
        var deletions = new Dictionary<string, Task<DeletedGroup>>(StringComparer.Ordinal);
        foreach (var names in request.Groups.Distinct(StringComparer.Ordinal).Chunk(MetadataLimits.MaxCommandsPerRequest))
        {
            foreach (var name in names)
            {
                deletions[name] = DeleteAsync(coordinator, name, context, ct);
            }

            await Task.WhenAll(names.Select(name => deletions[name]));
        }

        return new DeleteGroupsResponse(0, await Task.WhenAll(request.Groups.Select(name => deletions[name])));
    }

    private static async Task<DeletedGroup> DeleteAsync(Coordinator coordinator, string name, RequestContext context, CancellationToken ct)
    {
        var (store, groupId) = (coordinator.Store, KafkaNames.GroupOf(name));
        var live = coordinator.ClassicGroups.FindInUse(groupId);
        if (coordinator.ConsumerGroups.Find(store.Cached, groupId) is not null
            || (live is not null && await live.DeleteAsync(ct) != GroupError.None))
        {
            return new DeletedGroup(name, KafkaError.NonEmptyGroup);
        }

        if (!store.Cached.Groups.ContainsKey(groupId))
        {
            // It may be the retry of a deletion that timed out.
            await store.ReadConfirmedAsync(Confirmation.Replicated, ct);
            return new DeletedGroup(name, live is null ? KafkaError.GroupIdNotFound : KafkaError.None);
        }

        var producer = context.Producer.For(groupId);
        var write = MetadataWrite.Of(new DeleteConsumerGroup(groupId)) with { Producer = producer, Check = CheckAgain };
        await store.WriteAsync(coordinator.GroupAdmin.Audited(write, context.Author), ct);
        return new DeletedGroup(name, KafkaError.None);

        ApiError? CheckAgain(MetadataState head) =>
            coordinator.Sessions.IsInUse(groupId) ? new(ApiErrorCode.Unavailable, "a member has just joined the group: retry") : null;
    }
}
