using Baton.Core.Api;
using Baton.Node.Cluster;
using Baton.Node.Coordination.Groups;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;
using HeartbeatResponse = Baton.Kafka.Messages.HeartbeatResponse;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>Heartbeat, of the classic protocol. It is served from memory, without a storage call.</summary>
internal sealed class HeartbeatHandler(MirrorRole role) : IKafkaHandler<HeartbeatRequest>
{
    // Members stay alive while writes are paused for a switchover, in case it is called off.
    public ValueTask<ApiError?> CheckRoleAsync(Coordinator coordinator, HeartbeatRequest request, CancellationToken ct) =>
        new(role.Mirror is { HandingOverTo: not null } ? null : coordinator.Store.CheckRole());

    public Task<object> HandleAsync(Coordinator coordinator, HeartbeatRequest request, RequestContext context, CancellationToken ct)
    {
        var group = coordinator.ClassicGroups.Find(request.GroupId);
        var error = group?.Ask((g, now) => g.Heartbeat(request.MemberId, request.InstanceId, request.Generation, now));
        return Task.FromResult<object>(new HeartbeatResponse(0, (error ?? ClassicGroups.ErrorWithout(request.GroupId)).ToKafka()));
    }
}
