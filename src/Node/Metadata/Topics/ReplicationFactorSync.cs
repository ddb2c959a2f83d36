using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Gives the channels in the cluster state the replication factors of their topics. It compares the two states, so it also completes the
/// change of an earlier leader, and corrects a request that arrived late.
/// </summary>
internal sealed class ReplicationFactorSync(MetadataStore store, ICluster cluster, ControlPlaneClient controlPlane)
{
    /// <summary>The last cluster state and topics that were found to agree.</summary>
    private (long Version, object Topics)? _aligned;

    /// <summary>Rejects changes of a factor that could not be applied.</summary>
    /// <exception cref="ApiException">Conflict: the cluster state has no room.</exception>
    public void ThrowIfNoRoom(IReadOnlyList<MetadataCommand> commands)
    {
        if (commands.Any(c => c is SetReplicationFactor) && cluster.Known is { } state
            && ReplicationFactors.CheckRoom(store.Cached, state, commands) is { } error)
        {
            throw error.ToExceptionWithRetryAfter();
        }
    }

    /// <summary>Makes no call while the factors agree.</summary>
    public async Task RunAsync(JobRun run)
    {
        var metadata = store.Cached;
        if (cluster.Known is not { } state || _aligned == (state.Version, metadata.Topics))
        {
            return;
        }

        if (!ReplicationFactors.Pending(metadata, state).Any())
        {
            _aligned = (state.Version, metadata.Topics);
            return;
        }

        // Lowered factors go first and alone: they make room, and are never rejected for lack of it.
        state = await cluster.StateAsync(run.Token);
        var requests = ReplicationFactors.Pending(store.Cached, state)
            .GroupBy(c => c.ReplicationFactor > state.Channels[c.Name].ReplicationFactor)
            .OrderBy(isRaised => isRaised.Key)
            .SelectMany(channels => channels.Chunk(CreateTopicChannelsRequest.MaxChannels));
        if (requests.FirstOrDefault() is { } next)
        {
            await controlPlane.CreateTopicChannelsAsync(new CreateTopicChannelsRequest(store.Term, next), run.Token);
        }
    }
}
