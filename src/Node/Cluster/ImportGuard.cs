using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster;

/// <summary>Returns when this node's metadata has everything that the metadata leader had at the call.</summary>
internal delegate Task CatchUpAsync(CancellationToken ct);

/// <summary>
/// Makes this node's metadata recent enough to say whether a partition is importing, or has yet to skip <see cref="UsedOffsets"/>.
/// <code>
/// the metadata                    may be wrong because           so a write first
/// has the topic, not importing    never: see TopicImport         does nothing
/// has it as importing             the cutover may be over        asks the metadata leader how far it is
/// has it waiting for the skip     it may be assigned by now      the same
/// lacks the topic                 it may be a new import         waits for the topic that the cluster state names
/// has an older topic there        the channel was restored       the same
/// </code>
/// </summary>
internal sealed class ImportGuard(MetadataCopy copy, ICluster cluster, CatchUpAsync catchUp, IOptions<MetadataSettings> settings)
{
    /// <summary>Call it before a write takes the log's lock, and read the metadata under that lock.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="isEmpty">Its log has no record, so it may be newer than the cluster state that this node has.</param>
    /// <exception cref="ApiException">Unavailable: this node cannot tell. NotFound: the importing topic was deleted.</exception>
    public async ValueTask RefreshAsync(string channel, bool isEmpty)
    {
        var topic = copy.State.FindPartition(channel)?.Topic;
        if (topic is null ? PartitionChannels.MayBePartition(channel) : AssignedTopicId() > topic.TopicId)
        {
            await AwaitTopicAsync(channel, isEmpty);
            topic = copy.State.FindPartition(channel)?.Topic;
        }

        if (topic?.Lifecycle.IsFilling != true && !copy.State.AwaitsSkip(channel))
        {
            return;
        }

        await catchUp(CancellationToken.None);
        if (copy.State.FindPartition(channel) is null)
        {
            throw new ApiException(ApiErrorCode.NotFound, $"the topic of channel {channel} was deleted");
        }

        long? AssignedTopicId() => cluster.Known?.Channels.GetValueOrDefault(channel)?.TopicId;
    }

    private async Task AwaitTopicAsync(string channel, bool isEmpty)
    {
        var assigned = cluster.Known?.Channels.GetValueOrDefault(channel);
        if (assigned is null && isEmpty)
        {
            try
            {
                assigned = (await cluster.StateAsync(CancellationToken.None)).Channels.GetValueOrDefault(channel);
            }
            catch (ControlPlaneException)
            {
                throw TopicIdentity.Unknown(channel).ToExceptionWithRetryAfter();
            }
        }

        var wait = TimeSpan.FromMilliseconds(settings.Value.ReadWaitMs);
        if (assigned?.TopicId is { } topicId && !await copy.WaitAsync(state => state.LastLsn >= topicId, wait, CancellationToken.None))
        {
            throw TopicIdentity.Unknown(channel).ToExceptionWithRetryAfter();
        }
    }
}
