using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;

namespace Baton.Cluster.Tests.Harness.Runtime;

/// <summary>A listening port, as Kestrel's transport.</summary>
internal sealed class Listener(VirtualProcess process, int port, Action<Listener> unbind) : IConnectionListener
{
    private readonly Channel<VirtualSocket> _backlog = Channel.CreateUnbounded<VirtualSocket>();

    public VirtualProcess Process => process;

    public int Port => port;

    public EndPoint EndPoint { get; } = new IPEndPoint(IPAddress.Loopback, port);

    public void Enqueue(VirtualSocket socket)
    {
        if (!_backlog.Writer.TryWrite(socket))
        {
            socket.Reset();
        }
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _backlog.Reader.WaitToReadAsync(cancellationToken) && _backlog.Reader.TryRead(out var socket)
            ? new Connection(socket) { LocalEndPoint = EndPoint, RemoteEndPoint = new IPEndPoint(IPAddress.Loopback, 50_000) }
            : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        unbind(this);
        _backlog.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => UnbindAsync();

    private sealed class Connection : DefaultConnectionContext, IDuplexPipe
    {
        private readonly VirtualSocket _socket;
        private readonly Pipe _output = new(new PipeOptions(readerScheduler: PipeScheduler.Inline, useSynchronizationContext: false));
        private readonly Task _sending;

        public Connection(VirtualSocket socket)
        {
            (_socket, Transport) = (socket, this);
            _sending = SendAsync();
            _ = SignalCloseAsync();
        }

        public PipeReader Input => _socket.Input;

        public PipeWriter Output => _output.Writer;

        public override void Abort(ConnectionAbortedException abortReason) => _socket.Abort(abortReason);

        public override async ValueTask DisposeAsync()
        {
            await Output.CompleteAsync();
            await _sending;
            await base.DisposeAsync();
        }

        private async Task SendAsync()
        {
            for (var isCompleted = false; !isCompleted;)
            {
                var read = await _output.Reader.ReadAsync();
                if (_socket.IsPeerFull)
                {
                    await _socket.Closed;
                }

                foreach (var piece in read.Buffer)
                {
                    _socket.Write(piece.Span);
                }

                _output.Reader.AdvanceTo(read.Buffer.End);
                isCompleted = read.IsCompleted;
            }

            await _socket.DisposeAsync();
        }

        private async Task SignalCloseAsync()
        {
            using var closed = new CancellationTokenSource();
            ConnectionClosed = closed.Token;
            await _socket.Closed;
            await closed.CancelAsync();
        }
    }
}
