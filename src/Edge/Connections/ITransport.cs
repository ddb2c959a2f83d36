using System.Net;
using System.Net.Sockets;

namespace Baton.Edge.Connections;

/// <summary>Opens the byte streams under a program's outgoing HTTP connections and links.</summary>
public interface ITransport
{
    /// <summary>Whether HTTP connections are renewed after their lifetime, which .NET measures on the real clock.</summary>
    public bool RenewsConnections => true;

    /// <summary>Connects. It has no timeout of its own.</summary>
    /// <exception cref="SocketException">The connection was refused, or the host is unknown or unreachable.</exception>
    public ValueTask<Stream> ConnectAsync(DnsEndPoint endpoint, CancellationToken cancellationToken);
}
