using Baton.Edge.Telemetry;
using OpenTelemetry.Metrics;

namespace Baton.Functions.Runtime;

/// <summary>
/// Pushes metrics and traces as nodes and gateways do, and flushes them at shutdown. A function app cannot be scraped, because the platform
/// starts and stops its instances.
/// </summary>
internal static class MetricsExport
{
    public static IServiceCollection AddMetricsExport(this IServiceCollection services, IConfiguration configuration)
    {
        var source = new TelemetrySource("baton-control-plane", Cluster: ClusterOptions.From(configuration).Id);
        if (services.AddTelemetryExport(configuration, source) && !string.IsNullOrEmpty(configuration[TelemetryExport.Endpoint]))
        {
            // Not for Azure Monitor alone: an idle app would pay for them every minute.
            AddStandardMetrics(services);
        }

        return services;
    }

    // A separate method, so that these libraries load only when used.
    private static void AddStandardMetrics(IServiceCollection services) => services.ConfigureOpenTelemetryMeterProvider(
        metrics => metrics.AddAspNetCoreInstrumentation().AddHttpClientInstrumentation().AddRuntimeInstrumentation());
}
