using Baton.Core.Http.Messages;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Failover.Reports;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>Gets the oldest batch of a <see cref="PartitionQueue"/> written. No timer takes a slow leader for a dead one.</summary>
/// <remarks>
/// <code>
/// the batch is                         it is sent again                        it fails
/// at a leader                          when the link closes, or in a new term  at its client's deadline
/// turned away by a leader that is full after a backoff                         at its client's deadline
/// refused, or without a leader         when the forwarder tries again          also after Kafka:HoldMs
/// the same, and delays a healthy one   the same                                after a failover's time; at once in a known outage
/// </code>
/// <para>
/// Another partition is healthy if the connection has used it within a minute, and it has accepted a later batch. If the refused batch has
/// no reachable leader, or its topic is chosen for RPO 0, it is enough that the other partition's leader is reachable.
/// </para>
/// </remarks>
internal sealed class BatchSender(
    TopicDirectory topics,
    PairRouter router,
    RouteTable routes,
    Forwarder forwarder,
    Attempts attempts,
    ILinks links,
    NodeMonitor monitor,
    PartitionOutages outages,
    IOptions<KafkaSettings> settings,
    IOptions<GatewaySettings> gateway,
    TimeProvider time,
    Random random)
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    /// <summary>Each retry at a full leader costs the batch's bytes.</summary>
    private static readonly ExponentialBackoff RoomBackoff = new(FirstMs: 100, MaxMs: 1_000);

    /// <summary>How often a held batch checks whether it delays others by now, or belongs to another cluster.</summary>
    private static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(1);

    /// <summary>Gives the client offset -1.</summary>
    private static readonly AppendResponse UnknownOffset = new(0, 0, 0, 0);

    private TimeSpan Hold => TimeSpan.FromMilliseconds(settings.Value.HoldMs);

    private TimeSpan FailoverTime => gateway.Value.StallTimeout();

    /// <summary>Whether the batch's client still waits for it.</summary>
    public bool IsWanted(QueuedBatch batch) => !batch.Aborted.IsCancellationRequested && LeftFor(batch) > TimeSpan.Zero;

    /// <summary>The time until the batch's request times out.</summary>
    public TimeSpan LeftFor(QueuedBatch batch) => batch.Timeout - time.GetElapsedTime(batch.Arrived);

    /// <exception cref="ApiException">The batch has failed.</exception>
    /// <exception cref="OperationCanceledException">Its client has gone.</exception>
    public async ValueTask<AppendResponse> WriteAsync(PartitionQueue queue, QueuedBatch batch)
    {
        await (router.WritesElsewhere(queue.Topic) ? TxnIdAtCopyAsync(queue, batch) : batch.TxnId);

        // An attempt behind other batches may have failed because of them, so only its success counts.
        if (batch.Sent is not null && await OutcomeAsync(queue, batch) is { Written: { } pipelined })
        {
            return pipelined;
        }

        for (var retry = 0; ; retry++)
        {
            router.CheckWrite(queue.Topic, queue.Partition);
            ThrowIfOver(queue, batch);
            var began = time.GetTimestamp();
            KnownPartition? known = null;
            try
            {
                known = await FindAsync(queue, batch);
                var outcome = await forwarder.HoldAsync(
                    known.Channel,
                    UntilNextCheck(queue, batch),
                    (to, destination, _) => AttemptAsync(queue, batch, known, to, destination),
                    outcome => outcome.Setback,
                    batch.Aborted);
                return outcome.Written ?? throw outcome.Error!.ToException();
            }
            catch (ApiException e)
            {
                switch (QueueRules.After(e, batch.Stamp))
                {
                    case NextStep.AwaitRoom:
                        batch.Refusal = null;
                        await Task.Delay(RoomBackoff.Delay(retry, random), time, batch.Aborted);
                        break;
                    case NextStep.AwaitTopic when known is not null:
                        batch.Refusal ??= new Refusal(began, 0, "it has no leader yet");
                        await AwaitCreationAsync(queue, known, batch.Aborted);
                        break;
                    case NextStep.Retry:
                        batch.Refusal ??= new Refusal(began, 0, e.Message);
                        await Task.Delay(Backoff, time, batch.Aborted);
                        break;
                    case NextStep.Renumber:
                        queue.Renumber();
                        break;
                    case NextStep.Acknowledge:
                        return UnknownOffset;
                    default:
                        throw;
                }
            }
        }
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    private static ApiException TimedOut(PartitionQueue queue, string what) =>
        new(ApiErrorCode.Unavailable, $"partition {queue.Partition} of topic {queue.Topic} {what}");

    /// <summary>Runs only between attempts, so it never takes a batch away from a leader.</summary>
    private void ThrowIfOver(PartitionQueue queue, QueuedBatch batch)
    {
        batch.Aborted.ThrowIfCancellationRequested();
        if (LeftFor(batch) <= TimeSpan.Zero)
        {
            throw TimedOut(queue, "has not acknowledged the batch within the request's timeout, and may still write it");
        }

        var refusedFor = RefusedFor(batch);
        if (refusedFor >= Hold)
        {
            outages.Begin(queue.Topic, queue.Partition);
            throw TimedOut(queue, $"has not accepted writes for {settings.Value.HoldMs} ms (Kafka:HoldMs): {batch.Refusal!.Detail}");
        }

        var unavailableSince = refusedFor >= FailoverTime ? batch.Refusal!.Since : outages.Since(queue.Topic, queue.Partition);
        if (unavailableSince is { } since && batch.MayFailEarly
            && outages.DelaysOthers(queue.Connection, queue.Topic, queue.Partition, since))
        {
            outages.Begin(queue.Topic, queue.Partition);
            throw TimedOut(queue, "does not accept writes now: send the batch again");
        }
    }

    private TimeSpan UntilNextCheck(PartitionQueue queue, QueuedBatch batch)
    {
        var refusedFor = RefusedFor(batch);
        var awaitsFailover = refusedFor < FailoverTime && outages.Since(queue.Topic, queue.Partition) is null
            && !router.WritesElsewhere(queue.Topic);
        return Min(awaitsFailover ? FailoverTime - refusedFor : CheckEvery, Min(Hold - refusedFor, LeftFor(batch)));
    }

    private async ValueTask<KnownPartition> FindAsync(PartitionQueue queue, QueuedBatch batch)
    {
        var known = await topics.FindAsync(queue.Topic, queue.Partition, batch.Aborted);
        queue.Exists = known is not null;
        if (known is null)
        {
            throw new ApiException(ApiErrorCode.NotFound, $"there is no partition {queue.Partition} of topic {queue.Topic}");
        }

        if (batch.Lookups?.IsForEarlierTopic(known) == true)
        {
            throw new ApiException(
                ApiErrorCode.InvalidTransactionState, $"topic {queue.Topic} was deleted after it was added to the transaction");
        }

        return known;
    }

    private async Task<long> TxnIdAtCopyAsync(PartitionQueue queue, QueuedBatch batch)
    {
        while (!batch.TxnId.IsCompleted)
        {
            router.CheckWrite(queue.Topic, queue.Partition);
            await ((Task)batch.TxnId).WaitAsync(CheckEvery, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await batch.TxnId;
    }

    private async Task<BatchOutcome> AttemptAsync(
        PartitionQueue queue, QueuedBatch batch, KnownPartition partition, RouteEntry to, Destination destination)
    {
        router.CheckWrite(queue.Topic, queue.Partition);
        var link = links.To(NodeConnections.PeerOf(to));
        queue.Open(new Pipeline(link, partition, to, destination, routes, time, batch.Aborted));
        return await OutcomeAsync(queue, batch);
    }

    private async ValueTask<BatchOutcome> OutcomeAsync(PartitionQueue queue, QueuedBatch batch)
    {
        var pipeline = queue.Pipeline!;
        using var tracked = monitor.Track(pipeline.Leader.NodeId);
        var began = time.GetTimestamp();

        // The node of a copy writes nothing for clients. If it is silent, the next check sends the client to the primary.
        var outcome = await pipeline.OutcomeAsync(batch.Sent!, router.WritesElsewhere(queue.Topic) ? CheckEvery : LeftFor(batch));
        if (outcome.Written is not null)
        {
            tracked.Responded();
            queue.Connection.OnWritten(pipeline.Leader.NodeId, queue, batch);
            return outcome;
        }

        if (outcome.Setback is { } setback)
        {
            batch.Refusal = RefusalAfter(batch.Refusal, setback, pipeline.Leader, began);
            batch.MayBeWritten |= setback.Reason.MayBeDone();
        }

        batch.Aborted.ThrowIfCancellationRequested();
        attempts.Record(outcome.Setback, pipeline.Leader, pipeline.Destination);
        queue.Rewind();
        return outcome;
    }

    /// <summary>Each term has its own hold. An attempt uses that up only if the leader has refused it, or was silent throughout.</summary>
    private Refusal RefusalAfter(Refusal? earlier, Setback setback, RouteEntry leader, long attemptBegan)
    {
        var now = time.GetTimestamp();
        if (earlier is null || earlier.Term < leader.Term)
        {
            return new Refusal(now, leader.Term, setback.Detail);
        }

        var namesSuccessor = setback.Hint?.Term > leader.Term;
        var isRefused = !namesSuccessor && setback.Reason is RetryReason.Unavailable or RetryReason.NotLeader;
        var counts = isRefused || monitor.IsSilent(leader.NodeId, time.GetElapsedTime(attemptBegan, now));
        return new Refusal(counts ? earlier.Since : earlier.Since + (now - attemptBegan), leader.Term, setback.Detail);
    }

    // The topic was deleted or replaced, or is still being created: a partition is in the metadata before it has a channel.
    private async Task AwaitCreationAsync(PartitionQueue queue, KnownPartition missing, CancellationToken ct)
    {
        if ((await topics.LookUpAsync(queue.Topic, ct))?.Find(queue.Partition)?.TopicId == missing.TopicId)
        {
            await Task.Delay(Backoff, time, ct);
        }
    }

    private TimeSpan RefusedFor(QueuedBatch batch) => batch.Refusal is { } refusal ? time.GetElapsedTime(refusal.Since) : TimeSpan.Zero;
}
