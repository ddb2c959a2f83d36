namespace Baton.Core.Pairs.Configuration;

/// <summary>Which topics have records.</summary>
/// <param name="TopicsWithRecords">Those topics, as Kafka clients call them.</param>
/// <param name="PartitionCount">The number of partitions of all topics.</param>
/// <param name="CheckedCount">How many partitions a leader has checked.</param>
public sealed record ClusterContents(IReadOnlyList<string> TopicsWithRecords, int PartitionCount, int CheckedCount)
{
    /// <summary>The sum of all nodes' reports; null if the metadata leader gave none.</summary>
    /// <param name="ofLeader">The report of the metadata leader, which knows every topic.</param>
    /// <param name="ofNodes">The report of each node, that one included.</param>
    public static ClusterContents? Sum(ClusterContents? ofLeader, IEnumerable<ClusterContents?> ofNodes)
    {
        var parts = ofNodes.OfType<ClusterContents>().ToList();
        var topics = parts.SelectMany(p => p.TopicsWithRecords).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
        return ofLeader is null ? null : new([.. topics], ofLeader.PartitionCount, parts.Sum(p => p.CheckedCount));
    }

    /// <summary>Whether every partition was checked, and none has a record.</summary>
    public bool IsEmpty() => TopicsWithRecords.Count == 0 && CheckedCount == PartitionCount;
}
