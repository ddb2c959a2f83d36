using Baton.Core.Cluster;
using Baton.Core.Cluster.Operations;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Channels;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Pairs;

/// <summary>
/// The broadcast that carries a configuration to every channel; on the oldest channel it goes to the control vchannel. Replication keeps a
/// vchannel's suffix, so another cluster gets it on the control vchannel of the corresponding channel, whichever that is.
/// </summary>
internal static class ConfigurationMessage
{
    /// <summary>Goes to the channels that it names. One created after the validation has no counterpart in the other cluster.</summary>
    public static BroadcastMessage Normal(
        ClusterState state, Configuration configuration, string clusterId, bool isFailback = false, OrderNote? author = null)
    {
        var named = configuration.Find(clusterId)?.PChannels;
        var change = new AlterReplicateConfig(configuration)
        {
            IsFailback = isFailback,
            By = author?.By,
            Reason = author?.Reason,
        };
        return Of(state, c => named is null || named.Contains(c, StringComparer.Ordinal), change);
    }

    /// <summary>Goes to every client channel, except the partitions of mirrored topics.</summary>
    public static BroadcastMessage Forced(ClusterState state, Configuration configuration, bool mirrorsTopics = false) =>
        Of(state, c => !mirrorsTopics || state.Channels[c].TopicId is null, new AlterReplicateConfig(configuration, Forced: true));

    private static BroadcastMessage Of(ClusterState state, Func<string, bool> isTarget, AlterReplicateConfig change) => new(
        BroadcastMessage.AlterReplicateConfigKind,
        [.. state.PChannels.OrderBy(c => c.Value.Index).Where(c => isTarget(c.Key))
            .Select((c, i) => i == 0 ? VChannels.Control(c.Key) : c.Key)],
        ResourceLocks.ExclusiveCluster,
        AlterReplicateConfig: change);
}
