using System.Diagnostics.CodeAnalysis;
using Baton.Core.Wal;
using Baton.Node.Replicas.Feed;

namespace Baton.Node.Replicas.Links;

/// <summary>
/// The follower's end of a link. Its reader only hands frames to their calls and never waits for a disk, so a slow replica does not delay
/// the others. When the connection ends, every call fails with a <see cref="FeedException"/>, and so does every later one.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Replicas use the semaphore after the link has ended, and it holds no handle.")]
internal sealed class LinkClient(LinkSocket socket)
{
    /// <summary>Reads whose batches are in flight or wait for the disk.</summary>
    private const int MaxReads = 8;

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Call> _calls = [];
    private long _lastCall;
    private string? _endReason;

    /// <summary>A read holds it until its batches are stored, which bounds their memory.</summary>
    public SemaphoreSlim Reads { get; } = new(MaxReads);

    /// <summary>The connection has not ended.</summary>
    public bool IsUp => Volatile.Read(ref _endReason) is null;

    /// <summary>Runs the connection until it ends, and returns the reason.</summary>
    public async Task<string> RunAsync(CancellationToken ct)
    {
        var reason = "an unexpected error";
        try
        {
            return reason = await socket.RunAsync(Receive, tick: null, ct);
        }
        finally
        {
            Call[] calls;
            var failure = $"the link to the leader broke: {reason}";
            lock (_gate)
            {
                _endReason = failure;
                calls = [.. _calls.Values];
            }

            Array.ForEach(calls, call => call.Fail(failure));
        }
    }

    /// <summary>Sends a request. The caller disposes of the call.</summary>
    /// <param name="request">The request, without a call number.</param>
    /// <param name="feed">Of a subscription: where its pushes go.</param>
    /// <exception cref="FeedException">The connection has ended.</exception>
    public Call Start(LinkFrame request, FeedBuffer? feed = null)
    {
        lock (_gate)
        {
            var call = _endReason is null ? new Call(this, ++_lastCall, feed) : throw new FeedException(_endReason);
            _calls.Add(_lastCall, call);
            socket.Send(request with { Call = _lastCall });
            return call;
        }
    }

    private void Receive(LinkFrame frame)
    {
        Call? call;
        lock (_gate)
        {
            call = _calls.GetValueOrDefault(frame.Call);
        }

        // Frames of a cancelled call may still be in flight.
        call?.Receive(frame);
    }

    private void Send(LinkFrame frame) => socket.Send(frame);

    private void Forget(long call)
    {
        lock (_gate)
        {
            _calls.Remove(call);
        }
    }

    /// <summary>A request and what the leader has sent for it.</summary>
    internal sealed class Call(LinkClient link, long number, FeedBuffer? feed) : IDisposable
    {
        private readonly TaskCompletionSource<LinkFrame> _response = new(TaskCreationOptions.RunContinuationsAsynchronously);

        /// <summary>The leader's Result, Gone or Failed. The end of the connection shows as Failed.</summary>
        public Task<LinkFrame> Response => _response.Task;

        /// <summary>Of a read: the batches that came before <see cref="Response"/>.</summary>
        public List<LinkFrame> Batches { get; } = [];

        /// <summary>Of a subscription: reports the last LSN on the disk.</summary>
        public void Report(long flushedLsn) => link.Send(new LinkFrame(LinkFrameKind.Progress, number, Lsn: flushedLsn));

        public void Dispose()
        {
            link.Forget(number);
            if (feed is not null || !Response.IsCompleted)
            {
                link.Send(new LinkFrame(LinkFrameKind.Cancel, number));
            }
        }

        public void Fail(string reason)
        {
            link.Forget(number);
            feed?.End(new FeedException(reason));
            _response.TrySetResult(LinkFrame.Failure(number, reason));
        }

        public void Receive(LinkFrame frame)
        {
            switch (frame.Kind)
            {
                case LinkFrameKind.Result or LinkFrameKind.Gone:
                    feed?.Durable(frame.Value);
                    _response.TrySetResult(frame);
                    break;
                case LinkFrameKind.Failed:
                    Fail(frame.Text);
                    break;
                case LinkFrameKind.Batch when feed is null && !Response.IsCompleted:
                    Batches.Add(frame);
                    break;
                case LinkFrameKind.Batch when feed is not null && frame.Body.Length >= WalBatchCodec.HeaderSizeBytes:
                    Push(feed, frame);
                    break;
                case LinkFrameKind.Durable when feed is not null:
                    feed.Durable(frame.Lsn);
                    break;
                case LinkFrameKind.Trimmed when feed is not null:
                    feed.Trimmed(frame.Lsn);
                    break;
                default:
                    throw new FeedException($"the leader sent an unexpected frame of kind {frame.Kind} with {frame.Body.Length} bytes");
            }
        }

        // A bad batch ends its own feed only.
        private void Push(FeedBuffer buffer, LinkFrame frame)
        {
            try
            {
                buffer.Add(frame.Body);
            }
            catch (Exception e) when (e is FeedException or WalFormatException)
            {
                Fail(e.Message);
            }
        }
    }
}
