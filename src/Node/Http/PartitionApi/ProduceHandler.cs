using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Edge.Limits;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Kafka.Records;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Metrics;

namespace Baton.Node.Http.PartitionApi;

/// <summary>
/// The Kafka batches of one gateway. A batch is validated, decided and queued for the journal's next block on the link's read loop, and
/// gets its response when that block is durable. One that has to wait holds up only its connection's batches for that channel.
/// The gateway does all retries. An empty batch is a probe: the gateway asks whether the partition accepts writes.
/// </summary>
/// <remarks>
/// <code>
/// a batch is   until                                             if it is cancelled     if the node stops
/// waiting      its channel is open, and its predecessor decided  dropped                503
/// decided      it is durable and confirmed, or the log fails     written all the same   its response is sent
/// </code>
/// </remarks>
internal sealed class ProduceHandler(
    ChannelTable channels,
    TopicGuard topics,
    BatchValidator validator,
    BodyBudget budget,
    StateFollower follower,
    RequestMetrics metrics,
    LimitMonitor limits,
    TimeProvider time,
    ILogger<ProduceHandler> log) : ILinkHandler
{
    /// <summary>A connection's latest batch for a channel, until it is decided. Its result is the error if that was not ready.</summary>
    private readonly Dictionary<(string Channel, long Connection), Task<ApiError?>> _undecided = [];

    /// <summary>The bytes of the batches in flight, by topic id.</summary>
    private readonly Dictionary<long, long> _heldBytes = [];
    private readonly Lock _lock = new();

    public void OnOverloaded(ReadOnlySpan<byte> start, ApiError error)
    {
        var channel = ProduceMessages.ReadHeader(start).Header.Channel;
        limits.Report(error, channel);
        metrics.BatchEnded(channel, error.Code.Status(), isAbandoned: false, metrics.BatchStarted());
    }

    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> HandleAsync(ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        var (header, batchAt) = ProduceMessages.ReadHeader(request.Span);
        var started = metrics.BatchStarted();
        var decided = new TaskCompletionSource<ApiError?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var key = (header.Channel, header.Sender?.Connection ?? 0);
        var producer = header.Stamp is { } stamp
            ? header.Sender?.Connection ?? stamp.ProducerId
            : RecordBatch.ProducerIdOf(request.Span[batchAt..]);
        var sender = (producer, time.GetElapsedTime(0) + header.Sender?.TimeLeft);
        Task<ApiError?>? previous;
        lock (_lock)
        {
            // A batch that was queued before the link had opened names no connection, and may be of this one.
            previous = _undecided.GetValueOrDefault(key) ?? _undecided.GetValueOrDefault((header.Channel, 0));
            _undecided[key] = decided.Task;
        }

        var heldBytes = Hold(header.TopicId, request.Length);
        BatchResponse response;
        try
        {
            if (budget.ExceedsShare(heldBytes))
            {
                throw budget.Overloaded();
            }

            var append = await ValidateAsync(header, request[batchAt..], ct);

            // Otherwise each batch behind a full log would wait its own second, one after the other.
            if (previous is not null && await previous is { } notReady)
            {
                throw notReady.ToException();
            }

            ct.ThrowIfCancellationRequested();
            var led = topics.Partition(header.Channel, header.TopicId);
            if (header.TxnId != 0)
            {
                limits.Observe(ChannelMachine.OpenTransactionsLimit, led.Log.OpenTransactions);
            }

            void Deciding() => Decided(null);
            var writing = append is null ? led.ProbeAsync(Deciding, ct) : led.AppendAsync(append, Deciding, ct, sender);
            response = new BatchResponse(await writing);
        }
        catch (Exception e)
        {
            var failure = LinkServer.Translate(e, log);
            limits.Report(failure.Error, header.Channel);
            if (previous is not null)
            {
                await previous;
            }

            var isNotReady = e is ApiException { Error: { Code: ApiErrorCode.Overloaded or ApiErrorCode.Unavailable, Limit: null } };
            Decided(isNotReady ? failure.Error : null);
            response = new BatchResponse(null, Problem.From(failure.Error, failure.Leader));
        }

        Hold(header.TopicId, -request.Length);
        metrics.BatchEnded(header.Channel, response.Problem?.Status ?? StatusCodes.Status200OK, ct.IsCancellationRequested, started);
        return ProduceMessages.Write(response);

        void Decided(ApiError? error)
        {
            lock (_lock)
            {
                if (decided.TrySetResult(error) && _undecided.GetValueOrDefault(key) == decided.Task)
                {
                    _undecided.Remove(key);
                }
            }
        }
    }

    /// <summary>Changes what a topic holds, and returns what it held before.</summary>
    private long Hold(long topicId, int bytes)
    {
        lock (_lock)
        {
            _heldBytes.Remove(topicId, out var before);
            if (before + bytes > 0)
            {
                _heldBytes[topicId] = before + bytes;
            }

            return before;
        }
    }

    private async ValueTask<AppendRequest?> ValidateAsync(BatchHeader header, ReadOnlyMemory<byte> bytes, CancellationToken stop)
    {
        ChannelNames.Check(header.Channel);
        if (follower.OnTerm(header.Channel, header.Term))
        {
            await channels.WaitForTermAsync(header.Channel, header.Term, stop);
            await channels.WaitWhileOpeningAsync(header.Channel, header.Term, stop);
        }

        // Only a leader waits for the topic's policy.
        _ = topics.Partition(header.Channel, header.TopicId);
        if (bytes.IsEmpty)
        {
            return null;
        }

        if (bytes.Length > BodyLimits.SmallBytes)
        {
            // Large batches are checked and decompressed in parallel, off the read loop.
            await Task.Yield();
        }

        var request = KafkaBodies.Parse(bytes, header.Stamp, header.IsPipelined, header.TxnId);
        return request with { Kafka = await validator.ValidateAsync(header.Channel, request.Kafka!, stop) };
    }
}
