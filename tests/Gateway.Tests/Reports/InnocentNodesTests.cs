using System.Net;
using System.Net.Sockets;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Routing;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Reports;

/// <summary>Who must not be reported, since nothing is known against it.</summary>
public sealed class InnocentNodesTests
{
    [Fact]
    public async Task An_answer_that_is_no_HTTP_is_asked_for_again_and_its_sender_is_not_reported()
    {
        await using var gateway = await TestGateway.StartAsync();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await gateway.RouteToAsync(new Uri($"http://{listener.LocalEndpoint}"));
        var retried = gateway.AppendUntilAsync(() => gateway.HasRetriedAsync("unreadable"), "the response was unreadable");
        var accepted = listener.AcceptSocketAsync();
        while (await Task.WhenAny(accepted, retried) == accepted)
        {
            // Beside each other: a pool may make a connection that it then has no use for.
            _ = BabbleAsync(await accepted);
            accepted = listener.AcceptSocketAsync();
        }

        await retried;
        Assert.False(await gateway.HasReportedAsync());
    }

    [Theory]
    [InlineData(SocketError.ConnectionRefused, HttpRequestError.ConnectionError, RetryReason.Refused)]
    [InlineData(SocketError.HostUnreachable, HttpRequestError.ConnectionError, RetryReason.Refused)]
    [InlineData(SocketError.HostNotFound, HttpRequestError.NameResolutionError, RetryReason.Refused)]
    [InlineData(SocketError.TooManyOpenSockets, HttpRequestError.ConnectionError, RetryReason.NoSocket)]
    [InlineData(SocketError.AddressNotAvailable, HttpRequestError.ConnectionError, RetryReason.NoSocket)]
    [InlineData(SocketError.NetworkUnreachable, HttpRequestError.ConnectionError, RetryReason.NoSocket)]
    [InlineData(SocketError.TryAgain, HttpRequestError.NameResolutionError, RetryReason.NoSocket)]
    internal void What_the_gateway_itself_lacks_is_not_held_against_the_node(SocketError error, HttpRequestError kind, RetryReason reason)
    {
        var setback = AttemptFault.Of(new HttpRequestException(kind, "as the test wants it", new SocketException((int)error)), "node-1").Setback;
        Assert.Equal(reason, setback?.Reason);
        Assert.Equal(reason == RetryReason.Refused, reason.IsUnreachable());
        Assert.False(reason.MayBeDone());
    }

    private static async Task BabbleAsync(Socket socket)
    {
        using (socket)
        {
            if (await socket.ReceiveAsync(new byte[64 * 1024]) > 0)
            {
                await socket.SendAsync("no answer at all\r\n\r\n"u8.ToArray());
            }
        }
    }
}
