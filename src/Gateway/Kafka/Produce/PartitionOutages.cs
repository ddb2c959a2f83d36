using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Edge.Links;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Metadata;
using Baton.Gateway.Reports;
using Baton.Gateway.Routing;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// The partitions that have no leader, or whose leader refuses writes. Responses leave in order, so a batch that is held for one delays its
/// connection's others. An empty batch is held in its place, which writes nothing, and whose response ends the outage.
/// </summary>
internal sealed class PartitionOutages(
    Outages outages,
    TopicDirectory topics,
    Redirects redirects,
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

    /// <summary>When the outage of the queue's partition was recorded, as a timestamp; null if it has none.</summary>
    public long? Since(PartitionQueue queue) =>
        outages.IsEmpty || redirects.IsCopy(queue.Topic) ? null : outages.Since(OutageKind.Writes, NameOf(queue.Topic, queue.Partition));

    /// <summary>Whether a partition has a recorded outage, or no leader that this gateway reaches.</summary>
    public bool IsUnavailable(string topic, int partition) =>
        outages.Since(OutageKind.Writes, NameOf(topic, partition)) is not null || !HasReachableLeader(topic, partition);

    /// <summary>Records an outage of the queue's partition.</summary>
    public void Begin(PartitionQueue queue)
    {
        if (!redirects.IsCopy(queue.Topic))
        {
            outages.Begin(OutageKind.Writes, NameOf(queue.Topic, queue.Partition), ct => IsOverAsync(queue.Topic, queue.Partition, ct));
        }
    }

    /// <summary>
    /// Whether the queue's connection uses a partition that the outage has spared. If the queue's leader is unreachable, that is any with a
    /// reachable leader. A leader that refuses may speak for the whole cluster, so then the other must have accepted a later batch.
    /// A topic that is chosen for RPO 0 needs no such proof against one that is not.
    /// </summary>
    /// <param name="queue">The queue whose partition is unavailable.</param>
    /// <param name="since">Since when, as a timestamp.</param>
    public bool DelaysOthers(PartitionQueue queue, long since) => queue.Connection.LastWrites().Any(write =>
        write.Queue != queue
        && time.GetElapsedTime(write.Arrived) < UsedFor
        && write.Queue.Oldest?.Refusal is null
        && HasReachableLeader(write.Queue.Topic, write.Queue.Partition)
        && (write.Arrived > since || !HasReachableLeader(queue.Topic, queue.Partition)
            || (IsChosen(queue.Topic) && !IsChosen(write.Queue.Topic))));

    private static string NameOf(string topic, int partition) => $"{topic}-{partition}";

    private bool IsChosen(string topic) => TopicFilter.MatchesAny(brokers.Last.Role.SyncPatterns ?? [], topic);

    private bool HasReachableLeader(string topic, int partition) =>
        topics.Cached(topic)?.Find(partition) is { } known
        && routes.Find(known.Channel)?.Leader is { } leader
        && nodes.Links.Reaches(NodeConnections.PeerOf(leader));

    private async Task<bool> IsOverAsync(string topic, int partition, CancellationToken ct)
    {
        try
        {
            redirects.CheckWrite(topic, partition);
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
        var sent = pipeline.Send(stamp: null, isPipelined: false, txnId: 0, ReadOnlyMemory<byte>.Empty);
        var outcome = await pipeline.OutcomeAsync(sent, QueueRules.MaxTimeout);
        ct.ThrowIfCancellationRequested();
        attempts.Record(outcome.Setback, to, destination);
        return outcome;
    }
}
