using System.Net;
using System.Net.Sockets;

namespace Baton.TestLibrary;

/// <summary>A port that refuses connections. This process holds it, so no server can get it.</summary>
internal static class ClosedPort
{
    private static readonly Socket Held = Bind();

    public static Uri Address => new($"http://{Held.LocalEndPoint}/");

    private static Socket Bind()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }
}
