using Baton.Core.Api;
using Baton.Edge.Links;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Metadata;
using Baton.Gateway.Reports;
using Baton.Gateway.Routing;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// Gets the oldest batch of a <see cref="PartitionQueue"/> written. A batch waits for a leader longer than other requests do, because
/// many clients report the first error that they get.
/// </summary>
internal sealed class BatchSender(
    TopicDirectory topics,
    Redirects redirects,
    RouteTable routes,
    Forwarder forwarder,
    Attempts attempts,
    ILinks links,
    NodeMonitor monitor,
    IOptions<KafkaSettings> settings,
    TimeProvider time)
{
    /// <summary>Added to the attempt timeout: a node may wait for the channel to open, and then for room in its log.</summary>
    public static readonly TimeSpan Slack = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    /// <summary>The time for a batch that has waited behind others until its own was over.</summary>
    private static readonly TimeSpan LastTry = TimeSpan.FromSeconds(1);

    /// <summary>How long a cluster that is not the primary holds a batch before it checks again whether its nodes respond.</summary>
    private static readonly TimeSpan RedirectCheckEvery = TimeSpan.FromSeconds(1);

    /// <summary>Gives the client offset -1.</summary>
    private static readonly AppendResponse UnknownOffset = new(0, 0, 0, 0);

    /// <exception cref="ApiException">The batch has failed.</exception>
    /// <exception cref="OperationCanceledException">Its client has gone, or the queue has given it up.</exception>
    public async ValueTask<AppendResponse> WriteAsync(PartitionQueue queue, QueuedBatch batch)
    {
        await (redirects.IsCopy(queue.Topic) ? TxnIdAtCopyAsync(queue, batch) : batch.TxnId);

        // An attempt behind other batches may have failed because of them, so only its success counts.
        if (batch.Sent is not null && await OutcomeAsync(queue, batch, LeftFor(batch)) is { Written: { } pipelined })
        {
            return pipelined;
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(batch.Aborted, queue.GivenUp);
        while (true)
        {
            end.Token.ThrowIfCancellationRequested();
            redirects.CheckWrite(queue.Topic, queue.Partition);
            var known = await topics.FindAsync(queue.Topic, queue.Partition, end.Token);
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

            try
            {
                var outcome = await forwarder.HoldAsync(
                    known.Channel,
                    redirects.IsCopy(queue.Topic) ? RedirectCheckEvery : LeftFor(batch),
                    (to, destination, holdLeft) => AttemptAsync(queue, batch, known, to, destination, holdLeft),
                    outcome => outcome.Setback,
                    end.Token);
                return outcome.Written ?? throw outcome.Error!.ToException();
            }
            catch (ApiException e)
            {
                switch (QueueRules.After(e, batch.Stamp, hasTimeLeft: LeftFor(batch) > LastTry))
                {
                    case NextStep.AwaitTopic:
                        await AwaitCreationAsync(queue, batch, known, end.Token);
                        break;
                    case NextStep.Retry:
                        await Task.Delay(Backoff, time, end.Token);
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

    private async Task<long> TxnIdAtCopyAsync(PartitionQueue queue, QueuedBatch batch)
    {
        while (!batch.TxnId.IsCompleted)
        {
            redirects.CheckWrite(queue.Topic, queue.Partition);
            await ((Task)batch.TxnId).WaitAsync(RedirectCheckEvery, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await batch.TxnId;
    }

    private async Task<BatchOutcome> AttemptAsync(
        PartitionQueue queue, QueuedBatch batch, KnownPartition partition, RouteEntry to, Destination destination, TimeSpan holdLeft)
    {
        redirects.CheckWrite(queue.Topic, queue.Partition);
        var link = links.To(NodeConnections.PeerOf(to));
        queue.Open(new Pipeline(link, partition, to, destination, routes, time, batch.Aborted, queue.GivenUp));
        return await OutcomeAsync(queue, batch, holdLeft);
    }

    private async ValueTask<BatchOutcome> OutcomeAsync(PartitionQueue queue, QueuedBatch batch, TimeSpan holdLeft)
    {
        var pipeline = queue.Pipeline!;
        using var tracked = monitor.Track(pipeline.Leader.NodeId);
        var outcome = await pipeline.OutcomeAsync(batch.Sent!, attempts.Timeout, holdLeft);
        if (outcome.Written is not null)
        {
            tracked.Responded();
            return outcome;
        }

        batch.MayBeWritten |= outcome.Setback?.Reason.MayBeDone() == true;
        batch.Aborted.ThrowIfCancellationRequested();
        queue.GivenUp.ThrowIfCancellationRequested();
        attempts.Record(outcome.Setback, pipeline.Leader, pipeline.Destination);
        queue.Rewind();
        return outcome;
    }

    // The topic was deleted or replaced, or is still being created: a partition is in the metadata before it has a channel.
    private async Task AwaitCreationAsync(PartitionQueue queue, QueuedBatch batch, KnownPartition missing, CancellationToken ct)
    {
        if ((await topics.LookUpAsync(queue.Topic, ct))?.Find(queue.Partition)?.TopicId != missing.TopicId)
        {
            return;
        }

        if (LeftFor(batch) <= LastTry)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable,
                $"partition {queue.Partition} of topic {queue.Topic} has no leader yet after {settings.Value.HoldMs} ms (Kafka:HoldMs): "
                + "send it again");
        }

        await Task.Delay(Backoff, time, ct);
    }

    private TimeSpan LeftFor(QueuedBatch batch) =>
        TimeSpan.FromMilliseconds(settings.Value.HoldMs) - time.GetElapsedTime(batch.Arrived) is var left && left > LastTry
            ? left
            : LastTry;
}
