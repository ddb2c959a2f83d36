using Baton.Core.Groups;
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
        var group = coordinator.Store.Cached.Groups.GetValueOrDefault(KafkaNames.GroupOf(name));
        if (group is null or { Modern: not null })
        {
            return new DescribedGroup(KafkaError.None, name, "Dead", "", "", []);
        }

        var protocol = group.Membership?.Protocol;
        var members = (group.Membership?.Expand().Members ?? []).Select(m => new DescribedMember(
            m.MemberId,
            m.InstanceId,
            m.ClientId,
            m.ClientHost,
            m.Protocols.FirstOrDefault(p => p.Name == protocol)?.Metadata,
            m.Assignment));
        return new DescribedGroup(
            KafkaError.None, name, coordinator.ClassicGroups.StateOf(group), group.Protocol ?? "", protocol ?? "", [.. members]);
    }
}
