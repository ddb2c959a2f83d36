using System.Net;
using System.Net.Sockets;

namespace Baton.TestLibrary.Programs;

/// <summary>Ports for programs that cannot take port 0. They stay bound until this process ends, so nobody else is given them.</summary>
/// <remarks>Linux lets a program listen on a port that is only bound, if both have SO_REUSEADDR. .NET, Node.js and Go set that.</remarks>
internal static class HeldPort
{
    private const int MaxRanges = 100;

    private static readonly List<Socket> Held = [];

    /// <summary>The first of <paramref name="count"/> consecutive ports.</summary>
    public static int Bind(int count = 1)
    {
        for (var ranges = 1; ; ranges++)
        {
            var first = Hold(0);
            try
            {
                for (var port = first + 1; port < first + count; port++)
                {
                    Hold(port);
                }

                return first;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse && ranges < MaxRanges)
            {
                // A neighbour is taken.
            }
        }
    }

    private static int Hold(int port)
    {
        lock (Held)
        {
            // The same option would let this process hold a port twice.
            if (Held.Any(held => (held.LocalEndPoint as IPEndPoint)?.Port == port))
            {
                throw new SocketException((int)SocketError.AddressAlreadyInUse);
            }

            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            Held.Add(socket);
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
    }
}
