using System.Collections.Concurrent;
using OxyPlot;
using OxyPlot.Annotations;
using OxyPlot.Axes;
using OxyPlot.Legends;
using OxyPlot.Series;

namespace Baton.Bench.AgedLogs;

/// <summary>Records a producer's acknowledgements, and draws their latency around a leader's kill as an SVG.</summary>
internal sealed class LatencyPlot
{
    /// <summary>How much is shown before the kill and after the outage.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(3);

    /// <summary>A mark for each message would take a megabyte, so the lines have a point for each interval.</summary>
    private const int IntervalMs = 25;

    private static readonly OxyColor Ink = OxyColor.Parse("#1f2328");
    private readonly ConcurrentQueue<(DateTimeOffset SentAt, double Ms)> _messages = new();

    /// <summary>Records a message that has just been acknowledged.</summary>
    public void Add(TimeSpan latency) => _messages.Enqueue((DateTimeOffset.UtcNow - latency, latency.TotalMilliseconds));

    public string Draw(AgedOutage kill, string title)
    {
        // With a background of its own, the picture is legible on light and dark pages.
        var plot = new PlotModel
        {
            Title = title,
            TitleFontSize = 14,
            TitleFontWeight = FontWeights.Normal,
            Background = OxyColors.White,
            TextColor = Ink,
            DefaultFont = "Helvetica, Arial, sans-serif",
            DefaultFontSize = 13,
            Padding = new OxyThickness(16),
        };
        plot.Legends.Add(new Legend { LegendPosition = LegendPosition.LeftMiddle, LegendLineSpacing = 8 });
        plot.Axes.Add(new LinearAxis
        {
            Position = AxisPosition.Bottom,
            Title = "Time of sending, in seconds after the kill",
            AxisTitleDistance = 14,
        });
        plot.Axes.Add(new LinearAxis
        {
            Position = AxisPosition.Left,
            Title = "Acknowledgement latency in ms",
            AxisTitleDistance = 24,
            Minimum = 0,
            MaximumPadding = 0.15,
            MajorGridlineStyle = LineStyle.Solid,
            MajorGridlineColor = OxyColor.Parse("#eaeef2"),
        });
        plot.Series.Add(Line(kill, $"slowest of each {IntervalMs} ms", OxyColor.Parse("#e69f00"), samples => samples.Worst));
        plot.Series.Add(Line(kill, "median", OxyColor.Parse("#0072b2"), samples => samples.Median));
        plot.Annotations.Add(Mark(TimeSpan.Zero, "leader killed", HorizontalAlignment.Right));
        plot.Annotations.Add(Mark(kill.Ended - kill.Began, "every partition has accepted a write", HorizontalAlignment.Left));
        return new SvgExporter { Width = 800, Height = 400, UseVerticalTextAlignmentWorkaround = true }.ExportToString(plot);
    }

    private static LineAnnotation Mark(TimeSpan at, string text, HorizontalAlignment alignment) => new()
    {
        Type = LineAnnotationType.Vertical,
        X = at.TotalSeconds,
        Color = Ink,
        Text = text,
        TextOrientation = AnnotationTextOrientation.Horizontal,
        TextHorizontalAlignment = alignment,
        TextLinePosition = 0.97,
        TextMargin = 0,
        TextPadding = 6,
    };

    private LineSeries Line(AgedOutage kill, string title, OxyColor color, Func<Samples, double> value)
    {
        var line = new LineSeries { Title = title, Color = color, StrokeThickness = 1.5 };
        line.Points.AddRange(_messages
            .Where(m => m.SentAt >= kill.Began - Margin && m.SentAt < kill.Ended + Margin)
            .GroupBy(m => Math.Floor((m.SentAt - kill.Began).TotalMilliseconds / IntervalMs), m => m.Ms)
            .OrderBy(interval => interval.Key)
            .Select(interval => new DataPoint((interval.Key + 0.5) * IntervalMs / 1_000, value(Samples.Of(interval)))));
        return line;
    }
}
