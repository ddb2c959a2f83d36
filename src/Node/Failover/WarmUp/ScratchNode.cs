using System.IO.Pipelines;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime;
using Baton.Edge.Hosting;
using Baton.Edge.Links;
using Baton.Edge.Queues;
using Baton.Edge.Settings;
using Baton.Edge.Tls;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Http;
using Baton.Node.Http.ClusterApi;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.Node.Failover.WarmUp;

/// <summary>
/// A second node in this process, with a node's services and routes, and one link to it. It reads none of the process' settings and is
/// never started. So it joins no cluster, listens on no port, and opens no file.
/// </summary>
internal sealed class ScratchNode : ILinks, IAsyncDisposable
{
    private const string Id = "warm-up";

    private static readonly LinkPeer Peer = new(Id, new Uri("http://node.invalid"));

    private readonly string _secret = IdSource.Secure.NewGuid().ToString("N");
    private readonly LinkClient _link;
    private readonly CancellationTokenSource _stop = new();
    private readonly WebApplication _app;
    private readonly Task _linked;

    /// <summary>Creates it. <paramref name="log"/> gets its entries at the level Debug.</summary>
    public ScratchNode(ILogger log, TimeProvider time)
    {
        _link = new(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(5), time);
        _app = Build(log, time);
        _app.Services.GetRequiredService<HeardStanding>().Hear(null);
        _linked = RunLinkAsync(((IApplicationBuilder)_app).Build());
    }

    public ILink Link => _link;

    public ChannelTable Channels => _app.Services.GetRequiredService<ChannelTable>();

    public Coordinators Coordinators => _app.Services.GetRequiredService<Coordinators>();

    public ILink To(LinkPeer node) => _link;

    /// <summary>Returns the body of the response.</summary>
    /// <exception cref="HttpRequestException">The response is an error.</exception>
    public async Task<byte[]> SendAsync(HttpRoute route, HttpContent? body, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(route.Method, new Uri(Peer.Endpoint, route.RelativeTarget));
        (request.Content, request.Headers.Authorization) = (body, new("Bearer", _secret));
        using var response = await HttpCalls.SendAsync(this, Peer, request, ct);
        if (!response.IsSuccessStatusCode)
        {
            throw new HttpRequestException($"{route.RelativeTarget} responded {await response.Content.ReadAsStringAsync(ct)}");
        }

        return await response.Content.ReadAsByteArrayAsync(ct);
    }

    public async ValueTask DisposeAsync()
    {
        using (_stop)
        await using (_app)
        {
            await _stop.CancelAsync();
            await _linked;
            await Channels.CloseAllAsync();
        }
    }

    private WebApplication Build(ILogger log, TimeProvider time)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        var services = builder.Services;
        builder.WebHost.UseKestrelCore();
        builder.Logging.AddProvider(new DebugLog(log));
        OneLineLogs.Add(services);
        NodeServices.Add(services.AddRoutingCore().AddKeyedSingleton(MachineTime.Key, time));
        builder.AddOutage();
        services.AddTlsTrust(builder.Configuration);
        services.AddOptionalQueues(builder.Configuration);
        services.AddSingleton<ScratchStorage>().AddSingleton(s => s.GetRequiredService<ScratchStorage>().Open(time));
        services.Configure<NodeSettings>(node => (node.Id, node.OpenWaitMs, node.SlowReadMs) = (Id, 60_000, 60_000));
        services.Configure<ClusterSettings>(cluster => (cluster.Id, cluster.Secret) = (Id, _secret));
        services.Configure<ControlPlaneSettings>(plane => (plane.Url, plane.Key) = (Peer.Endpoint, _secret));
        services.Configure<MetadataSettings>(metadata => metadata.GroupDelayMs = 0);
        services.Configure<WalOptions>(wal => wal.PaceMs = 1);
        services.Configure<ReplicaLogOptions>(replicas => replicas.Folder = Path.Combine(Path.GetTempPath(), $"never-created-{_secret}"));
        var app = builder.Build();
        NodeRoutes.Map(app);
        app.UseEndpoints(_ => { });
        return app;
    }

    private async Task RunLinkAsync(RequestDelegate routes)
    {
        var (requests, responses) = (new Pipe(), new Pipe());
        await using var client = new PipeConnection(responses, requests);
        await using var server = new PipeConnection(requests, responses);
        var context = new DefaultHttpContext { RequestServices = _app.Services, RequestAborted = _stop.Token };
        context.Features.Set<IHttpUpgradeFeature>(server);
        context.Request.Method = HttpMethods.Get;
        context.Request.Path = PeerRoutes.OpenLink.Target;
        (context.Request.Headers.Upgrade, context.Request.Headers.Authorization) = (LinkPool.GatewayProtocol, $"Bearer {_secret}");
        await Task.WhenAll(routes(context), _link.RunAsync(client, _stop.Token));
    }

    // Always enabled, so that the code that formats each entry runs.
    private sealed class DebugLog(ILogger log) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log.Log(LogLevel.Debug, eventId, state, exception, formatter);

        public void Dispose()
        {
        }
    }
}
