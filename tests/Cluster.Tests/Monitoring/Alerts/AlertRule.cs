using System.Globalization;
using System.Text.RegularExpressions;

namespace Baton.Cluster.Tests.Monitoring.Alerts;

/// <summary>A row of the table <c>customMetrics</c>.</summary>
internal sealed record MetricRow(TimeSpan At, string Name, double Value, IReadOnlyDictionary<string, string> Dimensions);

/// <summary>
/// A rule of <c>infra/alerts.bicep</c>, with its filter, thresholds and window. No Kusto engine runs here, so it knows only the forms of
/// query that the tested rules have, and fails on any other.
/// </summary>
internal sealed partial class AlertRule
{
    private readonly GroupCollection _parts;

    public AlertRule(string name)
    {
        var template = File.ReadAllText(Path.Combine(DocsPage.Root, "infra", "alerts.bicep"));
        var match = Definition().Match(template.Split($"name: '{name}'\n")[1].Split("\n  }")[0]);
        Assert.True(match.Success, $"Teach {nameof(AlertRule)} the query of {name}.");
        _parts = match.Groups;
    }

    public string Metric => _parts["metric"].Value;

    private TimeSpan Window => TimeSpan.FromMinutes(_parts["window"].Success ? Number("window") : 10);

    /// <summary>One entry for each alert that fires at <paramref name="now"/>: its dimension's value, or an empty text.</summary>
    public IEnumerable<string> Evaluate(IEnumerable<MetricRow> table, TimeSpan now)
    {
        var rows = table.Where(row => row.At > now - Window && row.Name == Metric && row.Value > Number("above") && HasSuffix(row));
        if (_parts["distinct"].Success)
        {
            return rows.DistinctBy(row => row.Dimensions[_parts["distinct"].Value]).Count() < Number("fewer") ? [""] : [];
        }

        return rows.GroupBy(row => _parts["by"].Success ? row.Dimensions[_parts["by"].Value] : "", StringComparer.Ordinal)
            .Where(subject => subject.DistinctBy(row => (int)row.At.TotalMinutes).Count() >= Number("minutes"))
            .Select(subject => subject.Key);
    }

    private bool HasSuffix(MetricRow row) => !_parts["suffix"].Success
        || row.Dimensions[_parts["of"].Value].EndsWith(_parts["suffix"].Value, StringComparison.Ordinal) != _parts["not"].Success;

    private int Number(string part) => int.Parse(_parts[part].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(
        """(windowMinutes: (?<window>\d+)\s+)?samples: \['name == "(?<metric>\w+)" and value > (?<above>\d+)"""
            + """( and tostring\(customDimensions\["(?<of>\w+)"\]\) (?<not>!)?endswith "(?<suffix>[\w-]+)")?'\]\s+condition: """
            + """(inMinutes(\(|By\('(?<by>\w+)', )(?<minutes>\d+)\)"""
            + """|'summarize triggers = dcount\(tostring\(customDimensions\["(?<distinct>\w+)"\]\)\)"""
            + """ \| where triggers < (?<fewer>\d+)')$""",
        RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Definition();
}
