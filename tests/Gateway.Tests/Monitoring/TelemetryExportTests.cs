using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Metrics;
using Baton.Edge.Settings;
using Baton.Edge.Telemetry;
using Baton.Gateway.Tests.Harness;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Baton.Gateway.Tests.Monitoring;

/// <summary>What a program prints at <c>/metrics</c> goes to a collector as well, where one is set.</summary>
public sealed class TelemetryExportTests
{
    [Fact]
    [RealTime("The exporter's thread")]
    public async Task A_gateway_sends_what_it_prints()
    {
        await using var collector = await OtlpReceiver.StartAsync();
        IReadOnlyList<PrometheusFamily> printed;
        (string, string)[] settings = [(TelemetryExport.Endpoint, collector.Address), ("OTEL_SERVICE_NAME", "mine")];
        await using (var gateway = await TestGateway.StartAsync(settings))
        {
            await gateway.GetAsync("nothing").ProblemAsync(ApiErrorCode.NotFound);
            await gateway.GetAsync("nothing").ProblemAsync(ApiErrorCode.NotFound);
            printed = PrometheusText.Parse(await gateway.MetricsAsync());
        }

        var sent = collector.Metrics.ToLookup(m => m.Name);
        Every.Item(printed.Where(f => f.Type == "histogram" ? f.Samples[^1].Value > 0 : f.Samples.Count > 0), family =>
        {
            Every.Item(sent[family.Name], m => Assert.Equal(("mine", family.Type), (m.Service, m.Type)));
            Assert.Superset(
                family.Samples.Select(s => s.Series).ToHashSet(StringComparer.Ordinal),
                sent[family.Name].Select(SeriesOf).ToHashSet(StringComparer.Ordinal));
        });
        Assert.Equal(2, sent["baton_gateway_requests_total"].Last(m => m.Labels["code"] == "404").Value);
        Assert.Equal(2, sent["baton_gateway_request_seconds"].Last().Value);
    }

    [Fact]
    [RealTime("The exporter's thread")]
    public async Task A_gateway_sends_nothing_of_another_in_its_process()
    {
        await using var collector = await OtlpReceiver.StartAsync();
        await using (var gateway = await TestGateway.StartAsync((TelemetryExport.Endpoint, collector.Address)))
        {
            await using var other = await TestGateway.StartAsync();
            await gateway.Anonymous.GetAsync(new Uri("status/cluster", UriKind.Relative)).ProblemAsync(ApiErrorCode.Unauthorized);
            await other.GetAsync("nothing").ProblemAsync(ApiErrorCode.NotFound);
            Assert.DoesNotContain("code=\"404\"", await gateway.MetricsAsync(), StringComparison.Ordinal);
        }

        Assert.DoesNotContain(collector.Metrics, m => m.Labels.GetValueOrDefault("code") == "404");
        Assert.Equal(1, collector.Metrics.Last(m => m.Name == "baton_gateway_request_seconds").Value);
    }

    [Fact]
    [RealTime("The exporter's thread")]
    public async Task A_series_is_sent_for_each_channel_that_a_cluster_may_have()
    {
        const string Name = "baton_test_of_channels";
        await using var collector = await OtlpReceiver.StartAsync();
        await using (var gateway = await TestGateway.StartAsync((TelemetryExport.Endpoint, collector.Address)))
        {
            var samples = Enumerable.Range(0, PartitionInitializer.MaxChannels).Select(i => new Sample(i, $"ch-{i}"));
            gateway.Services.GetRequiredService<MetricRegistry>().Gauge(Name, "help", ["channel"], () => samples);
        }

        var channels = collector.Metrics.Where(m => m.Name == Name).Select(m => m.Labels["channel"]);
        Assert.Equal(PartitionInitializer.MaxChannels, channels.Distinct().Count());
    }

    [Fact]
    public async Task Without_a_setting_nothing_is_there_that_exports()
    {
        await using var gateway = await TestGateway.StartAsync();
        Assert.DoesNotContain(
            gateway.Services.GetServices<IHostedService>(),
            s => s.GetType().Namespace!.StartsWith("OpenTelemetry", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(TelemetryExport.Endpoint, "collector:4318")]
    [InlineData(TelemetryExport.Protocol, "http/json")]
    [InlineData(TelemetryExport.AzureMonitor, "of-a-storage-account")]
    [InlineData(TelemetryExport.PerChannel, "yes")]
    public void What_does_not_fit_stops_the_start(string setting, string value)
    {
        var values = TestGateway.Good();
        values[TelemetryExport.Endpoint] = "http://127.0.0.1:1";
        values[setting] = value;
        var fault = Assert.Throws<InvalidSettingException>(
            () => GatewayApplication.Build([], b => b.Configuration.AddInMemoryCollection(values)));
        Assert.StartsWith(setting, Assert.Single(fault.Failures), StringComparison.Ordinal);
    }

    private static string SeriesOf(SentMetric metric) =>
        string.Join(',', metric.Labels.Select(l => $"{l.Key}={l.Value}").Order(StringComparer.Ordinal));
}
