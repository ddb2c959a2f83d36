using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Metadata;

/// <summary>Compares the replication factors of topics with those of their channels, by which replicas are placed.</summary>
public static class ReplicationFactors
{
    /// <summary>The existing channels whose factor is not their topic's, each with the factor that it should have.</summary>
    public static IEnumerable<TopicChannel> Pending(MetadataState metadata, ClusterState cluster) =>
        from topic in metadata.Topics.Values
        from partition in topic.Partitions.Values
        where cluster.Channels.TryGetValue(partition.Channel, out var channel)
            && channel.TopicId == topic.TopicId && channel.ReplicationFactor != topic.ReplicationFactor
        select new TopicChannel(partition.Channel, topic.TopicId, topic.ReplicationFactor);

    /// <summary>A 409 if the commands raise a factor, and the cluster state has no room for all that are then pending.</summary>
    public static ApiError? CheckRoom(MetadataState metadata, ClusterState cluster, IReadOnlyList<MetadataCommand> commands) =>
        MetadataRules.CheckAll(metadata, DateTimeOffset.UnixEpoch, commands, out var after) is null
        && commands.OfType<SetReplicationFactor>()
            .Any(c => c.ReplicationFactor > metadata.Topics.GetValueOrDefault(c.Name)?.ReplicationFactor)
            ? StateSize.CheckRoom(cluster, Pending(after, cluster).Select(c => new WantedChannel(c.Name, c.ReplicationFactor, c.TopicId)))
            : null;
}
