using System.Text;
using Baton.Core.Cluster;
using Baton.Edge.Metrics;
using Baton.Node.Runtime.Metrics;

namespace Baton.Node.Tests.Monitoring;

/// <summary>What a scrape shows of the definitions.</summary>
public sealed class MetricRegistryTests
{
    private readonly MetricRegistry _registry = TestMetrics.NewRegistry();

    [Fact]
    public async Task Label_values_are_escaped()
    {
        _registry.Gauge("a", "help", ["x"], () => [new Sample(1, "q\"b\\n\n")]);

        Assert.Equal("# HELP a help\n# TYPE a gauge\na{x=\"q\\\"b\\\\n\\n\"} 1\n", await ScrapeAsync(_registry));
    }

    [Fact]
    public async Task Each_scrape_reads_the_gauges_and_omits_series_that_have_ended()
    {
        Sample[] samples = [new(1, "one"), new(2, "two")];
        _registry.Gauge("a", "help", ["x"], () => samples);
        await ScrapeAsync(_registry);

        samples = [new((1L << 53) - 1, "two")];

        var left = Assert.Single(Assert.Single(PrometheusText.Parse(await ScrapeAsync(_registry))).Samples);
        Assert.Equal(("x=two", (1L << 53) - 1), (left.Series, (long)left.Value));
    }

    [Fact]
    public async Task A_duration_on_a_bound_is_in_that_bucket()
    {
        var histogram = _registry.Histogram("h", "help", "a");
        foreach (var milliseconds in new[] { 500, 501, 1_000, 60_001 })
        {
            histogram.Record(TimeSpan.FromMilliseconds(milliseconds), "b");
        }

        var families = PrometheusText.Parse(await ScrapeAsync(_registry));
        string[] bounds = ["0.25", "0.5", "1", "60", "+Inf"];
        Assert.Equal([0, 1, 3, 3, 4], bounds.Select(le => families.Value("h_bucket", ("a", "b"), ("le", le))));
        Assert.Equal(62.002, families.Value("h_sum", ("a", "b")), precision: 6);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_node_shows_the_most_channels_that_a_cluster_may_have_and_another_node_shows_none_of_them()
    {
        var otherRegistry = TestMetrics.NewRegistry();
        _ = new NodeMetrics(otherRegistry, TestMachine.Time);
        var metrics = new NodeMetrics(_registry, TestMachine.Time);
        for (var i = 0; i < PartitionInitializer.MaxChannels; i++)
        {
            metrics.Opened($"ch-{i}", 0, TimeSpan.Zero);
        }

        var lines = (await ScrapeAsync(_registry)).Split('\n');
        var series = lines.Count(l => l.StartsWith("baton_node_appends_total{channel=", StringComparison.Ordinal));
        Assert.Equal(PartitionInitializer.MaxChannels, series);
        var other = await ScrapeAsync(otherRegistry);
        Assert.DoesNotContain("channel=", other, StringComparison.Ordinal);
        Assert.Contains("\nbaton_channel_open_seconds_count 0\n", other, StringComparison.Ordinal);
    }

    [Fact]
    public async Task What_is_counted_after_a_deletion_does_not_bring_the_series_back()
    {
        var metrics = new NodeMetrics(_registry, TestMachine.Time);
        metrics.Opened("ch", 0, TimeSpan.Zero);
        metrics.Cdc.Taken("ch", "b", 1, 0, 10);
        var before = await ScrapeAsync(_registry);
        Assert.Contains("baton_cdc_records_total{channel=\"ch\",target=\"b\"} 1\n", before, StringComparison.Ordinal);

        metrics.Forget("ch");
        metrics.Appended("ch", 1, TimeSpan.Zero);
        metrics.TransactionsRolledBack("ch", 1);
        metrics.Overloaded("ch");
        metrics.Cdc.Taken("ch", "b", 1, 0, 10);

        Assert.DoesNotContain("channel=", await ScrapeAsync(_registry), StringComparison.Ordinal);
    }

    private static async Task<string> ScrapeAsync(MetricRegistry registry)
    {
        using var text = new MemoryStream();
        await registry.WriteAsync(text, CancellationToken.None);
        return Encoding.UTF8.GetString(text.ToArray());
    }
}
