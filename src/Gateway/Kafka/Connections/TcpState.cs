using System.Net.Sockets;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>Asks the kernel about a connection. Only Linux is asked; elsewhere nothing is known.</summary>
internal static class TcpState
{
    // From linux/tcp.h: the option TCP_INFO, whose first byte is the state; TCP_ESTABLISHED; the position of tcpi_bytes_acked.
    private const int Info = 11, Established = 1, BytesAckedAt = 120;

    /// <summary>Whether the peer is known to have closed. A reader learns that only after all the data before it.</summary>
    public static bool IsClosedByPeer(Socket? socket)
    {
        Span<byte> state = stackalloc byte[1];
        return TryRead(socket, state) && state[0] != Established;
    }

    /// <summary>What the peer's host has received; 0 if that is unknown.</summary>
    public static long AcknowledgedBytes(Socket? socket)
    {
        Span<byte> info = stackalloc byte[BytesAckedAt + sizeof(long)];
        return TryRead(socket, info) ? BitConverter.ToInt64(info[BytesAckedAt..]) : 0;
    }

    private static bool TryRead(Socket? socket, Span<byte> info)
    {
        try
        {
            return OperatingSystem.IsLinux() && socket?.GetRawSocketOption((int)SocketOptionLevel.Tcp, Info, info) == info.Length;
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            // The connection has just ended, which the transport reports.
            return false;
        }
    }
}
