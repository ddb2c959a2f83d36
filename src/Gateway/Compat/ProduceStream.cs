using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Threading.Channels;
using Baton.Core.Api;
using Baton.Core.Time;
using Baton.Edge.Compat;
using Baton.Edge.Links;
using Baton.Edge.Peers;
using Baton.Edge.Produce;
using Baton.Gateway.Forwarding;

namespace Baton.Gateway.Compat;

/// <summary>
/// Batches for a node before 0.5.0, on its produce stream. An older node declines that too, and gets them as HTTP appends. The stream
/// closes when it breaks, and when it has been silent or idle for too long.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source's timer always fires, and closes the stream.")]
internal sealed class ProduceStream
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<int, TaskCompletionSource<byte[]>> _inFlight = new();
    private readonly Channel<byte[]> _unsent = Channel.CreateUnbounded<byte[]>();
    private readonly Deadline _closed;
    private readonly LinkPeer _node;
    private readonly NodeConnections _nodes;
    private readonly Task<LinkException> _ended;
    private int _lastId;

    public ProduceStream(LinkPeer node, NodeConnections nodes)
    {
        (_node, _nodes) = (node, nodes);
        _closed = new Deadline(IdleTimeout, nodes.Time, CancellationToken.None);
        _ended = RunAsync();
    }

    public bool IsClosed => _closed.IsCancellationRequested;

    public async Task<ReadOnlyMemory<byte>> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        var id = Interlocked.Increment(ref _lastId);
        var header = ProduceMessages.ReadHeader(request[0].Span).Header with { TopicId = 0 };
        var frame = ProduceStreamFrames.Write(id, ProduceMessages.Write(header, request[1]));

        // After the copy: the bytes of a cancelled call may be another request's by now.
        ct.ThrowIfCancellationRequested();
        if (!_ended.IsCompleted)
        {
            var response = _inFlight[id] = new(TaskCreationOptions.RunContinuationsAsynchronously);
            if (_inFlight.Count == 1)
            {
                _closed.Restart(_nodes.Silence);
            }

            _unsent.Writer.TryWrite(frame);
            if (await Task.WhenAny(response.Task, _ended).WaitAsync(ct) == response.Task)
            {
                return await response.Task;
            }
        }

        var end = await _ended;
        return end.Fault == LinkFault.Declined
            ? LinkMessages.Join(ProduceMessages.Write(await PostAsync(header, frame.AsMemory(^request[1].Length), ct)))
            : throw new LinkException(end.Fault, end.Message, end.InnerException);
    }

    private async Task<BatchResponse> PostAsync(BatchHeader header, ReadOnlyMemory<byte> batch, CancellationToken ct)
    {
        if (header.IsPipelined || header.TxnId != 0)
        {
            // HTTP requests have no order. The queue sends the batch again when it is the oldest.
            var code = header.TxnId != 0 ? ApiErrorCode.Unavailable : ApiErrorCode.OutOfOrderSequence;
            return new(null, Problem.From(new(code, $"node {_node.NodeId} takes one batch at a time, and no transactions")));
        }

        var peer = _nodes.Http(_node);
        using var request = peer.CreateRequest(HttpMethod.Post, $"channels/{header.Channel}/messages");
        request.Content = new ReadOnlyMemoryContent(batch);
        request.Content.Headers.ContentType = new(KafkaBatch.MediaType);
        request.Headers.Add(BatonHeaders.Term, header.Term > 0 ? [$"{header.Term}"] : []);
        request.Headers.Add(BatonHeaders.Producer, header.Stamp is { } stamp ? [stamp.ToHeader()] : []);
        try
        {
            using var response = await peer.SendAsync(request, ct);
            return response.IsSuccessStatusCode
                ? new(await response.Content.ReadFromJsonAsync<AppendResponse>(BatonJson.Options, ct))
                : new(null, await response.Content.ReadFromJsonAsync<Problem>(BatonJson.Options, ct));
        }
        catch (StrangerException e)
        {
            throw new LinkException(LinkFault.Stranger, e.Message);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            throw new LinkException(LinkFault.NotConnected, e.Message, e);
        }
    }

    private async Task<LinkException> RunAsync()
    {
        try
        {
            await using var stream = await _nodes.Links.UpgradeAsync(_node, ProduceStreamFrames.Path, ProduceStreamFrames.Protocol);
            await await Task.WhenAny(WriteAsync(stream), ReadAsync(stream));
            throw new EndOfStreamException();
        }
        catch (LinkException e) when (e.Fault == LinkFault.Declined)
        {
            _closed.Restart(IdleTimeout);
            return e;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            var end = e as LinkException ?? new LinkException(IsClosed ? LinkFault.Abandoned : LinkFault.Closed, e.Message);
            await _closed.CancelAsync();
            return end;
        }
    }

    private async Task WriteAsync(Stream stream)
    {
        await foreach (var frame in _unsent.Reader.ReadAllAsync(_closed.Token))
        {
            await stream.WriteAsync(frame, _closed.Token);
        }
    }

    private async Task ReadAsync(Stream stream)
    {
        while (true)
        {
            var (id, message) = await ProduceStreamFrames.ReadAsync(stream, isRequest: false, _closed.Token);
            _inFlight.TryRemove(id, out var response);
            _closed.Restart(_inFlight.IsEmpty ? IdleTimeout : _nodes.Silence);
            response?.SetResult(message);
        }
    }
}
