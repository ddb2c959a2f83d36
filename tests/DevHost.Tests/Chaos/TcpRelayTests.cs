using System.Net;
using System.Net.Sockets;
using Baton.DevHost.Chaos.Network;

namespace Baton.DevHost.Tests.Chaos;

/// <summary>A relay that drops traffic is silent, and loses nothing once it is restored.</summary>
public sealed class TcpRelayTests : IDisposable
{
    // How long a test watches for what must not happen. A slow machine cannot fail it.
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(200);
    private readonly TcpListener _server = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _deadline = new(TimeSpan.FromMinutes(1));

    [Theory]
    [InlineData("bytes")]
    [InlineData("close")]
    [InlineData("reset")]
    public async Task What_a_server_does_behind_a_black_hole_reaches_its_client_only_after_the_restore(string action)
    {
        await using var relay = Relay();
        using var client = await ConnectAsync(relay);
        using var server = await _server.AcceptSocketAsync(_deadline.Token);

        relay.Drop();
        if (action == "bytes")
        {
            await server.SendAsync(new byte[] { 7 }, _deadline.Token);
        }
        else if (action == "close")
        {
            server.Shutdown(SocketShutdown.Send);
        }
        else
        {
            server.Close(timeout: 0);
        }

        Assert.False(client.Poll(Quiet, SelectMode.SelectRead));
        relay.Restore();
        Assert.True(client.Poll(TimeSpan.FromMinutes(1), SelectMode.SelectRead));
        Assert.Equal(action == "bytes" ? 1 : 0, client.Available);
    }

    [Fact]
    public async Task A_black_hole_accepts_a_connection_and_passes_it_on_only_after_the_restore()
    {
        await using var relay = Relay();
        relay.Drop();
        using var client = await ConnectAsync(relay);
        await client.SendAsync(new byte[] { 7 }, _deadline.Token);

        Assert.False(_server.Server.Poll(Quiet, SelectMode.SelectRead));
        relay.Restore();
        using var server = await _server.AcceptSocketAsync(_deadline.Token);
        var received = new byte[1];
        await server.ReceiveAsync(received, _deadline.Token);
        Assert.Equal([7], received);
    }

    public void Dispose()
    {
        _server.Dispose();
        _deadline.Dispose();
    }

    private TcpRelay Relay()
    {
        _server.Start();
        var relay = new TcpRelay();
        relay.Aim(new Uri($"http://{_server.LocalEndpoint}"));
        return relay;
    }

    private async Task<Socket> ConnectAsync(TcpRelay relay)
    {
        var client = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await client.ConnectAsync(IPAddress.Loopback, relay.Address.Port, _deadline.Token);
        return client;
    }
}
