using System.Net;
using System.Net.Sockets;
using Baton.Edge.Connections;

namespace Baton.Gateway.Tests.Runtime.Links;

public sealed class TcpTransportTests
{
    [Fact, RealTime("it reads a socket")]
    public async Task Reads_of_any_size_and_kind_return_every_byte_once_and_then_the_end()
    {
        var (random, sent, received) = (new Random(Seeds.First), new byte[3_000_000], new byte[3_300_000]);
        random.NextBytes(sent);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = new DnsEndPoint("127.0.0.1", ((IPEndPoint)listener.LocalEndpoint).Port);
        await using var stream = await new TcpTransport().ConnectAsync(address, default);
        var sending = Task.Run(async () =>
        {
            using var peer = await listener.AcceptTcpClientAsync();
            await peer.GetStream().WriteAsync(sent);
        });

        var filled = 0;
        for (var read = 1; read > 0; filled += read)
        {
            var target = received.AsMemory(filled, 1 << random.Next(19));
            Assert.Equal(0, await stream.ReadAsync(Memory<byte>.Empty));
            read = random.Next(4) > 0 ? await stream.ReadAsync(target) : stream.Read(target.Span);
        }

        await sending;
        Assert.True(received.AsSpan(0, filled).SequenceEqual(sent));
    }
}
