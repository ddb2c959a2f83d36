using System.Net.Sockets;
using System.Text;
using Baton.Core.Api;
using Baton.Gateway.Routing;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Gateway.Tests.Forwarding;

/// <summary>Who asks for an answer and does not take it.</summary>
[RealTime("A socket's buffers, and Kestrel's own timer")]
public sealed class SlowReaderTests
{
    [Fact]
    public async Task A_reader_that_takes_nothing_loses_its_connection_and_the_gateway_what_it_kept_for_it()
    {
        await using var leader = await TlsServer.StartAsync();
        leader.Respond = context =>
        {
            context.Response.Headers[BatonHeaders.Node] = "a/node-1";
            return context.Response.Body.WriteAsync(new byte[context.Request.Path == "/channels/ch/messages" ? 8 << 20 : 0]).AsTask();
        };
        await using var gateway = GatewayApplication.Build([], builder =>
        {
            builder.Logging.ClearProviders();
            builder.Configuration.AddInMemoryCollection(TestGateway.Good());

            // The same as the door's own, in less time.
            builder.Services.PostConfigure<KestrelServerOptions>(
                k => k.Limits.MinResponseDataRate = new MinDataRate(4 * 1024 * 1024, TimeSpan.FromSeconds(1.5)));
        });
        await gateway.StartAsync();
        var channels = new Dictionary<string, RouteEntry>(StringComparer.Ordinal) { ["ch"] = new(leader.Address, "node-1", 1) };
        await gateway.Services.GetRequiredService<RouteTable>().TakeAsync(new RouteView(1, channels));
        var address = new Uri(gateway.Urls.First());
        using var client = new TcpClient { ReceiveBufferSize = 4 * 1024 };
        await client.ConnectAsync(address.Host, address.Port);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            $"GET /channels/ch/messages HTTP/1.1\r\nHost: gateway\r\nAuthorization: Bearer {TestGateway.ClientSecret}\r\n\r\n"));

        const string Ended = "baton_gateway_requests_total{code=\"abandoned\"} 1";
        using var other = new HttpClient { BaseAddress = address };
        var (page, metrics) = (new Uri("metrics", UriKind.Relative), "");
        await Eventually.HoldsAsync(
            async () => (metrics = await other.GetStringAsync(page)).Contains(Ended, StringComparison.Ordinal),
            () => $"the request has ended without its client:\n{metrics}");
        await gateway.StopAsync();
    }
}
