using System.Net.Sockets;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>Asks the kernel about a connection. A reader learns of a close only after all the data before it.</summary>
internal static class TcpState
{
    // TCP_INFO, whose first byte is the state, and TCP_ESTABLISHED, from linux/tcp.h.
    private const int Info = 11, Established = 1;

    /// <summary>Whether the peer is known to have closed. Only Linux is asked.</summary>
    public static bool IsClosedByPeer(Socket socket)
    {
        Span<byte> state = stackalloc byte[1];
        try
        {
            return OperatingSystem.IsLinux() && socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, Info, state) == 1
                && state[0] != Established;
        }
        catch (ObjectDisposedException)
        {
            return true;
        }
    }
}
