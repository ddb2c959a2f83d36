using Baton.Edge.Telemetry;
using OpenTelemetry.Metrics;

namespace Baton.Functions.Hosting;

/// <summary>
/// Sends the control plane's metrics and traces where the standard settings say to, as nodes and gateways do. Nobody can ask the function
/// app for them: it comes and goes as the platform likes. What was counted is sent once more when it stops.
/// </summary>
internal static class MetricsExport
{
    /// <summary>Switches it on, where <paramref name="configuration"/> asks for it.</summary>
    /// <exception cref="InvalidSettingException">It names no address.</exception>
    public static IServiceCollection AddMetricsExport(this IServiceCollection services, IConfiguration configuration)
    {
        var source = new TelemetrySource("baton-control-plane", Cluster: ClusterOptions.From(configuration).Id);
        if (services.AddTelemetryExport(configuration, source) && !string.IsNullOrEmpty(configuration[TelemetryExport.Endpoint]))
        {
            // Not for Azure Monitor alone: an app that does nothing would pay for them every minute.
            AddStandardMetrics(services);
        }

        return services;
    }

    // Apart, since whoever calls into it loads the libraries.
    private static void AddStandardMetrics(IServiceCollection services) => services.ConfigureOpenTelemetryMeterProvider(
        metrics => metrics.AddAspNetCoreInstrumentation().AddHttpClientInstrumentation().AddRuntimeInstrumentation());
}
