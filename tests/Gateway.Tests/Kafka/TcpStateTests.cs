using System.Net;
using System.Net.Sockets;
using Baton.Gateway.Kafka.Connections;

namespace Baton.Gateway.Tests.Kafka;

public sealed class TcpStateTests
{
    [Fact, RealTime("It asks the kernel.")]
    public async Task Linux_shows_a_close_behind_unread_data()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(listener.LocalEndpoint);
        using var server = await listener.AcceptSocketAsync();
        await client.SendAsync(new byte[100]);
        Assert.False(TcpState.IsClosedByPeer(server));

        client.Close();

        await Eventually.HoldsAsync(() => TcpState.IsClosedByPeer(server) == OperatingSystem.IsLinux(), "the close is seen");
    }
}
