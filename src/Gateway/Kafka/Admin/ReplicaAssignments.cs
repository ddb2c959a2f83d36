using Baton.Core.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>
/// Validates manual replica assignments as Kafka does. They give a topic its counts only: the control plane chooses the nodes.
/// </summary>
internal static class ReplicaAssignments
{
    /// <summary>Why these lists of broker ids, one for each partition, are refused; null where they are not.</summary>
    public static AdminResult? Check(IReadOnlyList<IReadOnlyList<int>> partitions, BrokerView brokers)
    {
        var known = brokers.All.Select(b => b.NodeId).ToHashSet();
        foreach (var replicas in partitions)
        {
            var problem = replicas.Count == 0 ? "A partition is assigned to no broker"
                : replicas.Where(id => !known.Contains(id)).Take(1).ToArray() is [var unknown] ? $"There is no broker {unknown}"
                : replicas.Distinct().Count() < replicas.Count ? "A partition is assigned to one broker twice"
                : replicas.Count != partitions[0].Count ? "The partitions have different numbers of replicas"
                : null;
            if (problem is not null)
            {
                return Invalid($"{problem}: give each the same number of distinct brokers out of {string.Join(", ", known.Order())}.");
            }
        }

        return null;
    }

    /// <summary>How many of the requested replicas a partition gets. Blob Storage has every write, so more add no safety.</summary>
    public static int Kept(int replicas) => Math.Min(replicas, MetadataLimits.MaxReplicationFactor);

    public static AdminResult Invalid(string message) => new(KafkaError.InvalidReplicaAssignment, message);
}
