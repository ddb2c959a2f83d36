using System.Net.Sockets;
using System.Text;
using Baton.Core.Http.Messages;
using Baton.Edge.Metrics;
using Baton.Gateway.Cluster;
using Baton.Gateway.Tests.Harness;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Baton.Gateway.Tests.Failover.Forwarding;

/// <summary>Connections that close during a request, on a gateway whose request ends before Kestrel has signalled that.</summary>
[RealTime("A socket's buffers and state, and Kestrel's own timer")]
public sealed class AbandonedRequestTests
{
    private const string Messages = "/channels/ch/messages";
    private const string Abandoned = "baton_gateway_requests_total{code=\"abandoned\"} 1";

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_that_reads_nothing_is_disconnected_and_its_request_counts_as_abandoned(bool isChunked)
    {
        await using var leader = await TlsServer.StartAsync();
        leader.Respond = context =>
        {
            var body = new byte[context.Request.Path == Messages ? 8 << 20 : 0];
            context.Response.Headers[BatonHeaders.Node] = "a/node-1";
            context.Response.ContentLength = isChunked ? null : body.Length;
            return context.Response.Body.WriteAsync(body).AsTask();
        };
        using var log = new LogLines();
        await using var gateway = await StartGatewayAsync(leader.Address, log);

        using var client = await SendAsync(gateway.Urls.First(), "GET");

        Assert.Equal(Abandoned, await CountedRequestAsync(gateway));
        await gateway.StopAsync();
        Assert.Empty(log.All);
    }

    [Fact]
    public async Task A_reset_during_an_upload_counts_as_abandoned_and_logs_no_error()
    {
        using var log = new LogLines();
        await using var gateway = await StartGatewayAsync(ClosedPort.Address, log);
        using var client = await SendAsync(
            gateway.Urls.First(), "POST", "Content-Type: application/json", "Content-Length: 1000", "Expect: 100-continue");
        Assert.Equal("HTTP/1.1 100 Continue", await StatusLineAsync(client));

        client.Client.Close(timeout: 0);

        Assert.Equal(Abandoned, await CountedRequestAsync(gateway));
        await gateway.StopAsync();
        Assert.Empty(log.All);
    }

    [Fact]
    public async Task A_client_that_disconnects_after_the_whole_response_has_not_abandoned_it()
    {
        var code = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var server = await TlsServer.StartAsync();
        server.Respond = async context =>
        {
            var socket = context.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
            context.Response.ContentLength = 1;
            await context.Response.Body.WriteAsync(new byte[1]);
            await Eventually.HoldsAsync(() => !socket.Connected, "the client has disconnected");
            code.SetResult(CodeLabel.Of(context));
        };

        using (var client = await SendAsync(server.Address.ToString(), "GET"))
        {
            Assert.Equal("HTTP/1.1 200 OK", await StatusLineAsync(client));
        }

        await Eventually.HoldsAsync(() => code.Task.IsCompleted, "the request has ended");
        Assert.Equal("200", await code.Task);
    }

    private static async Task<WebApplication> StartGatewayAsync(Uri leader, LogLines errors)
    {
        var gateway = GatewayApplication.Build([], builder =>
        {
            builder.Logging.ClearProviders().AddProvider(errors).AddFilter<LogLines>(category: null, LogLevel.Error);
            builder.Configuration.AddInMemoryCollection(TestGateway.Good());
            builder.Services.AddSingleton<IStartupFilter, LateAbortSignal>();
            builder.Services.PostConfigure<KestrelServerOptions>(kestrel =>
            {
                // A slow reader is disconnected sooner than by default, and a slow upload never.
                kestrel.Limits.MinResponseDataRate = new MinDataRate(4 * 1024 * 1024, TimeSpan.FromSeconds(1.5));
                kestrel.Limits.MinRequestBodyDataRate = null;
            });
        });
        await gateway.StartAsync();
        var channels = new Dictionary<string, RouteEntry>(StringComparer.Ordinal) { ["ch"] = new(leader, "node-1", 1) };
        await gateway.Services.GetRequiredService<RouteTable>().TakeAsync(new RouteView(1, channels));
        return gateway;
    }

    private static async Task<TcpClient> SendAsync(string url, string method, params string[] headers)
    {
        var address = new Uri(url);
        var client = new TcpClient { ReceiveBufferSize = 4 * 1024 };
        await client.ConnectAsync(address.Host, address.Port);
        string[] head = [$"{method} {Messages} HTTP/1.1", "Host: gateway", $"Authorization: Bearer {TestGateway.ClientSecret}", .. headers];
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(string.Join("\r\n", head) + "\r\n\r\n"));
        return client;
    }

    private static async Task<string?> StatusLineAsync(TcpClient client)
    {
        using var reader = new StreamReader(client.GetStream(), leaveOpen: true);
        return await reader.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(2), TestMachine.Time);
    }

    private static async Task<string?> CountedRequestAsync(WebApplication gateway)
    {
        using var http = TestMachine.NewClient(new Uri(gateway.Urls.First()));
        http.DefaultRequestHeaders.Authorization = new("Bearer", TestGateway.ClientSecret);
        string? sample = null;
        await Eventually.HoldsAsync(
            async () =>
            {
                var lines = (await http.GetStringAsync(new Uri("metrics", UriKind.Relative))).Split('\n');
                sample = lines.SingleOrDefault(line => line.StartsWith("baton_gateway_requests_total{", StringComparison.Ordinal));
                return sample?.EndsWith(" 1", StringComparison.Ordinal) == true;
            },
            "the request is counted");
        return sample;
    }

    /// <summary>Kestrel cancels <see cref="HttpContext.RequestAborted"/> on the thread pool. Here that always comes too late.</summary>
    private sealed class LateAbortSignal : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(WithoutSignalAsync));

        private static async Task WithoutSignalAsync(HttpContext context, RequestDelegate next)
        {
            using var late = new CancellationTokenSource();
            context.RequestAborted = late.Token;
            await next(context);
        }
    }
}
