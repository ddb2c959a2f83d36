using System.Diagnostics.Metrics;
using System.Net;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Edge.Hosting;
using Baton.Edge.Listeners;
using Baton.Storage;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Baton.Cluster.Tests.Harness.Clusters;

/// <summary>A host that runs one of Baton's programs, and starts it again when it has ended, as Kubernetes does.</summary>
internal sealed class Server(TestCluster cluster, Region region, string host, Func<Server, WebApplication> build)
{
    public const int HttpPort = 80, KafkaPort = 9092, PairPort = 9093;

    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(60);

    private WebApplication _app = null!;
    private int _outages;
    private int _moves;

    public string Host => host;

    /// <summary>What a node gives out as its endpoint.</summary>
    public string Address => _moves == 0 ? host : $"{host}.pod{_moves}";

    /// <summary>Each further process of this node gets a new address, and the old one is then silent.</summary>
    public bool MovesAtRestart { get; set; }

    public Region Region => region;

    /// <summary>The present process, or the last one.</summary>
    public VirtualProcess Process { get; private set; } = null!;

    public IServiceProvider Services => _app.Services;

    /// <summary>For this host alone, from its next process on. They win over the plan's.</summary>
    public List<string> Settings { get; } = [];

    /// <summary>Its <c>ulimit -n</c>. A change reaches the running process.</summary>
    public long FileDescriptors { get; set; } = 1_048_576;

    /// <summary>In front of the program's HTTP routes, also after a restart. A request on a link has passed the access check.</summary>
    public List<Func<HttpContext, RequestDelegate, Task>> Middleware { get; } = [];

    /// <summary>The gateways' links to this node.</summary>
    public GatewayLinks Links { get; } = new();

    public bool IsStarted => Process.IsAlive && _app.Lifetime.ApplicationStarted.IsCancellationRequested;

    public void Start()
    {
        if (MovesAtRestart)
        {
            var old = Address;
            _moves++;
            cluster.Network.Move(host, old, Address);
        }

        Process = cluster.Network.Spawn(host);
        _app = build(this);
        _app.Use((http, next) => GatewayLinks.IsOnLink(http) ? InterceptAsync(http, next) : next(http));
        cluster.Clock.Watch(RunAsync(Process, _app));
        cluster.Clock.Watch(ReleaseAsync(Process, _app.Services.GetRequiredService<IServer>(), _app.Services.GetService<IMeterFactory>()));
    }

    public Task UntilStartedAsync() => cluster.UntilAsync($"{host} has started", () => IsStarted, TimeSpan.FromMinutes(10));

    /// <summary>SIGKILL. The next process starts after <paramref name="downtime"/>, or after the longest of several.</summary>
    public void Kill(TimeSpan downtime)
    {
        cluster.Log.Write(host, "(killed)");
        Exit(downtime);
    }

    /// <summary>SIGKILL. The next process starts when the result has been called, and every other downtime is over.</summary>
    public Action KillUntilReleased()
    {
        cluster.Log.Write(host, "(killed)");
        BeginOutage();
        return EndOutage;
    }

    /// <summary>A node's machine is lost: no connection is reset or refused. The node returns at a new address.</summary>
    public void Vanish(TimeSpan downtime)
    {
        MovesAtRestart = true;
        cluster.Network.Silence(Process);
        Kill(downtime);
    }

    /// <summary>SIGSTOP, and SIGCONT after <paramref name="duration"/>.</summary>
    public void Pause(TimeSpan duration) => Process.Pause(duration);

    /// <summary>Cuts the host off from everything.</summary>
    public void Isolate(TimeSpan duration) => cluster.Network.Isolate(process => process.Host == host, duration);

    /// <summary>SIGTERM, without a SIGKILL after it. Completes when the process has ended.</summary>
    public Task TerminateAsync()
    {
        var process = Process;
        process.Deliver(_app.Lifetime.StopApplication);
        return process.Ended;
    }

    /// <summary>SIGTERM, and SIGKILL after the grace period. Completes when the next process has started.</summary>
    public async Task RestartAsync()
    {
        var ended = TerminateAsync();
        if (await Task.WhenAny(ended, cluster.AdvanceAsync(GracePeriod)) != ended)
        {
            Kill(RestartDelay);
        }

        await UntilStartedAsync();
    }

    /// <summary>Replaces a program's ports: clock, randomness, ids, network, storage, queues and log.</summary>
    public void Configure(WebApplicationBuilder builder)
    {
        var (services, process) = (builder.Services, Process);
        builder.Configuration.AddCommandLine([.. Settings]);
        services.AddKeyedSingleton<TimeProvider>(MachineTime.Key, process);
        services.AddSingleton(cluster.Streams.Next($"process of {host}"));
        services.AddSingleton(cluster.Streams.IdsOf(host));
        services.AddSingleton(cluster.Network.TransportOf(process));
        services.AddSingleton<FileDescriptorLimit>(() => FileDescriptors);
        services.AddSingleton<StorageClientSetup>(client => StorageService.Connect(client, process, cluster.Accounts));
        services.AddSingleton(region.Queues.ClientOf(process));
        cluster.Log.Attach(builder.Logging, process);
        Links.Decorate(services);

        var machine = new Machine(cluster.Network, process, (http, next) => InterceptAsync(http, call => Links.TrackAsync(call, next)));
        services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory>(machine);
        services.AddSingleton<IHostLifetime>(machine).AddSingleton<IStartupFilter>(machine);
        services.PostConfigure<KestrelServerOptions>(TestMachine.DisableTimeouts);
    }

    public override string ToString() => host;

    // Kestrel's own thread and the meters would keep a dead process in memory.
    private static async Task ReleaseAsync(VirtualProcess process, IServer server, IMeterFactory? meters)
    {
        await process.Ended;
        meters?.Dispose();
        await server.StopAsync(new CancellationToken(canceled: true)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task RunAsync(VirtualProcess process, WebApplication app)
    {
        var stopping = app.Lifetime.ApplicationStopping;
        try
        {
            await app.StartAsync();
            await Task.Delay(Timeout.InfiniteTimeSpan, stopping);
        }
        catch (Exception e) when (!process.IsAlive || (e is OperationCanceledException && stopping.IsCancellationRequested))
        {
            await Task.Yield();
        }

        if (process.IsAlive)
        {
            var timeout = app.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout;
            using var limit = new CancellationTokenSource(timeout, process);
            await app.StopAsync(limit.Token);
        }

        if (process.IsAlive)
        {
            cluster.Log.Write(host, "(exited)");
            Exit(RestartDelay);
        }
    }

    private Task InterceptAsync(HttpContext http, RequestDelegate program) =>
        Middleware.Aggregate(program, (next, middleware) => context => middleware(context, next))(http);

    private void Exit(TimeSpan downtime)
    {
        BeginOutage();
        cluster.Clock.Schedule(downtime, EndOutage);
    }

    private void BeginOutage()
    {
        Process.Kill();
        _outages++;
    }

    private void EndOutage()
    {
        if (--_outages == 0)
        {
            Start();
        }
    }

    /// <summary>What ASP.NET Core takes from the machine: ports, signals and the date of a response.</summary>
    private sealed class Machine(Network network, VirtualProcess process, Func<HttpContext, RequestDelegate, Task> intercept)
        : IConnectionListenerFactory, IHostLifetime, IStartupFilter
    {
        private readonly Queue<int> _ports = new([HttpPort, KafkaPort, PairPort]);

        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
            new(network.Listen(process, _ports.Dequeue()));

        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(DateAsync).Use(intercept));

        private Task DateAsync(HttpContext http, RequestDelegate next)
        {
            http.Response.OnStarting(() =>
            {
                http.Response.GetTypedHeaders().Date = process.GetUtcNow();
                return Task.CompletedTask;
            });
            return next(http);
        }
    }
}
