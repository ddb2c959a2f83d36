using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>
/// The ISR and the offline replicas in Metadata. They are for monitoring: clients route by the leader and the error, which never change.
/// <code>
/// a partition that this cluster leads   in sync                                              offline
/// is served                             all: an acknowledged write is in the storage         none
/// has an outage of writes only          the leader, if it may wait for a secondary           none
/// has no leader that responds           none                                                 the leader
/// </code>
/// </summary>
internal sealed class ReplicaStates(TopicDirectory topics, PairRouter router, Outages outages)
{
    /// <summary>For a partition whose first replica is its leader. Another cluster's is not known here, and counts as served.</summary>
    public (int[] InSync, int[] Offline) Of(BrokerView view, string topic, int partition, int[] replicas)
    {
        var leader = replicas[0];
        if (!VirtualBrokers.AreOfOneCluster(leader, view.Self.NodeId) || topics.Cached(topic)?.Find(partition) is not { } known)
        {
            return (replicas, []);
        }

        if (router.IsLeaderAway(known.Channel) || outages.Has(OutageKind.OffsetLookups, known.Channel))
        {
            return ([], [leader]);
        }

        if (outages.Has(OutageKind.Writes, Outages.NameOf(topic, partition)) || outages.Has(OutageKind.EndOffsets, known.Channel))
        {
            var own = Array.FindAll(replicas, id => id == leader);
            return (own.Length < replicas.Length ? own : [], []);
        }

        return (replicas, []);
    }
}
