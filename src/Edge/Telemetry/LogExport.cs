using Azure.Monitor.OpenTelemetry.Exporter;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Logs;

namespace Baton.Edge.Telemetry;

/// <summary>Sends log entries to Azure Monitor, for a program whose standard output is deleted with its pod.</summary>
internal static class LogExport
{
    // With the hand-over's 35 s, this fits into a node's termination grace period.
    private const int FlushTimeoutMs = 5_000;

    public static void Add(OpenTelemetryBuilder telemetry, string connectionString, IReadOnlyList<string> informationCategories)
    {
        telemetry.WithLogging(
            logs => logs.AddAzureMonitorLogExporter(options =>
            {
                options.ConnectionString = connectionString;

                // Requests are not traced, and by default the exporter drops what is logged during an unsampled one.
                options.EnableTraceBasedLogsSampler = false;
            }),
            options => options.IncludeFormattedMessage = true);

        // Inserted first, so that the settings under Logging:OpenTelemetry:LogLevel win.
        telemetry.Services.Configure<LoggerFilterOptions>(filters =>
        {
            var provider = typeof(OpenTelemetryLoggerProvider).FullName;
            filters.Rules.Insert(0, new LoggerFilterRule(provider, categoryName: null, LogLevel.Warning, filter: null));
            foreach (var category in informationCategories)
            {
                filters.Rules.Insert(0, new LoggerFilterRule(provider, category, LogLevel.Information, filter: null));
            }
        });
        telemetry.Services.AddHostedService(services => new FinalFlush(services.GetRequiredService<LoggerProvider>()));
    }

    /// <summary>
    /// Sends what is queued when the host is disposed, which is after every service has stopped. The exporter's own shutdown writes it to
    /// disk for a later process, and a pod's disk has none.
    /// </summary>
    private sealed class FinalFlush(LoggerProvider provider) : IHostedService, IDisposable
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => provider.ForceFlush(FlushTimeoutMs);
    }
}
