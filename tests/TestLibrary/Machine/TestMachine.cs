using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Core.Runtime;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Baton.TestLibrary;

/// <summary>
/// The clock and the network of a test. Under <see cref="VirtualTimeAttribute"/> each class gets a new exact <see cref="VirtualClock"/>,
/// and connections stay in memory. Every other test gets the real ones.
/// </summary>
internal static class TestMachine
{
    /// <summary>How much virtual time a test may take, besides what it passes to <see cref="AdvanceAsync"/>.</summary>
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(10);

    private static VirtualClock? _clock;
    private static TimeSpan _deadline;

    /// <summary>Do not keep it in a static field: the next class has another.</summary>
    public static TimeProvider Time { get; private set; } = TimeProvider.System;

    /// <summary>Rows that are written at one virtual instant are ordered by their ids. So on one thread the seed decides them.</summary>
    public static IdSource Ids { get; private set; } = IdSource.Secure;

    public static bool IsVirtual => _clock is not null;

    public static ITransport Transport => _clock is null ? new TcpTransport() : Loopback.Shared;

    private static VirtualClock Clock => _clock ?? throw new InvalidOperationException("This test runs in real time.");

    /// <summary>Lets time pass, and then waits until no code can run.</summary>
    public static Task AdvanceAsync(TimeSpan duration)
    {
        _deadline += duration;
        return Clock.AdvanceAsync(duration);
    }

    /// <summary>Waits until no code can run. What has not happened by then needs a timer, or the test.</summary>
    public static Task UntilIdleAsync() => AdvanceAsync(TimeSpan.Zero);

    /// <summary>The wait between two polls, on either clock.</summary>
    public static Task UntilNextPollAsync(TimeSpan interval) => _clock?.AdvanceAsync(interval) ?? Task.Delay(interval, Time);

    /// <summary>The clock of a program whose date the test skews, or whose timers it pauses.</summary>
    public static VirtualProcess NewProcess(string host = "test") => new(Clock, host);

    /// <summary>Lets time pass while a program is paused. Each of its timers then fires once, so a long pause is cheap.</summary>
    public static Task PauseAsync(this VirtualProcess process, TimeSpan duration)
    {
        process.Pause(duration);
        return AdvanceAsync(duration);
    }

    public static SocketsHttpHandler NewHandler() =>
        new() { UseProxy = false, ConnectCallback = (context, ct) => Transport.ConnectAsync(context.DnsEndPoint, ct) };

    public static HttpClient NewClient(Uri? address = null) =>
        new(NewHandler()) { BaseAddress = address, Timeout = _clock is null ? TimeSpan.FromMinutes(2) : Timeout.InfiniteTimeSpan };

    /// <summary>Puts a program or a web server on this machine. Call it after <c>UseKestrelCore</c>, if there is one.</summary>
    public static IServiceCollection AddTestMachine(this IServiceCollection services, TimeProvider? time = null)
    {
        services.AddKeyedSingleton(MachineTime.Key, time ?? Time).AddSingleton(Transport).AddSingleton(Ids);
        if (_clock is not null)
        {
            services.RemoveAll<IConnectionListenerFactory>().AddSingleton<IConnectionListenerFactory>(Loopback.Shared);
            services.PostConfigure<KestrelServerOptions>(DisableTimeouts);
            services.AddSingleton<IStartupFilter, ServerStopper>();
        }

        return services;
    }

    /// <summary>These run on the real clock. With an infinite timeout, Kestrel closes every idle connection at its next tick.</summary>
    public static void DisableTimeouts(KestrelServerOptions kestrel)
    {
        kestrel.Limits.KeepAliveTimeout = kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromDays(1);
        kestrel.Limits.MinRequestBodyDataRate = kestrel.Limits.MinResponseDataRate = null;
    }

    /// <summary>Puts a client of an Azure SDK on this machine.</summary>
    public static void Connect(ClientOptions client)
    {
        if (_clock is not null)
        {
            ConnectThrough(NewHandler(), client);
        }
    }

    /// <summary>For a client in virtual time. The SDK's timers are real, so it gets none.</summary>
    public static void ConnectThrough(HttpMessageHandler handler, ClientOptions client)
    {
        client.Transport = new HttpClientTransport(new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan });
        client.Retry.NetworkTimeout = Timeout.InfiniteTimeSpan;
        client.Retry.Delay = client.Retry.MaxDelay = TimeSpan.Zero;
    }

    /// <summary>Runs the tests of one class, with their fixtures.</summary>
    public static async Task RunAsync(Func<Task> tests)
    {
        _clock = new VirtualClock(isExact: true);
        var process = NewProcess();
        Time = process;
        Ids = VirtualClock.HasOneThread ? IdSource.Seeded(Seeds.First) : IdSource.Secure;
        BeginTest();
        WatchDeadline();
        try
        {
            await _clock.RunAsync(tests, process.Kill);
        }
        finally
        {
            _clock = null;
            Time = TimeProvider.System;
            Ids = IdSource.Secure;
        }
    }

    public static void BeginTest() => _deadline = (_clock?.Elapsed ?? default) + TestTimeout;

    private static void WatchDeadline()
    {
        if (Clock.Elapsed >= _deadline)
        {
            throw new TimeoutException($"The test took {TestTimeout} of virtual time. Does it wait for a real timer, socket or process?");
        }

        Clock.Schedule(_deadline - Clock.Elapsed, WatchDeadline);
    }

    /// <summary>Disposing of a running Kestrel blocks the only thread. This is created after it, and so is disposed first.</summary>
    private sealed class ServerStopper(IServer server) : IStartupFilter, IAsyncDisposable
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => next;

        public ValueTask DisposeAsync() => new(server.StopAsync(new CancellationToken(canceled: true)));
    }
}
