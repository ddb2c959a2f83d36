using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Metadata;

/// <summary>
/// Whether a channel carries the topic that a request names. A restore gives a channel to a topic with a higher id, perhaps of another
/// name, so the channel's name does not say. The node's metadata and its cluster state may both be stale.
/// </summary>
public static class TopicIdentity
{
    /// <summary>Null if it does. NotFound: the sender must look the topic up again. Unavailable: this node cannot tell yet.</summary>
    /// <param name="metadata">The node's metadata.</param>
    /// <param name="cluster">The cluster state as the node last read it; null before the first time.</param>
    /// <param name="channel">The channel.</param>
    /// <param name="term">The term at which the node leads it; 0 if it does not.</param>
    /// <param name="topicId">The topic's id in this cluster.</param>
    public static ApiError? Check(MetadataState metadata, ClusterState? cluster, string channel, long term, long topicId)
    {
        ArgumentNullException.ThrowIfNull(metadata);
        var assignedId = cluster?.Channels.GetValueOrDefault(channel)?.TopicId;
        var knowsTopic = metadata.LastLsn >= topicId;
        if (assignedId > topicId || (knowsTopic && metadata.FindPartition(channel)?.Topic.TopicId != topicId))
        {
            return new ApiError(ApiErrorCode.NotFound, $"channel {channel} is not a partition of topic {topicId}, which may be deleted");
        }

        return (knowsTopic || assignedId == topicId) && !MayMissRestore(cluster, channel, term) ? null : Unknown(channel);
    }

    /// <summary>The error of a node that is behind.</summary>
    public static ApiError Unknown(string channel) =>
        new(ApiErrorCode.Unavailable, $"this node does not know the topic of channel {channel} yet: retry");

    /// <summary>
    /// Whether <paramref name="term"/> may come from a restore that <paramref name="cluster"/> lacks. A restore raises the term above the
    /// state's version, so a new leader after a plain failover rarely waits for the state.
    /// </summary>
    public static bool MayMissRestore(ClusterState? cluster, string channel, long term) =>
        cluster is not null && term > cluster.Version && term > (cluster.Channels.GetValueOrDefault(channel)?.Term ?? 0);
}
