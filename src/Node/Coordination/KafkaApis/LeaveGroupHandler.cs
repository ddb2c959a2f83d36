using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Node.Coordination.Groups;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>LeaveGroup. Admin clients also remove members of the consumer protocol with it, static ones by their instance id.</summary>
internal sealed class LeaveGroupHandler : IKafkaHandler<LeaveGroupRequest>
{
    public async Task<object> HandleAsync(Coordinator coordinator, LeaveGroupRequest request, RequestContext context, CancellationToken ct)
    {
        if (request.GroupId.Length == 0)
        {
            return new LeaveGroupResponse(0, KafkaError.InvalidGroupId, []);
        }

        var groupId = KafkaNames.GroupOf(request.GroupId);
        var left = new List<LeftMember>();
        if (coordinator.ConsumerGroups.Find(coordinator.Store.Cached, groupId) is { } modern)
        {
            var removed = new List<string>();
            foreach (var member in request.Members)
            {
                var (id, error) = Identify(modern, member.MemberId, member.InstanceId);
                left.Add(new LeftMember(member.MemberId, member.InstanceId, error.ToKafka()));
                if (id is not null)
                {
                    removed.Add(id);
                }
            }

            var isModern = await coordinator.ConsumerGroups.RemoveAsync(
                groupId, latest => [.. removed.Where(latest.Members.ContainsKey).Select(id => (id, "LeaveGroup"))], ct);
            if (!isModern)
            {
                throw ClassicGroups.ChangesProtocol();
            }
        }
        else
        {
            var errors = coordinator.ClassicGroups.Find(request.GroupId)
                ?.Ask((g, now) => g.Leave(request.Members.Select(m => (m.MemberId, m.InstanceId)), now));
            left.AddRange(request.Members.Select(
                (m, i) => new LeftMember(m.MemberId, m.InstanceId, (errors?[i] ?? GroupError.UnknownMember).ToKafka())));
        }

        return new LeaveGroupResponse(0, KafkaError.None, left);
    }

    private static (string? MemberId, GroupError Error) Identify(ModernGroup group, string memberId, string? instanceId)
    {
        var id = instanceId is null ? memberId : group.FindInstance(instanceId);
        if (id is null || !group.Members.ContainsKey(id))
        {
            return (null, GroupError.UnknownMember);
        }

        if (memberId.Length > 0 && memberId != id)
        {
            return (null, GroupError.FencedInstanceId);
        }

        return (id, GroupError.None);
    }
}
