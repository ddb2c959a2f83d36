using System.Net.Sockets;

namespace Baton.Edge.Connections;

/// <summary>
/// Windows retransmits a SYN that was refused, and reports the refusal after about 2 s. That is above the connect timeouts, so a killed
/// node would look like a silent one. Loopback loses no packets, so it needs no retransmission. libuv and Go turn it off too.
/// </summary>
public static class LoopbackRefusal
{
    // SIO_TCP_INITIAL_RTO, from mstcpip.h.
    private const int InitialRto = unchecked((int)0x9800_0011);

    // TCP_INITIAL_RTO_PARAMETERS: TCP_INITIAL_RTO_UNSPECIFIED_RTT, TCP_INITIAL_RTO_NO_SYN_RETRANSMISSIONS, and padding.
    private static readonly byte[] NoRetransmissions = [0xFF, 0xFF, 0xFE, 0];

    /// <summary>Makes a socket that is about to connect to loopback fail at once if nothing listens.</summary>
    /// <returns>False if the system rejects the option, as Windows does before version 1709. The refusal is then only slower.</returns>
    public static bool TryMakeImmediate(Socket socket)
    {
        ArgumentNullException.ThrowIfNull(socket);
        try
        {
            if (OperatingSystem.IsWindows())
            {
                socket.IOControl(InitialRto, NoRetransmissions, optionOutValue: null);
            }

            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
