using System.Diagnostics.Metrics;
using Baton.Cluster.Tests.Harness.Clusters;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Monitoring.Alerts;

/// <summary>Collects each region's samples once a minute, as the exporters do, and evaluates the rules on them.</summary>
internal sealed class AzureMonitor : IDisposable
{
    public const string Certificate = "certificate", ControlPlane = "control-plane", Lag = "consumer-lag", Unprotected = "pair-unprotected";

    private static readonly TimeSpan ExportInterval = TimeSpan.FromMinutes(1);

    private static readonly Dictionary<string, AlertRule> Rules = new[] { Certificate, ControlPlane, Lag, Unprotected, "job-failing" }
        .ToDictionary(name => name, name => new AlertRule(name), StringComparer.Ordinal);

    private readonly TestCluster _cluster;
    private readonly MeterListener _listener = new();
    private readonly List<(Region Region, MetricRow Row)> _rows = [];

    public AzureMonitor(TestCluster cluster)
    {
        _cluster = cluster;
        _listener.InstrumentPublished = (instrument, listener) =>
        {
            if (Rules.Values.Any(rule => rule.Metric == instrument.Name))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Add(instrument, value, tags));
        _listener.Start();
    }

    public static Task RunAsync(ClusterPlan plan, Func<TestCluster, AzureMonitor, Task> test) =>
        TestCluster.RunAsync(plan with { Timeout = TimeSpan.FromHours(1) }, async cluster =>
        {
            using var monitor = new AzureMonitor(cluster);
            await test(cluster, monitor);
        });

    /// <summary>The alerts that fire now: the rule's name, and the dimension's value if it has one.</summary>
    public string[] Firing(Region region) =>
    [
        .. from rule in Rules
           from subject in rule.Value.Evaluate(_rows.Where(r => r.Region == region).Select(r => r.Row), _cluster.Now)
           select $"{rule.Key} {subject}".TrimEnd(),
    ];

    public IEnumerable<MetricRow> Samples(Region region, string rule) =>
        _rows.Where(r => r.Region == region && r.Row.Name == Rules[rule].Metric).Select(r => r.Row);

    /// <summary>Lets time pass until <paramref name="minute"/> after the start. The timer runs at each multiple of five.</summary>
    public async Task UntilAsync(double minute)
    {
        var end = TimeSpan.FromMinutes(minute);
        Assert.True(_cluster.Now < end, $"It is {_cluster.Now} already.");
        while (end - _cluster.Now > ExportInterval)
        {
            await _cluster.AdvanceAsync(ExportInterval);
            _listener.RecordObservableInstruments();
        }

        await _cluster.AdvanceAsync(end - _cluster.Now);
        _listener.RecordObservableInstruments();
    }

    public void Dispose() => _listener.Dispose();

    private void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var dimensions = tags.ToArray().ToDictionary(tag => tag.Key, tag => $"{tag.Value}", StringComparer.Ordinal);
        var source = _cluster.Regions.SelectMany(region => region.Servers)
            .FirstOrDefault(server => server.IsStarted && server.Services.GetRequiredService<IMeterFactory>() == instrument.Meter.Scope);
        if (source is not null)
        {
            _rows.Add((source.Region, new MetricRow(_cluster.Now, instrument.Name, value, dimensions)));
        }
    }
}
