using Baton.Core.Coordination.ModernGroups;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>ListGroups, for both protocols.</summary>
internal sealed class ListGroupsHandler : IReportHandler<ListGroupsRequest>
{
    public Task<object> HandleAsync(Coordinator coordinator, ListGroupsRequest request, RequestContext context, CancellationToken ct)
    {
        var ids = coordinator.Sessions.InUse().Union(coordinator.Store.Cached.Groups.Keys, StringComparer.Ordinal);
        var groups = ids.Order(StringComparer.Ordinal).Select(id => List(coordinator, id)).OfType<ListedGroup>()
            .Where(g => request.Types.Count == 0 || request.Types.Contains(g.Type, StringComparer.OrdinalIgnoreCase))
            .Where(g => request.States.Count == 0 || request.States.Contains(g.State, StringComparer.OrdinalIgnoreCase));
        return Task.FromResult<object>(new ListGroupsResponse(0, KafkaError.None, [.. groups]));
    }

    private static ListedGroup? List(Coordinator coordinator, string groupId)
    {
        var state = coordinator.Store.Cached;
        var (stored, modern) = (state.Groups.GetValueOrDefault(groupId), coordinator.ConsumerGroups.Find(state, groupId));
        if (modern is null && coordinator.ClassicGroups.FindInUse(groupId) is { } session)
        {
            return session.Ask((g, _) => new ListedGroup(g.GroupId, g.ProtocolType ?? "", g.State.ToString()));
        }

        if ((modern ?? stored?.Modern) is { } group)
        {
            return new(stored!.Name!, ModernGroup.Type, group.State, ListedGroup.Consumer);
        }

        return stored is null ? null : new(stored.Name ?? groupId, stored.Protocol ?? "", stored.State.ToString());
    }
}
