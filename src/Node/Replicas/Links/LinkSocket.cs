using System.Net.WebSockets;
using System.Threading.Channels;
using Baton.Node.Replicas.Feed;

namespace Baton.Node.Replicas.Links;

/// <summary>
/// Either end of a link: frames in order over one WebSocket. Sending never waits, and frames that queue up share one write. The
/// connection ends when nothing was received, or nothing could be sent, for <c>Follow:SilenceMs</c>.
/// </summary>
internal sealed class LinkSocket(WebSocket socket, int maxBodyBytes, FollowSettings settings, TimeProvider time)
{
    private const int WriteBytes = 256 * 1024;
    private const int ReadBytes = 64 * 1024;

    private readonly Channel<LinkFrame> _queue = Channel.CreateUnbounded<LinkFrame>(new UnboundedChannelOptions { SingleReader = true });
    private long _queuedBytes;

    // Counted in ticks, so that a pause of this process does not look like the peer's silence.
    private int _ticksSinceRead;
    private int _ticksSinceWrite;

    /// <summary>Bytes that wait to be sent. Whoever sends batches keeps it bounded.</summary>
    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    /// <summary>Queues a frame. It is dropped if the connection has ended.</summary>
    public void Send(LinkFrame frame)
    {
        Interlocked.Add(ref _queuedBytes, frame.SizeBytes);
        _queue.Writer.TryWrite(frame);
    }

    /// <summary>Runs the connection until it ends, and returns the reason. No callback runs afterwards.</summary>
    /// <param name="receive">Gets each frame in order, and must not wait. A <see cref="FeedException"/> ends the connection.</param>
    /// <param name="tick">Runs every <c>Follow:FeedIdleMs</c>.</param>
    /// <param name="ct">Ends the connection.</param>
    public async Task<string> RunAsync(Action<LinkFrame> receive, Action? tick, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        await using var stream = WebSocketStream.Create(socket, WebSocketMessageType.Binary, ownsWebSocket: false);
        Task[] loops = [WriteAsync(stream, stop.Token), TickAsync(tick, stop.Token), ReadAsync(stream, receive, stop.Token)];
        try
        {
            await await Task.WhenAny(loops);
            return "the connection was closed";
        }
        catch (Exception e) when (e is FeedException or WebSocketException or IOException or OperationCanceledException
            or ObjectDisposedException)
        {
            return e.Message;
        }
        finally
        {
            _queue.Writer.TryComplete();
            await stop.CancelAsync();
            socket.Abort();
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadAsync(Stream stream, Action<LinkFrame> receive, CancellationToken ct)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var buffered = new BufferedStream(stream, ReadBytes);
        var header = new byte[LinkFrame.HeaderSizeBytes];
        while (true)
        {
            await FillAsync(buffered, header, ct);
            var (frame, length) = LinkFrame.ReadHeader(header);
            if (length < 0 || length > maxBodyBytes)
            {
                throw new FeedException($"the peer sent a frame of kind {frame.Kind} with {length} bytes");
            }

            var body = length == 0 ? [] : GC.AllocateUninitializedArray<byte>(length);
            await FillAsync(buffered, body, ct);
            if (frame.Kind != LinkFrameKind.Idle)
            {
                receive(frame with { Body = body });
            }
        }
    }

    private async ValueTask FillAsync(BufferedStream stream, Memory<byte> target, CancellationToken ct)
    {
        while (!target.IsEmpty)
        {
            var read = await stream.ReadAsync(target, ct);
            target = read > 0 ? target[read..] : throw new FeedException("the peer closed the connection");
            Volatile.Write(ref _ticksSinceRead, 0);
        }
    }

    private async Task WriteAsync(Stream stream, CancellationToken ct)
    {
        var buffer = new byte[WriteBytes];
        var filled = 0;
        while (await _queue.Reader.WaitToReadAsync(ct))
        {
            while (_queue.Reader.TryRead(out var frame))
            {
                if (buffer.Length - filled < LinkFrame.HeaderSizeBytes)
                {
                    await FlushAsync();
                }

                frame.WriteHeader(buffer.AsSpan(filled));
                filled += LinkFrame.HeaderSizeBytes;
                for (var rest = frame.Body; !rest.IsEmpty;)
                {
                    if (filled == buffer.Length)
                    {
                        await FlushAsync();
                    }

                    var length = Math.Min(rest.Length, buffer.Length - filled);
                    rest[..length].CopyTo(buffer.AsMemory(filled));
                    filled += length;
                    rest = rest[length..];
                }

                Interlocked.Add(ref _queuedBytes, -frame.SizeBytes);
            }

            await FlushAsync();
        }

        async ValueTask FlushAsync()
        {
            await stream.WriteAsync(buffer.AsMemory(0, filled), ct);
            filled = 0;
            Volatile.Write(ref _ticksSinceWrite, 0);
        }
    }

    private async Task TickAsync(Action? tick, CancellationToken ct)
    {
        var maxTicks = settings.SilenceMs / settings.FeedIdleMs;
        while (true)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(settings.FeedIdleMs), time, ct);
            if (Interlocked.Increment(ref _ticksSinceRead) > maxTicks)
            {
                throw new FeedException($"the peer has sent nothing for {settings.SilenceMs} ms");
            }

            if (Interlocked.Increment(ref _ticksSinceWrite) > maxTicks)
            {
                throw new FeedException($"the peer has read nothing for {settings.SilenceMs} ms");
            }

            tick?.Invoke();
            Send(new LinkFrame(LinkFrameKind.Idle));
        }
    }
}
