using System.Diagnostics.Metrics;
using Azure.Monitor.OpenTelemetry.Exporter;
using Baton.Core.Cluster;
using Baton.Edge.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Baton.Edge.Telemetry;

/// <summary>The official exporters. A class of its own, since whoever calls into it loads their libraries.</summary>
internal static class Exporters
{
    private const string Own = "Baton.*";

    // The SDK's default is 2,000 series per metric. It allocates the limit up front, so only per-channel metrics get this one.
    private const int MaxChannelSeries = PartitionInitializer.MaxChannels * 5 / 4;

    public static void Add(IServiceCollection services, IConfiguration configuration, TelemetrySource source)
    {
        var otlp = !string.IsNullOrEmpty(configuration[TelemetryExport.Endpoint]);
        var azure = configuration[TelemetryExport.AzureMonitor];
        services.AddOpenTelemetry()
            .ConfigureResource(resource => Describe(resource, source))
            .WithMetrics(metrics =>
            {
                metrics.AddMeter(Own);
                _ = otlp ? metrics.AddOtlpExporter(SetProtocol) : metrics;
                _ = string.IsNullOrEmpty(azure) ? metrics : metrics.AddAzureMonitorMetricExporter(o => o.ConnectionString = azure);
            })
            .WithTracing(traces =>
            {
                traces.AddSource(Own);
                _ = otlp ? traces.AddOtlpExporter(SetProtocol) : traces;
                _ = string.IsNullOrEmpty(azure) ? traces : traces.AddAzureMonitorTraceExporter(o => o.ConnectionString = azure);

                // Failovers are rare, and each is wanted. Last, since an exporter brings a sampler of its own.
                traces.SetSampler(new AlwaysOnSampler());
            });
        services.ConfigureOpenTelemetryMeterProvider((provider, metrics) =>
        {
            var registry = provider.GetService<MetricRegistry>();
            metrics.AddView(instrument => View(instrument, registry));
        });
        void SetProtocol(OtlpExporterOptions options)
        {
            // The library reads the standard settings, and would take gRPC without one.
            if (string.IsNullOrEmpty(configuration[TelemetryExport.Protocol]))
            {
                options.Protocol = OtlpExportProtocol.HttpProtobuf;
            }
        }
    }

    // The SDK selects meters by name, so it also sees those of any other node or gateway in this process.
    private static MetricStreamConfiguration? View(Instrument instrument, MetricRegistry? registry) =>
        instrument.Meter.Name != MetricRegistry.MeterName ? null
        : registry?.Owns(instrument) != true ? MetricStreamConfiguration.Drop
        : new MetricStreamConfiguration { CardinalityLimit = registry.IsPerChannel(instrument) ? MaxChannelSeries : null };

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
}
