using System.Text.Json;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Answers;

namespace Baton.Edge.Links;

/// <summary>The caller's end of a link. Its read loop only copies responses, so no caller can hold up another.</summary>
/// <remarks>
/// <code>
/// a call's request is   if it is cancelled                          if the link ends
/// queued                nothing of it is sent                       LinkException
/// partly sent           Cancel follows; the node drops the part     LinkException
/// sent                  Cancel follows; a late response is dropped  LinkException; it may have taken effect
/// </code>
/// </remarks>
/// <param name="pingInterval">How often it pings the node.</param>
/// <param name="silence">It ends when it has received nothing, or could send nothing, for this long.</param>
/// <param name="time">The clock.</param>
public sealed class LinkClient(TimeSpan pingInterval, TimeSpan silence, TimeProvider time) : ILink
{
    private readonly FrameConnection _connection = new(pingInterval, silence, time);
    private readonly Lock _gate = new();
    private readonly Dictionary<long, Call> _calls = [];
    private volatile LinkException? _end;
    private volatile bool _hasConnected;
    private long _lastCall;

    /// <summary>Why it has ended; null while it connects or runs.</summary>
    public LinkFault? Fault => _end?.Fault;

    /// <summary>The node has accepted it, and it has not ended.</summary>
    public bool IsOpen => _hasConnected && _end is null;

    /// <inheritdoc/>
    /// <remarks>Not async: a link that ends fails thousands of calls, and each would throw its failure once more here.</remarks>
    public Task<ReadOnlyMemory<byte>> CallAsync(LinkApi api, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        if (ct.IsCancellationRequested)
        {
            return Task.FromCanceled<ReadOnlyMemory<byte>>(ct);
        }

        lock (_gate)
        {
            if (_end is not null)
            {
                return Task.FromException<ReadOnlyMemory<byte>>(CopyOf(_end));
            }

            var id = ++_lastCall;
            var call = _calls[id] = new Call(new(FrameKind.Request, api, id, request) { Flow = (request as FlowRequest)?.Flow ?? 0 });
            _connection.Send(call.Request);
            call.Cancellation = ct.UnsafeRegister((_, token) => Cancel(id, token), null);
            return call.Task;
        }
    }

    /// <summary>Runs the link on a connection, which the caller closes afterwards. Returns why it has ended.</summary>
    public async Task<LinkException> RunAsync(Stream stream, CancellationToken ct)
    {
        _hasConnected = true;
        return End(await _connection.RunAsync(stream, Receive, () => _connection.Send(new(FrameKind.Ping, LinkApi.None, 0, [])), ct));
    }

    /// <summary>Fails all present and future calls. Only the first cause counts, and is returned.</summary>
    public LinkException End(LinkException cause)
    {
        lock (_gate)
        {
            _end ??= cause;
            foreach (var id in _calls.Keys.ToArray())
            {
                Take(id)!.SetException(CopyOf(_end));
            }

            _connection.Complete();
            return _end;
        }
    }

    private static LinkException CopyOf(LinkException end) => new(end.Fault, end.Message, end.InnerException);

    private static ApiException ErrorOf(Frame frame, byte[] json)
    {
        try
        {
            var problem = JsonSerializer.Deserialize<Problem>(json, BatonJson.Options) ?? throw frame.Invalid();
            return new(Problems.ErrorOf(problem.Status, problem)) { Leader = problem.Leader, FirstAvailable = problem.FirstAvailable };
        }
        catch (JsonException)
        {
            throw frame.Invalid();
        }
    }

    private void Cancel(long id, CancellationToken ct)
    {
        lock (_gate)
        {
            if (Take(id) is { } call)
            {
                _connection.Send(new(FrameKind.Cancel, call.Request.Api, id, []));
                call.SetCanceled(ct);
            }
        }
    }

    private Call? Take(long id)
    {
        if (_calls.Remove(id, out var call))
        {
            call.Cancellation.Unregister();
            _connection.Withdraw(call.Request);
        }

        return call;
    }

    private void Receive(Frame frame, ReadOnlySpan<byte> payload)
    {
        if (frame.Kind is FrameKind.Request or FrameKind.Cancel)
        {
            throw frame.Invalid();
        }

        lock (_gate)
        {
            if (frame.Kind == FrameKind.Ping || !_calls.TryGetValue(frame.Call, out var call))
            {
                return;
            }

            if (call.Response is null)
            {
                call.Missing = call.Response = GC.AllocateUninitializedArray<byte>(frame.Left);
            }

            call.Missing = frame.Fill(call.Missing, payload);
            if (frame.Remaining == 0)
            {
                var error = frame.Kind == FrameKind.Error ? ErrorOf(frame, call.Response) : null;
                Take(frame.Call);
                _ = error is null ? call.TrySetResult(call.Response) : call.TrySetException(error);
            }
        }
    }

    private sealed class Call(FrameConnection.Message request)
        : TaskCompletionSource<ReadOnlyMemory<byte>>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public FrameConnection.Message Request => request;

        public CancellationTokenRegistration Cancellation { get; set; }

        public byte[]? Response { get; set; }

        public Memory<byte> Missing { get; set; }
    }
}
