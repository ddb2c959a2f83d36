using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Baton.Core.Api;
using Baton.Edge.Hosting;
using Baton.Edge.Queues;
using Baton.Edge.Settings;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Reports;
using Baton.Gateway.Routing;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Rehearsal;

/// <summary>
/// Loses two made-up leaders under a request before the gateway opens its door: one hangs up, the next refuses. The first time a process
/// meets that, the runtime compiles for as long as the rest of a failover takes, and most gateways see no second one.
/// <para>
/// It has a route, metrics and a queue of its own and no secret, and calls nothing but two sockets of its own on 127.0.0.1.
/// </para>
/// </summary>
internal static partial class FailoverRehearsal
{
    private const string Name = "rehearsal";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(5);

    /// <summary>Rehearses beside a gateway that has not started. One that fails only leaves it cold.</summary>
    public static async Task TryAsync(WebApplication gateway)
    {
        using var limit = new CancellationTokenSource(Limit);
        try
        {
            await RunAsync(gateway.Services, limit.Token);
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException)
        {
            LogFailed(gateway.Logger, e.Message);
        }
    }

    /// <summary>Rehearses, and returns the reports that were made.</summary>
    internal static async Task<IReadOnlyList<string>> RunAsync(IServiceProvider gateway, CancellationToken ct)
    {
        var queue = new UnsentReports();
        await using var stage = Stage(gateway, queue);
        var (routes, reports) = (stage.GetRequiredService<RouteTable>(), stage.GetRequiredService<FailureReports>());
        using Socket hangsUp = Bound(), refuses = Bound();
        hangsUp.Listen();
        await routes.TakeAsync(LedAt(hangsUp, term: 1));
        await reports.StartAsync(ct);

        using var over = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var body = new RepeatableBody("{}"u8.ToArray(), "application/json");
        var request = new ForwardedRequest(HttpMethod.Post, Name, "/", QueryString.Empty, body) { IsAppend = true };
        var held = stage.GetRequiredService<Forwarder>().AnswerAsync(request, TimeSpan.FromMinutes(1), over.Token);
        var hangingUp = HangUpAsync(hangsUp, over.Token);
        try
        {
            var first = await queue.NextAsync(ct);
            await routes.TakeAsync(LedAt(refuses, term: 2));
            return [first, await queue.NextAsync(ct)];
        }
        finally
        {
            await over.CancelAsync();
            await Task.WhenAll(held, hangingUp).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await reports.StopAsync(CancellationToken.None);
        }
    }

    private static ServiceProvider Stage(IServiceProvider gateway, IMessageQueues queue)
    {
        var services = new ServiceCollection()
            .AddLogging(logging => logging.AddProvider(new UnseenLog()))
            .AddSingleton(gateway.GetRequiredService<IHostApplicationLifetime>())
            .AddSingleton(Options.Create(new ControlPlaneSettings { Url = new Uri($"http://{Name}.invalid/"), Key = Name }))
            .AddSingleton(queue)
            .AddSingleton<FailureMessages>();
        GatewayApplication.AddServices(services);
        return services.BuildServiceProvider();
    }

    private static Socket Bound()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private static RouteView LedAt(Socket leader, long term)
    {
        var entry = new RouteEntry(new Uri($"http://{leader.LocalEndPoint}/"), Name, term, Incarnation: term);
        return new RouteView(term, new Dictionary<string, RouteEntry>(StringComparer.Ordinal) { [Name] = entry }, [], Name);
    }

    private static async Task HangUpAsync(Socket listener, CancellationToken ct)
    {
        var request = new byte[1_024];
        while (true)
        {
            using var connection = await listener.AcceptAsync(ct);
            await connection.ReceiveAsync(request, ct);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Failover warm-up failed, so the first failover will take longer: {Reason}")]
    private static partial void LogFailed(ILogger log, string reason);

    private sealed class UnsentReports : IMessageQueues
    {
        private readonly Channel<string> _messages = Channel.CreateBounded<string>(1);

        public ValueTask<string> NextAsync(CancellationToken ct) => _messages.Reader.ReadAsync(ct);

        public async Task SendAsync(string queue, string message, TimeSpan delay, CancellationToken cancellationToken)
        {
            // As a real queue does: what waits is other code than what has its answer at once.
            await Task.Yield();
            await _messages.Writer.WriteAsync(message, cancellationToken);
        }
    }
}
