using System.Security.Cryptography;
using System.Text;
using Baton.Core.Coordination.Groups;
using Baton.Core.Runtime;
using Baton.Edge.Limits;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>JoinGroup. The response may wait for the other members, up to the rebalance timeout.</summary>
internal sealed class JoinGroupHandler(LimitMonitor limits, IdSource ids) : IKafkaHandler<JoinGroupRequest>
{
    private const int MaxPrefixLength = 100;
    private const int IdBytes = 16;

    public async Task<object> HandleAsync(Coordinator coordinator, JoinGroupRequest request, RequestContext context, CancellationToken ct)
    {
        var joined = await JoinAsync(coordinator, request, context, ct);
        return new JoinGroupResponse(
            0,
            joined.Error.ToKafka(),
            joined.Generation,
            joined.ProtocolType,
            joined.Protocol,
            joined.Leader,
            joined.SkipAssignment,
            joined.MemberId,
            [.. (joined.Members ?? []).Select(m => new JoinedMember(m.MemberId, m.InstanceId, m.Metadata))]).ToBody();
    }

    /// <summary>
    /// All attempts of a request get the same id, at any coordinator. Otherwise a late attempt of a static member would fence it, and a
    /// lost response would leave an id for which the next rebalance waits. Assignors sort by id, so the instance id comes first.
    /// </summary>
    private string NewMemberId(JoinGroupRequest request, RequestContext client)
    {
        var prefix = request.InstanceId ?? client.ClientId;
        var unique = client.Producer is { } stamp
            ? new Guid(SHA256.HashData(Encoding.UTF8.GetBytes($"{stamp.Id};{stamp.Sequence}")).AsSpan(0, IdBytes))
            : ids.NewGuid();
        return $"{prefix[..Math.Min(prefix.Length, MaxPrefixLength)]}-{unique:N}";
    }

    private async Task<GroupJoined> JoinAsync(
        Coordinator coordinator, JoinGroupRequest request, RequestContext client, CancellationToken ct)
    {
        if (request.GroupId.Length == 0)
        {
            return new GroupJoined(GroupError.InvalidGroupId, request.MemberId);
        }

        // The protocols are copied, because the group keeps them beyond the request's buffer.
        var join = new GroupJoin(
            request.MemberId,
            request.InstanceId,
            client.ClientId,
            client.ClientHost,
            TimeSpan.FromMilliseconds(request.SessionTimeoutMs),
            TimeSpan.FromMilliseconds(request.RebalanceTimeoutMs > 0 ? request.RebalanceTimeoutMs : request.SessionTimeoutMs),
            request.ProtocolType,
            [.. request.Protocols.Select(p => new GroupProtocol(p.Name, p.Metadata.ToArray()))],
            client.RequiresMemberId)
        {
            CanSkipAssignment = client.CanSkipAssignment,
        };
        limits.Observe(GroupCaps.SessionTimeout, request.SessionTimeoutMs);
        var newId = NewMemberId(request, client);
        return await coordinator.ConsumerGroups.JoinAsync(request.GroupId, join, newId, ct)
            ?? await coordinator.ClassicGroups.FindOrCreate(request.GroupId).JoinAsync(join, newId, ct);
    }
}
