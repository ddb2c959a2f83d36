namespace Baton.Core.Coordination.ModernGroups;

/// <summary>
/// Kafka's <c>range</c>: each topic is cut into consecutive ranges for its subscribers, in their order. So topics with the same partition
/// count and subscribers are co-partitioned. It is not sticky.
/// </summary>
public static class RangeAssignor
{
    /// <summary>Its name in <c>group.remote.assignor</c>.</summary>
    public const string Name = "range";

    /// <summary>The partitions of each member.</summary>
    public static IReadOnlyList<List<PartitionId>> Assign(IReadOnlyList<AssignorMember> members)
    {
        var targets = members.Select(_ => new List<PartitionId>()).ToList();
        var subscribers = new TopicSubscribers(members);
        foreach (var topic in subscribers.Topics)
        {
            var ordered = subscribers.Of(topic.Id).SelectMany(same => same).Order().ToList();
            var (each, extra) = Math.DivRem(topic.Partitions, ordered.Count);
            for (var (i, next) = (0, 0); next < topic.Partitions; i++)
            {
                var count = i < extra ? each + 1 : each;
                targets[ordered[i]].AddRange(Enumerable.Range(next, count).Select(p => new PartitionId(topic.Id, p)));
                next += count;
            }
        }

        return targets;
    }
}
