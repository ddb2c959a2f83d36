using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Partitions;
using Baton.Node.Log.PChannels;

namespace Baton.Node.Log.Channels;

/// <summary>Applies <see cref="TopicIdentity"/> to the channels of this node, from memory. A topic id of 0 names no topic.</summary>
internal sealed class TopicGuard(ChannelTable channels, MetadataCopy copy, ICluster cluster)
{
    /// <summary>The channel, if this node leads it as a partition of that topic.</summary>
    /// <exception cref="ApiException">NotFound, NotLeader or Unavailable.</exception>
    public Partition Partition(string channel, long topicId) => PChannel(channel, topicId).Partition;

    /// <inheritdoc cref="Partition(string, long)"/>
    public PChannel PChannel(string channel, long topicId)
    {
        var led = channels.Find(channel)?.PChannel;
        if (led is null)
        {
            ThrowIf(Check(channel, led: null, topicId));
            led = channels.PChannel(channel);
        }

        ThrowIf(Check(channel, led.Partition, topicId));
        return led;
    }

    /// <summary>Null if nothing speaks against the request. A node that does not lead the channel reports only NotFound.</summary>
    public ApiError? Check(string channel, Partition? led, long topicId)
    {
        var error = topicId == 0 ? null : TopicIdentity.Check(copy.State, cluster.Known, channel, led?.Log.Term ?? 0, topicId);
        return led is not null || error?.Code == ApiErrorCode.NotFound ? error : null;
    }

    /// <summary>Whether a restore has not opened the channel.</summary>
    public bool IsRestoring(string channel) =>
        copy.State.FindImporting(channel)?.Lifecycle is TopicLifecycle.Restoring || copy.State.AwaitsSkip(channel);

    /// <summary>Rejects a read of the unfinished copy of a restore.</summary>
    /// <exception cref="ApiException">Conflict or Unavailable.</exception>
    public void ThrowIfUnfinished(string channel) => ThrowIf(RestoreRights.CheckRead(copy.State, channel));

    private static void ThrowIf(ApiError? error)
    {
        if (error is not null)
        {
            throw error.ToExceptionWithRetryAfter();
        }
    }
}
