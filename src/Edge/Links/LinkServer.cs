using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Bodies;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Links;

/// <summary>The node's end of a link. It starts each request's handler as the request arrives, and never waits for one.</summary>
/// <remarks>
/// <code>
/// a request is   until                        on Cancel, or if the link ends   if the node stops
/// arriving       its last frame               dropped                          Unavailable, or no response
/// rejected       its last frame; then Error   dropped                          the same
/// running        its handler ends             the handler is cancelled         cancelled; its result is sent before the link closes
/// </code>
/// </remarks>
/// <param name="budget">Bounds the requests in memory.</param>
/// <param name="time">The clock.</param>
/// <param name="log">Gets the unexpected errors of handlers.</param>
public sealed partial class LinkServer(BodyBudget budget, TimeProvider time, ILogger log)
{
    /// <summary>Bounds the running calls, and the responses that the caller has not read.</summary>
    public const int MaxCalls = 65_536;

    /// <summary>Above the longest ping interval that a caller can be given.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(5);

    private readonly FrameConnection _connection = new(Silence / 10, Silence, time);
    private readonly ConcurrentDictionary<long, Call> _running = new();

    // Only the read loop uses these. An API's requests arrive one after the other.
    private readonly Dictionary<LinkApi, Call> _arriving = [];
    private readonly Dictionary<LinkApi, ILinkHandler> _handlers = [];

    private CancellationToken _stopping;

    // Counting the dictionary would take all its locks, for each request.
    private int _runningCount;

    /// <summary>Bytes of the responses that wait to be sent.</summary>
    public long QueuedBytes => _connection.QueuedBytes;

    /// <summary>Serves a connection until it has ended and no handler runs. Returns why it has ended.</summary>
    /// <param name="stream">The connection, which the caller closes.</param>
    /// <param name="createHandler">Is called at an API's first request. An <see cref="ApiException"/> rejects that request.</param>
    /// <param name="stopping">The node is stopping.</param>
    /// <param name="aborted">The connection is gone.</param>
    public async Task<LinkException> RunAsync(
        Stream stream, Func<LinkApi, ILinkHandler> createHandler, CancellationToken stopping, CancellationToken aborted)
    {
        _stopping = stopping;
        using var registration = stopping.UnsafeRegister(_ => CancelAll(), null);
        try
        {
            return await _connection.RunAsync(stream, (frame, payload) => Receive(frame, payload, createHandler), tick: null, aborted);
        }
        finally
        {
            _arriving.Values.ToList().ForEach(Release);
            CancelAll();
            await Task.WhenAll(_running.Values.Select(call => call.Serving));
            _handlers.Values.OfType<IDisposable>().ToList().ForEach(handler => handler.Dispose());
        }
    }

    private void CancelAll()
    {
        foreach (var call in _running.Values)
        {
            call.Stop.Cancel();
        }

        CloseIfStopped();
    }

    private void CloseIfStopped()
    {
        if (_stopping.IsCancellationRequested && _running.IsEmpty)
        {
            _connection.Complete();
        }
    }

    private void Receive(Frame frame, ReadOnlySpan<byte> payload, Func<LinkApi, ILinkHandler> createHandler)
    {
        var call = _arriving.GetValueOrDefault(frame.Api);
        switch (frame.Kind)
        {
            case var _ when _connection.QueuedMessages > 2 * MaxCalls:
                throw new LinkException(LinkFault.Abandoned, "the caller does not read its responses");
            case FrameKind.Ping:
                _connection.Send(new(FrameKind.Ping, LinkApi.None, 0, []));
                break;
            case FrameKind.Cancel when call?.Id == frame.Call:
                Drop(call);
                break;
            case FrameKind.Cancel:
                _running.GetValueOrDefault(frame.Call)?.Stop.Cancel();
                break;
            case FrameKind.Request when !_running.ContainsKey(frame.Call):
                if (call?.Id != frame.Call)
                {
                    // The caller has withdrawn that one, and its Cancel is further behind.
                    Drop(call);
                    _arriving[frame.Api] = call = Admit(frame, payload, createHandler);
                }

                call.Missing = call.Rejection is null ? frame.Fill(call.Missing, payload) : default;
                if (frame.Remaining == 0)
                {
                    _arriving.Remove(frame.Api);
                    _running[call.Id] = call;
                    Interlocked.Increment(ref _runningCount);
                    call.Serving = ServeAsync(call);
                }

                break;
            default:
                throw frame.Invalid();
        }
    }

    private Call Admit(Frame frame, ReadOnlySpan<byte> start, Func<LinkApi, ILinkHandler> createHandler)
    {
        var call = new Call(frame.Call, frame.Api, frame.Left, new CancellationTokenSource());
        try
        {
            var handler = _handlers.GetValueOrDefault(frame.Api) ?? (_handlers[frame.Api] = createHandler(frame.Api));
            if (call.Length > 2 * BodyLimits.BodyBytes)
            {
                throw new ApiException(ApiErrorCode.PayloadTooLarge, $"the request is over {2 * BodyLimits.BodyBytes} bytes");
            }

            // Producers that fill the budget must not keep out fetches and replicas, whose requests are small.
            var room = frame.Api == LinkApi.Produce || call.Length > RequestBody.MinBufferBytes ? Math.Max(call.Length, 256) : 0;
            var isFull = Volatile.Read(ref _runningCount) >= MaxCalls;
            var overload = isFull ? new(ApiErrorCode.Overloaded, $"the link has {MaxCalls} calls in flight")
                : room > 0 && !budget.TryTake(room) ? budget.Overloaded()
                : null;
            if (overload is not null)
            {
                handler.OnOverloaded(start, overload.Error);
                throw overload;
            }

            (call.Room, call.Buffer) = (room, ArrayPool<byte>.Shared.Rent(call.Length));
            call.Missing = call.Buffer.AsMemory(0, call.Length);
        }
        catch (ApiException e)
        {
            call.Rejection = e;
        }

        return call;
    }

    // Never fails.
    private async Task ServeAsync(Call call)
    {
        FrameConnection.Message response;
        try
        {
            _stopping.ThrowIfCancellationRequested();
            var request = call.Rejection is null ? call.Buffer.AsMemory(0, call.Length) : throw call.Rejection;
            response = new(FrameKind.Response, call.Api, call.Id, await _handlers[call.Api].HandleAsync(request, call.Stop.Token));
        }
        catch (Exception e)
        {
            var failure = Translate(e, log);
            var problem = Problem.From(failure.Error, failure.Leader) with { FirstAvailable = failure.FirstAvailable };
            response = new(FrameKind.Error, call.Api, call.Id, [JsonSerializer.SerializeToUtf8Bytes(problem, BatonJson.Options)]);
        }

        Release(call);
        if (!call.Stop.IsCancellationRequested || _stopping.IsCancellationRequested)
        {
            _connection.Send(response);
        }

        _running.TryRemove(call.Id, out _);
        Interlocked.Decrement(ref _runningCount);
        CloseIfStopped();
    }

    /// <summary>What a caller is told of a handler's failure. An unexpected one is logged.</summary>
    public static ApiException Translate(Exception failure, ILogger log)
    {
        switch (failure)
        {
            case ApiException known:
                return known;
            case OperationCanceledException:
                return new ApiException(ApiErrorCode.Unavailable, "this node is stopping");
            case InvalidDataException or EndOfStreamException:
                return new ApiException(ApiErrorCode.InvalidArgument, $"the request is malformed: {failure.Message}");
            default:
                LogUnexpected(log, failure);
                return new ApiException(ApiErrorCode.Internal, "an unexpected error; the log has the details");
        }
    }

    private void Drop(Call? arriving)
    {
        if (arriving is not null)
        {
            _arriving.Remove(arriving.Api);
            Release(arriving);
        }
    }

    private void Release(Call call)
    {
        ArrayPool<byte>.Shared.Return(call.Buffer);
        budget.GiveBack(call.Room);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "Unexpected error in a call on a link")]
    private static partial void LogUnexpected(ILogger log, Exception exception);

    // Stop has no timer and no link, so it needs no disposal, and a late Cancel is safe.
    private sealed record Call(long Id, LinkApi Api, int Length, CancellationTokenSource Stop)
    {
        public byte[] Buffer { get; set; } = [];

        public int Room { get; set; }

        public Memory<byte> Missing { get; set; }

        public ApiException? Rejection { get; set; }

        public Task Serving { get; set; } = Task.CompletedTask;
    }
}
