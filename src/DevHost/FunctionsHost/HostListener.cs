using System.Globalization;
using System.Net;
using Baton.Edge.Tls;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Baton.DevHost.FunctionsHost;

/// <summary>The host's own web servers, on loopback only.</summary>
internal static class HostListener
{
    private const string BodyLimitSetting = "FUNCTIONS_REQUEST_BODY_SIZE_LIMIT";
    private const long DefaultBodyLimitBytes = 104_857_600;
    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(5);

    /// <summary>The largest request body that the host takes, in bytes.</summary>
    public static long BodyLimitBytes(AppSettings settings) => settings.Find(BodyLimitSetting) switch
    {
        null or "" => DefaultBodyLimitBytes,
        var text when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit > 0 => limit,
        var text => throw new InvalidFunctionAppException($"The setting {BodyLimitSetting} \"{text}\" must be a number of bytes above zero."),
    };

    /// <summary>A server that is not started yet.</summary>
    /// <param name="port">0 for a free one.</param>
    /// <param name="protocols">What it speaks.</param>
    /// <param name="bodyLimitBytes">The largest body; null for no limit.</param>
    /// <param name="loggers">For its log.</param>
    /// <param name="configure">Adds what it serves with.</param>
    public static WebApplication Create(
        int port, HttpProtocols protocols, long? bodyLimitBytes, ILoggerFactory loggers, Action<IServiceCollection> configure)
    {
        // Empty: this process's environment and settings files configure DevHost, never a server inside it.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton<ILoggerFactory>(_ => new ListenerLog(loggers));
        builder.Services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        builder.Services.AddRouting();
        builder.Services.AddSingleton<IHostLifetime, NoSignals>();
        builder.WebHost.UseKestrelCore();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = bodyLimitBytes;
            kestrel.AddServerHeader = false;
            kestrel.Listen(IPAddress.Loopback, port, listen =>
            {
                listen.Protocols = protocols;
                listen.UseCertificate(TlsSetting.Section);
            });
        });
        builder.Services.Configure<HostOptions>(o => o.ShutdownTimeout = StopGrace);
        configure(builder.Services);
        return builder.Build();
    }

    // Signals belong to the process that runs the host, not to a server inside it.
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
