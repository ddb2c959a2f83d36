using System.Text.RegularExpressions;

namespace Baton.TestLibrary;

/// <summary>A metric as docs/reference/metrics.md has it.</summary>
internal sealed record DescribedMetric(string Name, string Type, IReadOnlySet<string> Labels, string AlertOn);

/// <summary>The tables of docs/reference/metrics.md.</summary>
internal static partial class MetricsPage
{
    /// <summary>All metrics by name. One that two kinds of programs have is there once, with the labels of both.</summary>
    public static async Task<IReadOnlyDictionary<string, DescribedMetric>> ReadAsync() =>
        Row().Matches(await DocsPage.ReadAsync(DocsPage.Metrics))
            .Select(m => new DescribedMetric(
                m.Groups["name"].Value,
                m.Groups["type"].Value,
                Label().Matches(m.Groups["labels"].Value).Select(l => l.Groups["label"].Value).ToHashSet(StringComparer.Ordinal),
                m.Groups["alert"].Value.Trim()))
            .GroupBy(m => m.Name, StringComparer.Ordinal)
            .ToDictionary(
                m => m.Key,
                m => m.First() with { Labels = WithTopic(m.SelectMany(d => d.Labels)).ToHashSet(StringComparer.Ordinal) },
                StringComparer.Ordinal);

    /// <summary>Each printed series has the labels that the page gives its family.</summary>
    public static async Task HasTheLabelsOfAsync(IEnumerable<PrometheusFamily> printed)
    {
        var page = await ReadAsync();
        Every.Item(
            printed.SelectMany(f => f.Samples.Select(s => (f.Name, Labels: WithTopic(s.Labels.Keys.Where(l => l != "le"))))),
            series => Assert.Equal(page[series.Name].Labels.Order(StringComparer.Ordinal), series.Labels.Order(StringComparer.Ordinal)));
    }

    // The page says once that the series of a partition have these beside "channel".
    private static IEnumerable<string> WithTopic(IEnumerable<string> labels) =>
        labels.Contains("channel", StringComparer.Ordinal) ? labels.Union(["topic", "partition"], StringComparer.Ordinal) : labels;

    // | `name` | type | labels | meaning | alert on |, | `name`, type | labels | …, or | type | `name` | labels | …
    [GeneratedRegex(
        @"^\| (`(?<name>[a-z_]+)`( \||,) (?<type>counter|gauge|histogram)|(?<type>counter|gauge|histogram) \| `(?<name>[a-z_]+)`) "
        + @"\|(?<labels>[^|]*)\|[^|]*\|(?<alert>[^|]*)\|$",
        RegexOptions.Multiline | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Row();

    [GeneratedRegex("`(?<label>[a-z_]+)`", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Label();
}
