using System.Buffers.Text;
using Baton.Cli.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cli.Log.Import;

/// <summary>A topic of the source.</summary>
/// <param name="Name">Its name.</param>
/// <param name="ClusterId">Empty if the source reports none.</param>
/// <param name="Id">Empty before Kafka 2.8.</param>
/// <param name="PartitionCount">How many partitions it has.</param>
/// <param name="ReplicationFactor">The fewest replicas of a partition, since a reassignment adds some. 0 if it lists none.</param>
internal sealed record SourceTopic(string Name, string ClusterId, Guid Id, int PartitionCount, int ReplicationFactor)
{
    /// <summary>Brokers do not flag all of these as internal.</summary>
    private static readonly string[] Internal =
        ["__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata", "__remote_log_metadata"];

    /// <summary>What its copy in Baton stores, to recognise it by: both ids, as Kafka's tools print them.</summary>
    public string Mark => $"{ClusterId}/{(Id == Guid.Empty ? "" : Base64Url.EncodeToString(Id.ToByteArray(bigEndian: true)))}";

    public IEnumerable<SourcePartition> Partitions => Enumerable.Range(0, PartitionCount).Select(index => new SourcePartition(Name, index));

    /// <summary>All but the internal topics, and those that are just being created.</summary>
    public static IEnumerable<SourceTopic> AllOf(MetadataResponse metadata) => metadata.Topics
        .Where(t => t is { Name: not null, IsInternal: false, Partitions.Count: > 0 } && !Internal.Contains(t.Name, StringComparer.Ordinal))
        .Select(t => new SourceTopic(
            t.Name!, metadata.ClusterId ?? "", t.TopicId, t.Partitions.Count, t.Partitions.Min(p => p.Replicas.Count)));

    public static string ClusterIdIn(string mark) => mark[..Math.Max(0, mark.LastIndexOf('/'))];

    /// <summary>Why this is not the topic that a copy with that mark and so many partitions was made from; null if it is.</summary>
    public string? Mismatch(string mark, int partitionCount)
    {
        if (ClusterIdIn(mark) != ClusterId)
        {
            return $"it is being imported from another cluster, {ClusterIdIn(mark)}, and this source is {ClusterId}";
        }

        // A source that is upgraded gives its topics their first ids.
        var hasOtherId = Id != Guid.Empty && !mark.EndsWith('/') && mark != Mark;
        return hasOtherId || PartitionCount < partitionCount ? "the source's topic was deleted and created again" : null;
    }
}
