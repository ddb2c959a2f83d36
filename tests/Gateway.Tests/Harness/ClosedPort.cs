using System.Net;
using System.Net.Sockets;

namespace Baton.Gateway.Tests.Harness;

/// <summary>A loopback port that refuses connections. It stays bound for the whole run, so no server is given it.</summary>
internal static class ClosedPort
{
    private static readonly Socket Bound = Bind();

    public static Uri Address => new($"http://{Bound.LocalEndPoint}");

    private static Socket Bind()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }
}
