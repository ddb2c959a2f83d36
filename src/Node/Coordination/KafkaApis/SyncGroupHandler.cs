using Baton.Core.Groups;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>SyncGroup. The assignments are persisted before it returns.</summary>
internal sealed class SyncGroupHandler : IKafkaHandler<SyncGroupRequest>
{
    public async Task<object> HandleAsync(Coordinator coordinator, SyncGroupRequest request, RequestContext context, CancellationToken ct)
    {
        var assignments = request.Assignments.DistinctBy(a => a.MemberId, StringComparer.Ordinal)
            .ToDictionary(a => a.MemberId, a => (ReadOnlyMemory<byte>)a.Assignment.ToArray(), StringComparer.Ordinal);
        var sync = new GroupSync(
            request.MemberId, request.InstanceId, request.Generation, request.ProtocolType, request.ProtocolName, assignments);
        if (await coordinator.ConsumerGroups.SyncAsync(request.GroupId, sync, ct) is { } synced)
        {
            return Respond(synced);
        }

        var group = coordinator.ClassicGroups.Find(request.GroupId);
        return Respond(group is null ? new GroupSynced(ClassicGroups.ErrorWithout(request.GroupId)) : await group.SyncAsync(sync, ct));
    }

    private static SyncGroupResponse Respond(GroupSynced synced) =>
        new(0, synced.Error.ToKafka(), synced.ProtocolType, synced.Protocol, synced.Assignment);
}
