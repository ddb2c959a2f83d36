using Azure.Monitor.OpenTelemetry.Exporter;
using Baton.Core.Cluster;
using Baton.Edge.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Baton.Edge.Telemetry;

/// <summary>The official exporters. A class of its own, since whoever calls into it loads their libraries.</summary>
internal static class Exporters
{
    private const string Own = "Baton.*";

    private const int FlushTimeoutMs = 10_000;

    // The SDK's default is 2,000 series per metric. It allocates the limit up front, so only per-channel metrics get this one.
    private const int MaxChannelSeries = PartitionInitializer.MaxChannels * 5 / 4;

    public static void Add(IServiceCollection services, IConfiguration configuration, TelemetrySource source, bool perChannelToAzure)
    {
        var otlp = !string.IsNullOrEmpty(configuration[TelemetryExport.Endpoint]);
        var azure = configuration[TelemetryExport.AzureMonitor];
        var telemetry = services.AddOpenTelemetry()
            .ConfigureResource(resource => Describe(resource, source))
            .WithTracing(traces =>
            {
                traces.AddSource(Own);
                _ = otlp ? traces.AddOtlpExporter(SetProtocol) : traces;
                _ = string.IsNullOrEmpty(azure) ? traces : traces.AddAzureMonitorTraceExporter(o => o.ConnectionString = azure);

                // Failovers are rare, and each is wanted. Last, since an exporter brings a sampler of its own.
                traces.SetSampler(new AlwaysOnSampler());
            });
        if (otlp)
        {
            telemetry.WithMetrics(metrics => metrics.AddOtlpExporter(SetProtocol));
            services.ConfigureOpenTelemetryMeterProvider((provider, metrics) => Select(metrics, provider, perChannel: true));
            services.AddSingleton<FlushMetrics>(provider => () => provider.GetRequiredService<MeterProvider>().ForceFlush(FlushTimeoutMs));
        }

        if (!string.IsNullOrEmpty(azure))
        {
            // A provider of its own, since all exporters of one provider get the same series.
            services.AddSingleton(provider => new HostedMeters(Select(Sdk.CreateMeterProviderBuilder(), provider, perChannelToAzure)
                .ConfigureServices(own => own.AddSingleton(configuration))
                .ConfigureResource(resource => Describe(resource, source))
                .AddAzureMonitorMetricExporter(o => o.ConnectionString = azure)
                .Build()));
            services.AddHostedService(provider => provider.GetRequiredService<HostedMeters>());
            services.AddSingleton<FlushMetrics>(provider => provider.GetRequiredService<HostedMeters>().Flush);
            if (source.StoredLogCategories is { } categories)
            {
                LogExport.Add(telemetry, azure, categories);
            }
        }

        void SetProtocol(OtlpExporterOptions options)
        {
            // The library reads the standard settings, and would take gRPC without one.
            if (string.IsNullOrEmpty(configuration[TelemetryExport.Protocol]))
            {
                options.Protocol = OtlpExportProtocol.HttpProtobuf;
            }
        }
    }

    private static MeterProviderBuilder Select(MeterProviderBuilder metrics, IServiceProvider services, bool perChannel)
    {
        var registry = services.GetService<MetricRegistry>();
        return metrics.AddMeter(Own).AddView(instrument => instrument.Meter.Name switch
        {
            not (MetricRegistry.MeterName or MetricRegistry.AggregateMeterName) => null,

            // The SDK selects meters by name, so it also sees those of any other node or gateway in this process.
            _ when registry?.Owns(instrument) != true => MetricStreamConfiguration.Drop,
            MetricRegistry.AggregateMeterName => perChannel ? MetricStreamConfiguration.Drop : null,
            _ when registry?.IsPerChannel(instrument) != true => null,
            _ => perChannel ? new MetricStreamConfiguration { CardinalityLimit = MaxChannelSeries } : MetricStreamConfiguration.Drop,
        });
    }

    // The environment comes last: OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES win.
    private static void Describe(ResourceBuilder resource, TelemetrySource source)
    {
        resource.AddService(source.Service, serviceInstanceId: source.Instance);
        if (source.Cluster is { } cluster)
        {
            resource.AddAttributes([new("baton.cluster", cluster)]);
        }

        resource.AddEnvironmentVariableDetector();
    }

    /// <summary>Keeps a provider for the life of the host. Disposing it exports once more.</summary>
    private sealed class HostedMeters(MeterProvider provider) : IHostedService, IDisposable
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Flush() => provider.ForceFlush(FlushTimeoutMs);

        public void Dispose() => provider.Dispose();
    }
}
