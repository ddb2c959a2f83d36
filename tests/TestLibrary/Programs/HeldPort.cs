using System.Net;
using System.Net.Sockets;

namespace Baton.TestLibrary.Programs;

/// <summary>Ports for programs that cannot take port 0. Nobody else is given them until this process ends.</summary>
/// <remarks>
/// Only Linux lets a program listen on a TCP port that another has bound. So these ports lie below the range from which a system assigns
/// ports, and the UDP port of the same number is the lock against other tests.
/// </remarks>
internal static class HeldPort
{
    // Released data has its fixed ports below these.
    private const int First = 22_000, Last = 29_999;

    private static readonly List<Socket> Locks = [];

    private static int _next = First;

    /// <summary>The first of <paramref name="count"/> consecutive ports.</summary>
    public static int Bind(int count = 1)
    {
        lock (Locks)
        {
            var held = 0;
            while (held < count)
            {
                Assert.True(_next <= Last, $"No port from {First} to {Last} is free.");
                held = TryHold(_next++) ? held + 1 : 0;
            }

            return _next - count;
        }
    }

    private static bool TryHold(int port)
    {
        var address = new IPEndPoint(IPAddress.Loopback, port);
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        Locks.Add(new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp));
        try
        {
            Locks[^1].Bind(address);
            probe.Bind(address);
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode is SocketError.AddressAlreadyInUse or SocketError.AccessDenied)
        {
            // Windows denies the ports that Hyper-V has reserved.
            Locks[^1].Dispose();
            return false;
        }
    }
}
