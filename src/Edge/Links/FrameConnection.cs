using System.Threading.Channels;
using Baton.Core.Log.Fairness;

namespace Baton.Edge.Links;

/// <summary>
/// Either end of a link: a read loop, a write loop and a timer. Sending never waits. The write loop takes one frame of each API in
/// turn, and frames that have queued up share a write.
/// </summary>
internal sealed class FrameConnection(TimeSpan interval, TimeSpan silence, TimeProvider time)
{
    private const int BufferBytes = 4 * (Frame.HeaderBytes + Frame.MaxLength);

    private readonly Lock _gate = new();
    private readonly Lane[] _lanes = [.. Enum.GetValues<LinkApi>().Select(_ => new Lane())];
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(1);
    private int _nextLane;

    // Counted in ticks, so that a pause of this process does not look like the peer's silence.
    private int _ticksSinceRead;
    private int _ticksSinceWrite;

    public int QueuedMessages { get; private set; }

    public long QueuedBytes { get; private set; }

    public void Send(Message message)
    {
        // Responses have no order, so a small one overtakes the large ones of its API.
        var isUrgent = message is { IsResponse: true, Left: <= Frame.MaxLength };
        lock (_gate)
        {
            _lanes[isUrgent ? 0 : (int)message.Api].Add(message);
            (QueuedMessages, QueuedBytes) = (QueuedMessages + 1, QueuedBytes + message.Left);
        }

        _wake.Writer.TryWrite(true);
    }

    /// <summary>Sends no more of a message. Its bytes are not read after this returns.</summary>
    public void Withdraw(Message message)
    {
        lock (_gate)
        {
            QueuedBytes -= message.Left;
            (message.Pieces, message.Left) = (null, 0);
        }
    }

    /// <summary>Ends the connection when all that is queued has been written.</summary>
    public void Complete() => _wake.Writer.TryComplete();

    /// <summary>Runs until the connection ends, and returns why. No callback runs afterwards.</summary>
    /// <param name="stream">The connection, which the caller closes.</param>
    /// <param name="receive">Gets each frame in order, and must not wait. A <see cref="LinkException"/> ends the connection.</param>
    /// <param name="tick">Runs once in each interval.</param>
    /// <param name="ct">Ends it.</param>
    public async Task<LinkException> RunAsync(Stream stream, Action<Frame, ReadOnlySpan<byte>> receive, Action? tick, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] loops = [WriteAsync(stream, stop.Token), TickAsync(tick, stop.Token), ReadAsync(stream, receive, stop.Token)];
        try
        {
            await await Task.WhenAny(loops);
            return new LinkException(LinkFault.Closed, "the connection was closed");
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            return e as LinkException ?? new LinkException(LinkFault.Closed, $"the connection broke: {e.Message}", e);
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReadAsync(Stream stream, Action<Frame, ReadOnlySpan<byte>> receive, CancellationToken ct)
    {
        var buffer = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true);
        for (var filled = 0; await stream.ReadAsync(buffer.AsMemory(filled), ct) is > 0 and var read;)
        {
            Volatile.Write(ref _ticksSinceRead, 0);
            var rest = buffer.AsSpan(0, filled + read);
            while (Frame.Read(rest) is { } frame)
            {
                receive(frame, rest.Slice(Frame.HeaderBytes, frame.Length));
                rest = rest[(Frame.HeaderBytes + frame.Length)..];
            }

            rest.CopyTo(buffer);
            filled = rest.Length;
        }
    }

    private async Task WriteAsync(Stream stream, CancellationToken ct)
    {
        var buffer = GC.AllocateUninitializedArray<byte>(BufferBytes, pinned: true);
        await foreach (var _ in _wake.Reader.ReadAllAsync(ct))
        {
            while (TakeFrames(buffer) is > 0 and var filled)
            {
                await stream.WriteAsync(buffer.AsMemory(0, filled), ct);
                Volatile.Write(ref _ticksSinceWrite, 0);
            }
        }
    }

    private int TakeFrames(Span<byte> buffer)
    {
        var filled = 0;
        lock (_gate)
        {
            while (QueuedMessages > 0 && buffer.Length - filled >= Frame.HeaderBytes + Frame.MaxLength)
            {
                var lane = _lanes[!_lanes[0].IsEmpty && filled < Frame.MaxLength ? 0 : _nextLane = (_nextLane + 1) % _lanes.Length];
                if (lane.IsEmpty)
                {
                    continue;
                }

                var message = lane.Take();
                if (message.Pieces is not null)
                {
                    var length = message.WriteFrame(buffer[filled..]);
                    (filled, QueuedBytes) = (filled + Frame.HeaderBytes + length, QueuedBytes - length);
                }

                if (message.Left > 0)
                {
                    lane.Continue(message);
                }
                else
                {
                    QueuedMessages--;
                }
            }
        }

        return filled;
    }

    private async Task TickAsync(Action? tick, CancellationToken ct)
    {
        while (Math.Max(Interlocked.Increment(ref _ticksSinceRead), Interlocked.Increment(ref _ticksSinceWrite)) <= silence / interval)
        {
            tick?.Invoke();
            await Task.Delay(interval, time, ct);
        }

        throw new LinkException(LinkFault.Abandoned, $"the peer has been silent for {silence.TotalMilliseconds} ms");
    }

    /// <summary>The messages of one API. Responses alternate by frames. Requests cannot: a node takes those of an API one by one.</summary>
    private sealed class Lane
    {
        private readonly FairScheduler<Message> _waiting = new();
        private Message? _begun;

        public bool IsEmpty => _begun is null && _waiting.Count == 0;

        public void Add(Message message) => _waiting.Enqueue(message, message.Flow, message.Left);

        /// <summary>The message whose frame is next.</summary>
        public Message Take()
        {
            (var message, _begun) = (_begun ?? _waiting.Dequeue(), null);
            return message;
        }

        /// <summary>Takes back a message that has more frames.</summary>
        public void Continue(Message message)
        {
            if (message.IsResponse)
            {
                Add(message);
            }
            else
            {
                _begun = message;
            }
        }
    }

    /// <summary>A message on its way out. Once it is queued, it changes only under the connection's lock.</summary>
    internal sealed class Message(FrameKind kind, LinkApi api, long call, IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        private ReadOnlyMemory<byte> _piece;
        private int _nextPiece;

        public bool IsResponse => kind is FrameKind.Response or FrameKind.Error;

        /// <summary>See <see cref="FlowRequest"/>.</summary>
        public long Flow { get; init; }

        public LinkApi Api => api;

        /// <summary>Null when it is withdrawn.</summary>
        public IReadOnlyList<ReadOnlyMemory<byte>>? Pieces { get; set; } = pieces;

        public int Left { get; set; } = pieces.Sum(piece => piece.Length);

        /// <summary>Writes its next frame, and returns the bytes behind the header.</summary>
        public int WriteFrame(Span<byte> target)
        {
            var length = Math.Min(Left, Frame.MaxLength);
            new Frame(kind, api, call, length, Left -= length).Write(target);
            for (var rest = target.Slice(Frame.HeaderBytes, length); !rest.IsEmpty;)
            {
                _piece = _piece.IsEmpty ? Pieces![_nextPiece++] : _piece;
                var part = Math.Min(rest.Length, _piece.Length);
                _piece.Span[..part].CopyTo(rest);
                _piece = _piece[part..];
                rest = rest[part..];
            }

            return length;
        }
    }
}
