using System.Diagnostics.Metrics;
using Baton.Edge.Metrics;
using Baton.Edge.Telemetry;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Monitoring.Telemetry;

[Tier(Tier.Gate)]
public sealed class ChannelMetricsExportTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>
{
    [Theory]
    [InlineData("", 1)]
    [ExtraData("true", 2)]
    [RealTime("The node is a child process")]
    public async Task Azure_Monitor_gets_a_series_for_each_channel_only_on_request_and_a_collector_always(string setting, int series)
    {
        const string Name = "baton_wal_replayed_records_total";
        await using var insights = await InsightsReceiver.StartAsync();
        await using var collector = await OtlpReceiver.StartAsync();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        (string, string)[] settings =
        [
            .. insights.Settings, (TelemetryExport.Endpoint, collector.Address), (TelemetryExport.PerChannel, setting),
            ("OTEL_METRIC_EXPORT_INTERVAL", "3600000"), ("Node:DrainTimeoutMs", "100"),
        ];
        string[] channels = [NodeFixture.NewChannel(), NodeFixture.NewChannel()];
        plane.Assign("node-1", term: 1, channels);
        await using var node = await NodeProcess.StartAsync(plane, "node-1", settings);
        await Task.WhenAll(channels.Select(node.LeadsAsync));

        node.Terminate();
        await node.ExitCodeAsync();

        Assert.Equal(series, insights.Items.Count(item => item.Contains(Name, StringComparison.Ordinal)));
        Assert.Equal(series > 1, insights.Items.Any(item => item.Contains("\"channel\":", StringComparison.Ordinal)));
        Assert.Equal(2, collector.Metrics.Where(m => m.Name == Name).DistinctBy(m => m.Labels["channel"]).Count());
    }

    [Fact]
    public void An_aggregate_keeps_the_other_labels_and_its_counter_does_not_fall_when_a_channel_is_deleted()
    {
        using var services = new ServiceCollection().AddMetrics().AddSingleton<MetricRegistry>().BuildServiceProvider();
        var (registry, seen) = (services.GetRequiredService<MetricRegistry>(), new List<string>());
        var meter = services.GetRequiredService<IMeterFactory>().Create(MetricRegistry.AggregateMeterName);
        Sample[] samples = [new(5, "one", "a"), new(7, "two", "a"), new(1, "two", "b")];
        registry.ObservedCounter("sum", "help", ["channel", "target"], () => samples);
        registry.Gauge("max", "help", ["channel", "target"], () => samples);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>(
            (instrument, value, tags, _) => seen.Add($"{instrument.Name} {Assert.Single(tags.ToArray()).Value} {value}"));
        listener.Start();

        Assert.Equal("max a 7, max b 1, sum a 12, sum b 1", Read());
        samples = [new(6, "one", "a")];
        Assert.Equal("max a 6, sum a 13, sum b 1", Read());

        string Read()
        {
            seen.Clear();
            listener.RecordObservableInstruments();
            return string.Join(", ", seen.Order(StringComparer.Ordinal));
        }
    }
}
