using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Cluster;

/// <summary>The cluster's state as the API shows it.</summary>
public static class Topologies
{
    /// <summary>All of it, with what nodes said in their last heartbeats where these are given.</summary>
    public static TopologyView Of(ClusterState state, ClusterRole role, IReadOnlyDictionary<string, NodeBeat>? beats)
    {
        ArgumentNullException.ThrowIfNull(state);
        return new TopologyView(
            state.ClusterId,
            state.Version,
            role,
            [.. state.Nodes
                .Where(n => n.Value.RemovedAt is null)
                .OrderBy(n => n.Key, StringComparer.Ordinal)
                .Select(n => new NodeView(
                    n.Key,
                    n.Value.Endpoint,
                    n.Value.Incarnation,
                    n.Value.Failed,
                    n.Value.Zone,
                    n.Value.Capacity,
                    beats?.GetValueOrDefault(n.Key)?.At,
                    n.Value.Draining,
                    beats?.GetValueOrDefault(n.Key)?.ProgramVersion,
                    beats?.GetValueOrDefault(n.Key)?.Load))],
            [.. state.Channels.OrderBy(c => c.Value.Index).Select(c => ChannelOf(state, c.Key, beats))]);
    }

    /// <summary>
    /// One channel of the state; its replicas as far as the state and, where they are given, their nodes' last heartbeats know them.
    /// </summary>
    public static ChannelView ChannelOf(ClusterState state, string name, IReadOnlyDictionary<string, NodeBeat>? beats = null)
    {
        ArgumentNullException.ThrowIfNull(state);
        var (channel, partition) = (state.Channels[name], state.FindPartition(name));
        var heartbeat = beats is null ? null : NodeBeat.OfLeader(beats, name, channel);
        var isUnused = channel.TopicId is null && !MetadataChannel.Is(name) && heartbeat is { IsUnused: true } or { FlushedLsn: 0 };
        return new ChannelView(
            name,
            channel.Leader,
            channel.Term,
            [.. channel.Replicas.Select(r => ReplicaOf(state, r, name, beats?.GetValueOrDefault(r.NodeId)))],
            channel.Offline ? ChannelAvailability.Offline : ChannelAvailability.Online,
            channel.TopicId)
        {
            Topic = partition?.Topic,
            Partition = partition?.Partition,
            IsUnused = isUnused ? true : null,
            Missing = heartbeat?.Missing,
        };
    }

    private static ReplicaView ReplicaOf(ClusterState state, ReplicaState replica, string channel, NodeBeat? beat)
    {
        // How far the copy of a node that is gone once was, the state remembers, for when nobody else is left. Now it could not lead.
        var couldLead = state.Nodes.GetValueOrDefault(replica.NodeId) is { IsLive: true };
        var said = beat?.Of(channel).FirstOrDefault(c => string.Equals(c.Role, Assignments.Replica, StringComparison.Ordinal));
        return new ReplicaView(
            replica.NodeId,
            replica.Mode,
            replica.State == ReplicaProgress.InSync && !couldLead ? ReplicaProgress.Disconnected : replica.State,
            Math.Max(replica.FlushedLsn, said?.FlushedLsn ?? 0),
            said?.State,
            replica.Leaving ? true : null);
    }
}
