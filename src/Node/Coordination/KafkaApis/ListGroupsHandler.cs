using Baton.Core.Metadata;
using Baton.Core.ModernGroups;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>ListGroups, for both protocols.</summary>
internal sealed class ListGroupsHandler : IReportHandler<ListGroupsRequest>
{
    public Task<object> HandleAsync(Coordinator coordinator, ListGroupsRequest request, RequestContext context, CancellationToken ct)
    {
        var groups = coordinator.Store.Cached.Groups.Values.Select(g => List(coordinator, g))
            .Where(g => request.Types.Count == 0 || request.Types.Contains(g.Type, StringComparer.OrdinalIgnoreCase))
            .Where(g => request.States.Count == 0 || request.States.Contains(g.State, StringComparer.OrdinalIgnoreCase));
        return Task.FromResult<object>(new ListGroupsResponse(0, KafkaError.None, [.. groups]));
    }

    private static ListedGroup List(Coordinator coordinator, ConsumerGroup group)
    {
        if (group.Modern is not { } stored)
        {
            return new(group.Name ?? group.GroupId, group.Protocol ?? "", coordinator.ClassicGroups.StateOf(group));
        }

        var live = coordinator.ConsumerGroups.Find(coordinator.Store.Cached, group.GroupId) ?? stored;
        return new(group.Name!, ModernGroup.Type, live.State, ListedGroup.Consumer);
    }
}
