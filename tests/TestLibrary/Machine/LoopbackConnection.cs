using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;

namespace Baton.TestLibrary;

/// <summary>A connection of the <see cref="Loopback"/>: Kestrel's end, and the <see cref="Client"/>'s. Each way buffers a MiB.</summary>
/// <remarks>A pipe's end has one user at a time, while any thread may close a socket. So a pump owns the inner ends of each way.</remarks>
internal sealed class LoopbackConnection : DefaultConnectionContext, IDuplexPipe
{
    private static readonly PipeOptions Buffered =
        new(pauseWriterThreshold: 1 << 19, resumeWriterThreshold: 1 << 18, useSynchronizationContext: false);

    private readonly Way _up = new(), _down = new();

    public LoopbackConnection(int port)
    {
        (Transport, Client) = (this, new ClientStream(this));
        (LocalEndPoint, RemoteEndPoint) = (new IPEndPoint(IPAddress.Loopback, port), new IPEndPoint(IPAddress.Loopback, 50_000));
        _ = SignalCloseAsync();
    }

    public Stream Client { get; }

    public PipeReader Input => _up.Received.Reader;

    public PipeWriter Output => _down.Sent.Writer;

    public override void Abort(ConnectionAbortedException abortReason)
    {
        _up.End(abortReason);
        _down.End(Failure(SocketError.ConnectionReset));
    }

    public override ValueTask DisposeAsync()
    {
        _up.End(new ConnectionAbortedException());
        _down.End(null);
        return base.DisposeAsync();
    }

    private static IOException Failure(SocketError error) => new($"The connection failed: {error}.", new SocketException((int)error));

    private async Task SignalCloseAsync()
    {
        using var closed = new CancellationTokenSource();
        ConnectionClosed = closed.Token;
        await Task.WhenAny(_up.Pump, _down.Pump);
        await closed.CancelAsync();
    }

    private sealed class Way
    {
        private readonly TaskCompletionSource<Exception?> _end = new();

        public Way() => Pump = PumpAsync();

        public Pipe Sent { get; } = new(Buffered);

        public Pipe Received { get; } = new(Buffered);

        public Task Pump { get; }

        public bool HasEnded => _end.Task.IsCompleted;

        /// <summary>The receiver gets <paramref name="failure"/>, or without one the end of the stream after what was sent.</summary>
        public void End(Exception? failure)
        {
            if (_end.TrySetResult(failure))
            {
                Sent.Reader.CancelPendingRead();
                Received.Writer.CancelPendingFlush();
            }
        }

        private async Task PumpAsync()
        {
            for (var isLast = false; !isLast;)
            {
                var read = await Sent.Reader.ReadAsync();
                foreach (var piece in read.Buffer)
                {
                    System.Buffers.BuffersExtensions.Write(Received.Writer, piece.Span);
                }

                Sent.Reader.AdvanceTo(read.Buffer.End);
                isLast = read.IsCompleted || read.IsCanceled;
                if (!isLast)
                {
                    await Received.Writer.FlushAsync();
                }
            }

            _end.TrySetResult(null);
            await Received.Writer.CompleteAsync(await _end.Task);
            await Sent.Reader.CompleteAsync();
        }
    }

    private sealed class ClientStream(LoopbackConnection connection) : Stream
    {
        private readonly Stream _reader = connection._down.Received.Reader.AsStream();

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _reader.ReadAsync(buffer, cancellationToken);

        public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            _reader.ReadAsync(buffer, offset, count, cancellationToken);

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (connection._up.HasEnded)
            {
                throw Failure(SocketError.ConnectionReset);
            }

            await connection._up.Sent.Writer.WriteAsync(buffer, cancellationToken);
        }

        public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

        public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            connection._up.End(null);
            connection._down.End(Failure(SocketError.OperationAborted));
            base.Dispose(disposing);
        }
    }
}
