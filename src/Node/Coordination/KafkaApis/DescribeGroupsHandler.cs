using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>DescribeGroups, for the classic protocol. Any other group is "Dead", as in Kafka.</summary>
internal sealed class DescribeGroupsHandler : IReportHandler<DescribeGroupsRequest>
{
    public Task<object> HandleAsync(Coordinator coordinator, DescribeGroupsRequest request, RequestContext context, CancellationToken ct)
    {
        var operations = request.IncludeOperations ? AllowedOperations.OfGroup : AllowedOperations.NotAsked;
        var groups = request.Groups.Select(name => Describe(coordinator, name) with { Operations = operations });
        return Task.FromResult<object>(new DescribeGroupsResponse(0, [.. groups]));
    }

    private static DescribedGroup Describe(Coordinator coordinator, string name)
    {
        if (coordinator.ClassicGroups.Describe(name) is not var (state, group))
        {
            return new DescribedGroup(KafkaError.None, name, "Dead", "", "", []);
        }

        // During a rebalance no protocol is selected, so there is no metadata to show.
        var protocol = state == GroupState.Stable ? group.Protocol : null;
        var members = group.Members.Select(m => new DescribedMember(
            m.MemberId,
            m.InstanceId,
            m.ClientId,
            m.ClientHost,
            m.Protocols.FirstOrDefault(p => p.Name == protocol)?.Metadata,
            m.Assignment));
        return new DescribedGroup(KafkaError.None, name, state.ToString(), group.ProtocolType ?? "", protocol ?? "", [.. members]);
    }
}
