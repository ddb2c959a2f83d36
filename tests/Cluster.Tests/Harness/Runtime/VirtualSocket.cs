using System.Buffers;
using System.IO.Pipelines;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Baton.Cluster.Tests.Harness.Runtime;

/// <summary>One end of a TCP connection. Bytes arrive in order, and its buffers have no limit.</summary>
internal sealed class VirtualSocket : Stream
{
    private static readonly PipeOptions Unbounded =
        new(pauseWriterThreshold: 0, resumeWriterThreshold: 0, useSynchronizationContext: false);

    private readonly Network _network;
    private readonly Random _latencies;
    private readonly long _number;
    private readonly Pipe _received = new(Unbounded);
    private readonly Stream _reader;
    private readonly Queue<Action> _inFlight = new();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private VirtualSocket _peer = null!;
    private TimeSpan _lastArrival;
    private bool _hasSentEnd;
    private bool _isReset;

    private VirtualSocket(Network network, VirtualProcess process, Random latencies)
    {
        _network = network;
        Process = process;
        _latencies = latencies;
        _number = network.NextSocketNumber();
        _reader = _received.Reader.AsStream();
    }

    public VirtualProcess Process { get; }

    public VirtualProcess PeerProcess => _peer.Process;

    public PipeReader Input => _received.Reader;

    /// <summary>Either end has closed or reset the connection.</summary>
    public Task Closed => _closed.Task;

    /// <summary>This end reads no more, and its buffers are full. A server's writes to it wait until the connection ends.</summary>
    public bool IsFull { get; set; }

    public bool IsPeerFull => _peer.IsFull;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Each direction has its own latencies, which <paramref name="random"/> seeds.</summary>
    public static (VirtualSocket Near, VirtualSocket Far) Pair(Network network, VirtualProcess near, VirtualProcess far, Random random)
    {
        var a = new VirtualSocket(network, near, new Random(random.Next()));
        var b = new VirtualSocket(network, far, new Random(random.Next()));
        a._peer = b;
        b._peer = a;
        return (a, b);
    }

    /// <summary>Resets the connection behind the bytes in flight.</summary>
    public void Reset() => SendEnd(isReset: true);

    /// <summary>The same, and fails this end's reads with <paramref name="reason"/>.</summary>
    public void Abort(Exception reason)
    {
        Reset();
        EndInput(reason);
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _reader.ReadAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_isReset || _hasSentEnd)
        {
            return ValueTask.FromException(ResetError());
        }

        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>Drops the bytes if the connection has ended, as Kestrel's own transport does.</summary>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (!_isReset && !_hasSentEnd && Process.IsAlive)
        {
            var bytes = buffer.ToArray();
            Transmit(() => _peer.Receive(bytes));
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        SendEnd(isReset: false);
        EndInput(new IOException("The socket was closed.", new SocketException((int)SocketError.OperationAborted)));
        _network.Forget(this);
        base.Dispose(disposing);
    }

    private static ConnectionResetException ResetError() =>
        new("Connection reset by peer", new SocketException((int)SocketError.ConnectionReset));

    private void SendEnd(bool isReset)
    {
        if (!_hasSentEnd)
        {
            _hasSentEnd = true;
            _network.Close(_number, () => Transmit(() =>
            {
                _peer._isReset = isReset;
                _peer.EndInput(isReset ? ResetError() : null);
            }));
        }
    }

    // Whichever event comes first takes the oldest packet, so no delay, cut or pause reorders them.
    private void Transmit(Action arrive)
    {
        var (clock, to) = (_network.Clock, _peer.Process);
        _inFlight.Enqueue(arrive);
        var arrival = clock.Elapsed + _network.NextLatency(Process, to, _latencies);
        _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        clock.Schedule(
            _lastArrival - clock.Elapsed, () => _network.WhenReachable(Process, to, () => to.Deliver(() => _inFlight.Dequeue()())));
    }

    private void Receive(byte[] bytes)
    {
        if (!_closed.Task.IsCompleted)
        {
            _received.Writer.Write(bytes);
            _network.Clock.Watch(_received.Writer.FlushAsync().AsTask());
        }
    }

    private void EndInput(Exception? reason)
    {
        if (_closed.TrySetResult())
        {
            _received.Writer.Complete(reason);
        }
    }
}
