using System.Net;
using System.Net.Sockets;

namespace Baton.Edge.Connections;

/// <summary>The real network.</summary>
public sealed class TcpTransport : ITransport
{
    /// <inheritdoc/>
    public async ValueTask<Stream> ConnectAsync(DnsEndPoint endpoint, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        var addresses = await HostAddresses.Machine.ResolveAsync(endpoint.Host, cancellationToken);
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (Array.TrueForAll(addresses, IPAddress.IsLoopback))
            {
                LoopbackRefusal.TryMakeImmediate(socket);
            }

            await socket.ConnectAsync(addresses, endpoint.Port, cancellationToken);
            return new ReadAheadStream(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
