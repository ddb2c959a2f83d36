using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.ModernGroups;

namespace Baton.Core.Metadata;

/// <summary>A Kafka client in a group of either protocol, with its partitions.</summary>
/// <param name="MemberId">Its id.</param>
/// <param name="InstanceId">The instance id of a static member.</param>
/// <param name="ClientId">Its client id.</param>
/// <param name="ClientHost">Its address.</param>
/// <param name="Assignment">By Kafka name and number. Null if it is not a consumer's, as in Kafka Connect.</param>
public sealed record AssignedMember(
    string MemberId, string? InstanceId, string ClientId, string ClientHost, IReadOnlyList<NamedPartitions>? Assignment)
{
    private const string ConsumerProtocolType = "consumer";

    /// <summary>The stored members. It decompresses a large classic group. A group that HTTP clients manage has none.</summary>
    public static IReadOnlyList<AssignedMember> Of(ConsumerGroup group)
    {
        ArgumentNullException.ThrowIfNull(group);
        if (group.Modern is { } modern)
        {
            return [.. modern.Members.Select(m => Of(modern, m.Key, m.Value))];
        }

        var membership = group.Membership?.Expand();
        return membership is null ? [] : [.. membership.Members.Select(m => Of(membership, m))];
    }

    private static AssignedMember Of(ModernGroup group, string id, ModernMember member)
    {
        var topics = TopicAssignment.Of(TopicAssignment.Flatten(member.Assigned))
            .Where(t => group.Topics.ContainsKey(t.TopicId))
            .Select(t => new NamedPartitions(group.Topics[t.TopicId], t.Partitions));
        return new(id, member.InstanceId, member.ClientId, member.ClientHost, Sorted(topics));
    }

    private static AssignedMember Of(GroupMembership group, KeptMember member)
    {
        var assignment = group.ProtocolType == ConsumerProtocolType ? ConsumerProtocol.ReadAssignment(member.Assignment) : null;
        var topics = assignment is null ? null : Sorted(assignment.Partitions);
        return new(member.MemberId, member.InstanceId, member.ClientId, member.ClientHost, topics);
    }

    private static List<NamedPartitions> Sorted(IEnumerable<NamedPartitions> topics) =>
    [
        .. topics.Where(t => t.Partitions.Count > 0)
            .OrderBy(t => t.Topic, StringComparer.Ordinal)
            .Select(t => t with { Partitions = [.. t.Partitions.Order()] }),
    ];
}
