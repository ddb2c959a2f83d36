using Baton.Core.Api;
using Baton.Core.Time;
using Baton.Edge.Links;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Metadata;
using Baton.Gateway.Reports;
using Baton.Gateway.Routing;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// Finds out whether partitions accept writes. A probe is an empty batch: the leader writes nothing, and responds when it would have
/// acknowledged a write. A client's batch cannot serve as the probe, because it would be written after its client was told that it failed.
/// </summary>
internal sealed class WriteProbes(
    Outages outages,
    TopicDirectory topics,
    Redirects redirects,
    RouteTable routes,
    Forwarder forwarder,
    Attempts attempts,
    ILinks links,
    NodeMonitor monitor,
    TimeProvider time)
{
    /// <summary>A partition that takes longer does not count as healthy.</summary>
    private static readonly TimeSpan HealthyWithin = TimeSpan.FromSeconds(1);

    /// <summary>When the partition was found unavailable, as a timestamp; null if it is not known to be.</summary>
    public long? UnavailableSince(OutageKind kind, string topic, int partition) =>
        outages.IsEmpty || redirects.IsCopy(topic) ? null : outages.Since(kind, NameOf(topic, partition));

    /// <summary>Records that the partition is unavailable, until it accepts a probe or rejects one for good.</summary>
    public void MarkUnavailable(OutageKind kind, string topic, int partition) =>
        outages.Begin(kind, NameOf(topic, partition), async ct => await ProbeAsync(topic, partition, ct) != KafkaError.RequestTimedOut);

    /// <summary>The node that leads the partition, as far as is known without a call.</summary>
    public string? LeaderOf(string topic, int partition) =>
        topics.Cached(topic)?.Find(partition) is { } known ? routes.Find(known.Channel)?.Leader?.NodeId : null;

    /// <summary>Whether one of the partitions accepts writes. It probes the first of each leader.</summary>
    public async Task<bool> IsAnyHealthyAsync(IEnumerable<PartitionQueue> queues)
    {
        using var end = new Deadline(HealthyWithin, time, CancellationToken.None);
        var probes = queues.Where(queue => UnavailableSince(OutageKind.Writes, queue.Topic, queue.Partition) is null)
            .DistinctBy(queue => LeaderOf(queue.Topic, queue.Partition), StringComparer.Ordinal)
            .Select(queue => ProbeAsync(queue.Topic, queue.Partition, end.Token))
            .ToList();
        var isAnyHealthy = false;
        await foreach (var probe in Task.WhenEach(probes))
        {
            if (!probe.IsCanceled && await probe == KafkaError.None)
            {
                isAnyHealthy = true;
                await end.CancelAsync();
            }
        }

        return isAnyHealthy;
    }

    private static string NameOf(string topic, int partition) => $"{topic}-{partition}";

    /// <summary>The error that a valid batch would get.</summary>
    private async Task<KafkaError> ProbeAsync(string topic, int partition, CancellationToken ct)
    {
        try
        {
            redirects.CheckWrite(topic, partition);
            if (await topics.FindAsync(topic, partition, ct) is not { } known)
            {
                return KafkaError.UnknownTopicOrPartition;
            }

            // A partition is in the metadata before it has a channel.
            var error = await SendAsync(known, ct);
            var isBeingCreated = error == KafkaError.UnknownTopicOrPartition
                && (await topics.LookUpAsync(topic, ct))?.Find(partition)?.TopicId == known.TopicId;
            return isBeingCreated ? KafkaError.RequestTimedOut : error;
        }
        catch (ApiException e)
        {
            return e.ToPartitionError();
        }
    }

    private async Task<KafkaError> SendAsync(KnownPartition partition, CancellationToken ct)
    {
        try
        {
            var outcome = await forwarder.HoldAsync(
                partition.Channel, attempts.Timeout * 2, AttemptAsync, attempt => attempt.Setback, ct);

            // A leader before 0.5.0 rejects the probe as corrupt, which shows at least that it responds.
            return outcome.Error is { Code: not ApiErrorCode.CorruptMessage } error
                ? error.ToException().ToPartitionError()
                : KafkaError.None;
        }
        catch (ApiException e)
        {
            return e.ToPartitionError();
        }

        async Task<BatchOutcome> AttemptAsync(RouteEntry to, Destination destination, TimeSpan holdLeft)
        {
            using var pipeline = new Pipeline(links.To(NodeConnections.PeerOf(to)), partition, to, destination, routes, time, ct);
            using var tracked = monitor.Track(to.NodeId);
            var sent = pipeline.Send(stamp: null, isPipelined: false, txnId: 0, ReadOnlyMemory<byte>.Empty);
            var outcome = await pipeline.OutcomeAsync(sent, holdLeft);
            ct.ThrowIfCancellationRequested();
            if (outcome.Setback is null)
            {
                tracked.Responded();
            }

            attempts.Record(outcome.Setback, to, destination);
            return outcome;
        }
    }
}
