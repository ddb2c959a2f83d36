using Baton.Core.Coordination.Groups;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>SyncGroup. The assignments are persisted before it returns, under RPO 0 at the secondaries too.</summary>
internal sealed class SyncGroupHandler : IKafkaHandler<SyncGroupRequest>
{
    public async Task<object> HandleAsync(Coordinator coordinator, SyncGroupRequest request, RequestContext context, CancellationToken ct)
    {
        var assignments = request.Assignments.DistinctBy(a => a.MemberId, StringComparer.Ordinal)
            .ToDictionary(a => a.MemberId, a => (ReadOnlyMemory<byte>)a.Assignment.ToArray(), StringComparer.Ordinal);
        var sync = new GroupSync(
            request.MemberId, request.InstanceId, request.Generation, request.ProtocolType, request.ProtocolName, assignments);
        var synced = await coordinator.ConsumerGroups.SyncAsync(request.GroupId, sync, ct)
            ?? await SyncClassicAsync(coordinator, request.GroupId, sync, ct);
        if (synced.Error == GroupError.None)
        {
            // Otherwise a lossless promotion would bring back the previous owners. The wait is not part of the write, because an earlier
            // request or coordinator may have made that.
            await coordinator.Store.ReadConfirmedAsync(Confirmation.Replicated, ct);
        }

        return new SyncGroupResponse(0, synced.Error.ToKafka(), synced.ProtocolType, synced.Protocol, synced.Assignment);
    }

    private static async Task<GroupSynced> SyncClassicAsync(Coordinator coordinator, string name, GroupSync sync, CancellationToken ct) =>
        coordinator.ClassicGroups.Find(name) is { } group ? await group.SyncAsync(sync, ct) : new(ClassicGroups.ErrorWithout(name));
}
