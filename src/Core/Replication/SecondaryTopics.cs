using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.Core.Replication;

/// <summary>What clients may not do to a topic on a secondary: the primary would not learn of it, and both would report health.</summary>
public static class SecondaryTopics
{
    /// <summary>Null where a client may delete <paramref name="topic"/>, or records of it.</summary>
    /// <param name="configuration">The replicate configuration in force.</param>
    /// <param name="clusterId">This cluster.</param>
    /// <param name="topic">The topic.</param>
    public static ApiError? CheckDelete(ReplicateConfiguration? configuration, string clusterId, TopicState topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return ReplicateRoles.SourceOf(configuration, clusterId) is { } source && IsReplicated(configuration!, clusterId, topic)
            ? ApiError.ReplicateViolation(
                $"topic {topic.Name} is replicated from cluster {source}: neither it nor its records can be deleted on secondary "
                + $"{clusterId}. Detach or promote this cluster first")
            : null;
    }

    private static bool IsReplicated(ReplicateConfiguration configuration, string clusterId, TopicState topic) =>
        Enumerable.Range(0, topic.PartitionCount).Select(topic.ChannelOf)
            .Intersect(configuration.Find(clusterId)?.PChannels ?? [], StringComparer.Ordinal)
            .Any();
}
