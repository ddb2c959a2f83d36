using System.Collections.Concurrent;
using System.IO.Compression;
using System.Net;
using Baton.Edge.Telemetry;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Baton.TestLibrary;

/// <summary>Plays Application Insights on this machine.</summary>
internal sealed class InsightsReceiver(WebApplication app) : IAsyncDisposable
{
    /// <summary>The JSON of each item that was sent.</summary>
    public ConcurrentQueue<string> Items { get; } = new();

    /// <summary>
    /// The environment of a process that sends here and nowhere else. By default the exporter also reports on itself to Microsoft, and
    /// asks the machine's cloud for that. Only environment variables turn this off.
    /// </summary>
    public (string, string)[] Settings => SettingsFor(app.Urls.First());

    /// <summary>The same for another receiver.</summary>
    public static (string, string)[] SettingsFor(string origin) =>
    [
        (TelemetryExport.AzureMonitor, $"InstrumentationKey={Guid.NewGuid()};IngestionEndpoint={origin}/"),
        ("APPLICATIONINSIGHTS_STATSBEAT_DISABLED", "true"),
        ("APPLICATIONINSIGHTS_SDKSTATS_DISABLED", "true"),
    ];

    public static async Task<InsightsReceiver> StartAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        var server = builder.Build();
        var receiver = new InsightsReceiver(server);
        server.MapPost("/{**path}", context => receiver.TakeAsync(context));
        await server.StartAsync();
        return receiver;
    }

    public ValueTask DisposeAsync() => app.DisposeAsync();

    private async Task TakeAsync(HttpContext context)
    {
        await using Stream body = context.Request.Headers.ContentEncoding == "gzip"
            ? new GZipStream(context.Request.Body, CompressionMode.Decompress)
            : context.Request.Body;
        using var reader = new StreamReader(body);
        while (await reader.ReadLineAsync(context.RequestAborted) is { } item)
        {
            Items.Enqueue(item);
        }

        await context.Response.WriteAsync("""{"itemsReceived":1,"itemsAccepted":1,"errors":[]}""", context.RequestAborted);
    }
}
