using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Baton.Edge.Connections;
using Microsoft.AspNetCore.Connections;

namespace Baton.TestLibrary;

/// <summary>127.0.0.1 in memory, without latency. Port 0 is a port that nobody has had.</summary>
internal sealed class Loopback : ITransport, IConnectionListenerFactory
{
    private readonly ConcurrentDictionary<int, Listener> _listeners = new();
    private int _lastPort = 11_000;

    public static Loopback Shared { get; } = new();

    public bool RenewsConnections => false;

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        var port = endpoint is IPEndPoint { Port: > 0 } wanted ? wanted.Port : Interlocked.Increment(ref _lastPort);
        var listener = new Listener(this, port);
        return _listeners.TryAdd(port, listener) ? new(listener) : throw new AddressInUseException($"Port {port} is in use.");
    }

    public async ValueTask<Stream> ConnectAsync(DnsEndPoint endpoint, CancellationToken cancellationToken)
    {
        await Task.Yield();
        if (endpoint.Host is not ("127.0.0.1" or "localhost"))
        {
            throw new SocketException((int)SocketError.HostNotFound);
        }

        var connection = new LoopbackConnection(endpoint.Port);
        return _listeners.TryGetValue(endpoint.Port, out var listener) && listener.Backlog.Writer.TryWrite(connection)
            ? connection.Client
            : throw new SocketException((int)SocketError.ConnectionRefused);
    }

    private sealed class Listener(Loopback loopback, int port) : IConnectionListener
    {
        public Channel<ConnectionContext> Backlog { get; } = Channel.CreateUnbounded<ConnectionContext>();

        public EndPoint EndPoint => new IPEndPoint(IPAddress.Loopback, port);

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
            await Backlog.Reader.WaitToReadAsync(cancellationToken) && Backlog.Reader.TryRead(out var connection) ? connection : null;

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default)
        {
            loopback._listeners.TryRemove(KeyValuePair.Create(port, this));
            Backlog.Writer.TryComplete();
            while (Backlog.Reader.TryRead(out var connection))
            {
                connection.Abort();
            }

            return ValueTask.CompletedTask;
        }

        public ValueTask DisposeAsync() => UnbindAsync();
    }
}
