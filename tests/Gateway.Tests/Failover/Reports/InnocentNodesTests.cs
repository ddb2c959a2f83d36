using System.Net;
using System.Net.Sockets;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Connections;

namespace Baton.Gateway.Tests.Failover.Reports;

/// <summary>Who must not be reported, since nothing is known against it.</summary>
public sealed class InnocentNodesTests
{
    [Fact]
    public async Task An_answer_that_is_no_HTTP_is_asked_for_again_and_its_sender_is_not_reported()
    {
        await using var gateway = await TestGateway.StartAsync();
        await using var listener = await Loopback.Shared.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));
        await gateway.RouteToAsync(new Uri($"http://{listener.EndPoint}"));
        _ = BabbleAsync(listener);

        await gateway.AppendUntilAsync(() => gateway.HasRetriedAsync("unreadable"), "the response was unreadable");

        await TestMachine.UntilIdleAsync();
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

    // Ends when the listener is disposed.
    private static async Task BabbleAsync(IConnectionListener listener)
    {
        while (await listener.AcceptAsync() is { } connection)
        {
            // Beside each other: a pool may make a connection that it then has no use for.
            _ = RespondAsync(connection);
        }

        static async Task RespondAsync(ConnectionContext connection)
        {
            await connection.Transport.Input.ReadAsync();
            await connection.Transport.Output.WriteAsync("no answer at all\r\n\r\n"u8.ToArray());
        }
    }
}
