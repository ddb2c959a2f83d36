using System.Diagnostics;
using System.Diagnostics.Metrics;
using Prometheus;

namespace Baton.Edge.Metrics;

/// <summary>Durations of storage calls and requests, from under a millisecond to a long poll. Recording allocates nothing.</summary>
public sealed class DurationHistogram
{
    private static readonly double[] BoundsSeconds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

    private readonly Histogram _scraped;
    private readonly Histogram<double> _exported;
    private readonly string[] _labels;

    internal DurationHistogram(MetricFactory factory, Meter meter, string name, string help, string[] labels)
    {
        _labels = labels;
        _scraped = factory.CreateHistogram(name, help, labels, new HistogramConfiguration { Buckets = BoundsSeconds });
        var advice = new InstrumentAdvice<double> { HistogramBucketBoundaries = BoundsSeconds };
        _exported = meter.CreateHistogram(name, "s", help, tags: null, advice);
    }

    /// <summary>Shows the series with these label values at zero until its first value.</summary>
    public void Publish(params ReadOnlySpan<string> labels) => _scraped.WithLabels(labels).Publish();

    /// <summary>Records a duration in the series with these label values.</summary>
    public void Record(TimeSpan elapsed, params ReadOnlySpan<string> labels)
    {
        IObserver series = labels.IsEmpty ? _scraped : _scraped.WithLabels(labels);
        series.Observe(elapsed.TotalSeconds);
        var tags = default(TagList);
        for (var i = 0; i < labels.Length; i++)
        {
            tags.Add(_labels[i], labels[i]);
        }

        _exported.Record(elapsed.TotalSeconds, tags);
    }
}
