using Baton.Core.Runtime.Errors;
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
        new(role.Mirror is { Handover: not null } ? null : coordinator.Store.CheckRole());

    public async Task<object> HandleAsync(Coordinator coordinator, HeartbeatRequest request, RequestContext context, CancellationToken ct)
    {
        var (name, memberId, instanceId, generation) = (request.GroupId, request.MemberId, request.InstanceId, request.Generation);
        var error = await coordinator.ConsumerGroups.HeartbeatAsync(name, memberId, instanceId, generation, ct)
            ?? coordinator.ClassicGroups.Find(name)?.Ask((g, now) => g.Heartbeat(memberId, instanceId, generation, now));
        return new HeartbeatResponse(0, (error ?? ClassicGroups.ErrorWithout(name)).ToKafka());
    }
}
