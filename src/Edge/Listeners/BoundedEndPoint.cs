using System.Net;
using Baton.Core.Runtime.Limits;

namespace Baton.Edge.Listeners;

/// <summary>An address to listen on, with a limit on its connections. Kestrel tells its transport nothing else about a listener.</summary>
public sealed class BoundedEndPoint(IPAddress address, int port, ConnectionLimit limit) : IPEndPoint(address, port)
{
    /// <summary>The limit.</summary>
    public ConnectionLimit Limit => limit;
}
