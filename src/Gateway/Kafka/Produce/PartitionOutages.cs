using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Failover.Reports;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// The partitions that have no leader, or whose leader refuses writes. Responses leave in order, so a batch that is held for one delays its
/// connection's others. An empty batch is held in its place, which writes nothing, and whose response ends the outage.
/// </summary>
internal sealed class PartitionOutages(
    Outages outages,
    TopicDirectory topics,
    PairRouter router,
    Brokers brokers,
    RouteTable routes,
    Forwarder forwarder,
    Attempts attempts,
    ILinks links,
    NodeConnections nodes,
    NodeMonitor monitor,
    TimeProvider time)
{
    /// <summary>A connection uses a partition for this long after its last batch.</summary>
    private static readonly TimeSpan UsedFor = TimeSpan.FromMinutes(1);

    /// <summary>After this the empty batch looks its partition up again.</summary>
    private static readonly TimeSpan Hold = TimeSpan.FromSeconds(5);

    /// <summary>When the partition's outage was recorded, as a timestamp; null if it has none.</summary>
    public long? Since(string topic, int partition) =>
        outages.IsEmpty || router.WritesElsewhere(topic) ? null : outages.Since(OutageKind.Writes, Outages.NameOf(topic, partition));

    /// <summary>Whether a partition has no leader, or the last attempt at its leader was refused. A slow leader does not count.</summary>
    public bool IsRefusing(string topic, int partition) =>
        topics.Cached(topic)?.Find(partition) is { } known
        && (routes.Find(known.Channel) is { Leader: null } or { Turns.AreOpen: false }
            || outages.Has(OutageKind.Writes, Outages.NameOf(topic, partition)))
        && !router.WritesElsewhere(topic);

    /// <summary>Whether a partition has a recorded outage, or no leader that this gateway reaches.</summary>
    public bool IsUnavailable(string topic, int partition) =>
        outages.Since(OutageKind.Writes, Outages.NameOf(topic, partition)) is not null || !HasReachableLeader(topic, partition);

    /// <summary>Records an outage of the partition.</summary>
    public void Begin(string topic, int partition)
    {
        if (!router.WritesElsewhere(topic))
        {
            outages.Begin(OutageKind.Writes, Outages.NameOf(topic, partition), ct => IsOverAsync(topic, partition, ct));
        }
    }

    /// <summary>
    /// Whether a connection uses a partition that the outage has spared. If the leader is unreachable, that is any with a reachable
    /// leader. A leader that refuses may speak for the whole cluster, so then the other must have accepted a later batch.
    /// A topic that is chosen for RPO 0 needs no such proof against one that is not.
    /// </summary>
    /// <param name="connection">The connection.</param>
    /// <param name="topic">The topic of the unavailable partition.</param>
    /// <param name="partition">Its number.</param>
    /// <param name="since">Since when it is unavailable, as a timestamp.</param>
    public bool DelaysOthers(PartitionQueues connection, string topic, int partition, long since) => connection.LastWrites().Any(write =>
        (write.Queue.Topic, write.Queue.Partition) != (topic, partition)
        && time.GetElapsedTime(write.Arrived) < UsedFor
        && write.Queue.Oldest?.Refusal is null
        && HasReachableLeader(write.Queue.Topic, write.Queue.Partition)
        && (write.Arrived > since || !HasReachableLeader(topic, partition) || (IsChosen(topic) && !IsChosen(write.Queue.Topic))));

    private bool IsChosen(string topic) => TopicFilter.MatchesAny(brokers.Last.Role.SyncPatterns ?? [], topic);

    private bool HasReachableLeader(string topic, int partition) =>
        topics.Cached(topic)?.Find(partition) is { } known
        && routes.Find(known.Channel)?.Leader is { } leader
        && nodes.Links.Reaches(NodeConnections.PeerOf(leader));

    private async Task<bool> IsOverAsync(string topic, int partition, CancellationToken ct)
    {
        try
        {
            router.CheckWrite(topic, partition);
            if (await topics.FindAsync(topic, partition, ct) is not { } known)
            {
                return true;
            }

            var outcome = await forwarder.HoldAsync(
                known.Channel, Hold, (to, destination, _) => AttemptAsync(known, to, destination, ct), attempt => attempt.Setback, ct);
            return outcome.Error is null || outcome.Error.Code == ApiErrorCode.Overloaded || IsFinal(outcome.Error.ToException());
        }
        catch (ApiException e)
        {
            return IsFinal(e);
        }

        // A partition is in the metadata before it has a channel. If it is gone instead, the next lookup says so.
        static bool IsFinal(ApiException error) =>
            error.ToPartitionError() is not (KafkaError.RequestTimedOut or KafkaError.UnknownTopicOrPartition);
    }

    private async Task<BatchOutcome> AttemptAsync(KnownPartition partition, RouteEntry to, Destination destination, CancellationToken ct)
    {
        using var pipeline = new Pipeline(links.To(NodeConnections.PeerOf(to)), partition, to, destination, routes, time, ct);
        using var tracked = monitor.Track(to.NodeId);
        var sent = pipeline.Send(stamp: null, isPipelined: false, txnId: 0, ReadOnlyMemory<byte>.Empty, sender: null);
        var outcome = await pipeline.OutcomeAsync(sent, QueueRules.MaxTimeout);
        ct.ThrowIfCancellationRequested();
        attempts.Record(outcome.Setback, to, destination);
        return outcome;
    }
}
