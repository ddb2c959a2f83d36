using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Threading.Channels;
using Baton.Core.Api;
using Baton.Edge.Produce;
using Baton.Gateway.Forwarding;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>One connection to a node. It sends batches in the order given, and matches the responses, which come in any order.</summary>
/// <remarks>
/// <code>
/// state        a batch                      ends when
/// connecting   is queued                    the node upgrades, declines, or cannot be reached
/// open         is queued, then sent         the connection breaks, or is silent or idle for too long
/// declined     gets NoStream at once        it has been idle for too long: the next stream asks again
/// closed       gets the reason at once      never; the next batch opens a new stream
/// </code>
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer, and Close disposes of the idle timer.")]
internal sealed partial class NodeStream(RouteEntry node, Attempts attempts, TimeProvider time, ILogger log, Action forget)
{
    /// <summary>Queued batches share one write up to this size.</summary>
    private const int WriteBytes = 256 * 1024;

    /// <summary>Not below any <c>Gateway:AttemptTimeoutMs</c>.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<int, SentBatch> _inFlight = [];
    private readonly Channel<SentBatch> _unsent = Channel.CreateUnbounded<SentBatch>(new() { SingleReader = true });
    private readonly CancellationTokenSource _closed = new();
    private BatchOutcome? _end;
    private ITimer? _idle;
    private bool _isClosed;
    private int _nextId;

    /// <summary>When the node last responded, or was given a batch while it owed no response.</summary>
    private long _activeAt = time.GetTimestamp();

    public void Start()
    {
        // The stream outlives the request that opens it.
        using (ExecutionContext.SuppressFlow())
        {
            _idle = time.CreateTimer(_ => CloseIfSilentFor(IdleTimeout), null, IdleTimeout / 4, IdleTimeout / 4);
            _ = Task.Run(RunAsync, CancellationToken.None);
        }
    }

    /// <summary>Queues a batch. Its bytes must stay valid until it has its outcome or is abandoned.</summary>
    public SentBatch Send(string channel, long term, KafkaStamp? stamp, bool isPipelined, long txnId, ReadOnlyMemory<byte> bytes)
    {
        lock (_lock)
        {
            var batch = new SentBatch(new BatchHeader(unchecked(_nextId++), channel, term, stamp, isPipelined, bytes.Length, txnId), bytes);
            if (_end is not null)
            {
                batch.Complete(_end);
                return batch;
            }

            _activeAt = _inFlight.Count == 0 ? time.GetTimestamp() : _activeAt;
            _inFlight[batch.Id] = batch;
            _unsent.Writer.TryWrite(batch);
            return batch;
        }
    }

    /// <summary>Closes a stream that has no response for any channel: the connection may be dead while the node lives.</summary>
    public void CloseIfSilentFor(TimeSpan limit)
    {
        if (time.GetElapsedTime(Volatile.Read(ref _activeAt)) >= limit)
        {
            Close(BatchOutcome.Of(RetryReason.AttemptTimeout, $"the request to node {node.NodeId} timed out"));
        }
    }

    /// <summary>Ends the stream, and the batches in flight with <paramref name="outcome"/>.</summary>
    public void Close(BatchOutcome outcome)
    {
        if (!Interlocked.Exchange(ref _isClosed, true))
        {
            forget();
            End(outcome);
            _idle?.Dispose();
            _closed.Cancel();
        }
    }

    private void End(BatchOutcome outcome)
    {
        lock (_lock)
        {
            _end ??= outcome;
            foreach (var batch in _inFlight.Values)
            {
                batch.Complete(_end);
            }

            _inFlight.Clear();
        }
    }

    private async Task RunAsync()
    {
        try
        {
            var (response, stranger) = await attempts.UpgradeAsync(node, ProduceFrames.Path, ProduceFrames.Protocol, _closed.Token);
            using (response)
            {
                if (stranger is not null)
                {
                    Close(new BatchOutcome(Setback: stranger));
                }
                else if (response.StatusCode != System.Net.HttpStatusCode.SwitchingProtocols)
                {
                    LogDeclined(log, node.NodeId, (int)response.StatusCode);
                    End(BatchOutcome.NoStream);
                }
                else
                {
                    await using var stream = await response.Content.ReadAsStreamAsync(_closed.Token);
                    await Task.WhenAll(ReceiveAsync(stream), WriteAsync(stream));
                }
            }
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    private async Task WriteAsync(Stream stream)
    {
        try
        {
            var output = new ArrayBufferWriter<byte>();
            while (await _unsent.Reader.WaitToReadAsync(_closed.Token))
            {
                output.ResetWrittenCount();
                while (output.WrittenCount < WriteBytes && _unsent.Reader.TryRead(out var batch))
                {
                    if (!batch.TryWrite(output))
                    {
                        lock (_lock)
                        {
                            _inFlight.Remove(batch.Id);
                        }
                    }
                }

                await stream.WriteAsync(output.WrittenMemory, _closed.Token);
            }
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    private async Task ReceiveAsync(Stream stream)
    {
        try
        {
            var scratch = new byte[ProduceFrames.ScratchBytes];
            while (true)
            {
                var response = await ProduceFrames.ReadResponseAsync(stream, scratch, _closed.Token);
                SentBatch? batch;
                lock (_lock)
                {
                    _activeAt = time.GetTimestamp();
                    _inFlight.Remove(response.Id, out batch);
                }

                batch?.Complete(response.Problem is not { } problem ? new BatchOutcome(response.Written)
                    : Setback.Of(problem.Status, problem, node.NodeId) is { } setback ? new BatchOutcome(Setback: setback)
                    : new BatchOutcome(Error: NodeAnswer.ErrorOf(problem.Status, problem)));
            }
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    // Only the first failure counts: closing causes the others.
    private void Fail(Exception e)
    {
        if (!Volatile.Read(ref _isClosed)
            && e is not (OperationCanceledException or HttpRequestException or IOException or InvalidDataException or JsonException))
        {
            LogUnexpected(log, e, node.NodeId);
        }

        Close(e switch
        {
            OperationCanceledException => BatchOutcome.Of(RetryReason.ConnectTimeout, $"no connection to node {node.NodeId}: timed out"),

            // The other direction met the end of the connection first.
            ObjectDisposedException => BatchOutcome.Of(RetryReason.Reset, $"the connection to node {node.NodeId} closed"),
            _ => new BatchOutcome(Setback: AttemptFault.Of(e, node.NodeId).Setback),
        });
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Node {NodeId} responded {Status} to the produce stream; sending it one batch per partition at a time over HTTP")]
    private static partial void LogDeclined(ILogger log, string nodeId, int status);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Unexpected error on the produce stream to node {NodeId}; reconnecting")]
    private static partial void LogUnexpected(ILogger log, Exception exception, string nodeId);
}

/// <summary>A batch on a <see cref="NodeStream"/>.</summary>
internal sealed class SentBatch(BatchHeader header, ReadOnlyMemory<byte> bytes)
{
    private readonly TaskCompletionSource<BatchOutcome> _outcome = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _lock = new();
    private bool _isAbandoned;

    public int Id => header.Id;

    public Task<BatchOutcome> Outcome => _outcome.Task;

    public void Complete(BatchOutcome outcome) => _outcome.TrySetResult(outcome);

    /// <summary>The stream no longer reads the bytes when this returns. It may have sent them.</summary>
    public void Abandon()
    {
        lock (_lock)
        {
            _isAbandoned = true;
        }
    }

    /// <summary>Copies the frame to <paramref name="output"/>, unless the batch is abandoned.</summary>
    public bool TryWrite(IBufferWriter<byte> output)
    {
        lock (_lock)
        {
            if (!_isAbandoned)
            {
                ProduceFrames.Write(output, header, bytes.Span);
            }

            return !_isAbandoned;
        }
    }
}
