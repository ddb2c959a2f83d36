using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Monitoring.Telemetry;

/// <summary>
/// The alert rules and the dashboard ask for metrics and labels that there are. What there is says docs/reference/metrics.md, which other
/// tests hold to what the programs print.
/// </summary>
public sealed partial class TelemetryFilesTests
{
    /// <summary>Not the programs' own: who scrapes them or takes what they send adds these.</summary>
    private static readonly string[] Added = ["baton_cluster", "instance", "job"];

    [Fact]
    public async Task Every_alert_is_on_what_the_page_says_to_alert_on_and_names_a_command()
    {
        var page = await MetricsPage.ReadAsync();
        var commands = Command().Matches(await DocsPage.ReadAsync("reference/cli.md"))
            .Select(m => m.Groups["name"].Value)
            .ToHashSet(StringComparer.Ordinal);
        var file = File.ReadAllText(PathOf("alerts.yaml"));
        var alerts = Alert().Matches(file);

        Assert.Equal(file.Split("- alert: ").Length - 1, alerts.Count);
        Every.Item(alerts, alert =>
        {
            Assert.Contains(Check(page, alert.Groups["expr"].Value), metric => metric.AlertOn.Length > 0);
            Assert.Contains(Named().Matches(alert.Groups["description"].Value), m => commands.Contains(m.Groups["name"].Value));
        });
    }

    [Fact]
    public async Task Every_panel_of_the_dashboard_shows_metrics_that_there_are()
    {
        var page = await MetricsPage.ReadAsync();
        using var dashboard = JsonDocument.Parse(File.ReadAllText(PathOf("grafana", "baton.json")));
        var panels = dashboard.RootElement.GetProperty("panels").EnumerateArray().ToList();
        Assert.NotEmpty(panels);
        Every.Item(
            panels.SelectMany(p => p.GetProperty("targets").EnumerateArray()).Select(t => t.GetProperty("expr").GetString()!),
            expression => Check(page, expression));
    }

    [Fact]
    public async Task The_KEDA_example_queries_a_metric_that_there_is() => Check(
        await MetricsPage.ReadAsync(), File.ReadAllText(PathOf("keda.yaml")).Split("query: ")[1].Split('\n')[0]);

    [Theory]
    [InlineData("rate(baton_node_appends_totals[5m])")]
    [InlineData("baton_node_appends_total{chanel=\"a\"}")]
    [InlineData("sum by (target) (baton_node_appends_total)")]
    [InlineData("baton_node_appends_total_bucket")]
    [InlineData("baton_wal_append_seconds")]
    [InlineData("1 + 1")]
    public async Task An_expression_that_would_show_nothing_is_found(string expression)
    {
        var page = await MetricsPage.ReadAsync();
        Assert.ThrowsAny<Xunit.Sdk.XunitException>(() => Check(page, expression));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Promtool)]
    [RealTime("promtool is a child process")]
    public async Task Promtool_takes_the_rules_and_each_alert_fires_when_it_should()
    {
        await PromtoolAsync("check", "rules", PathOf("alerts.yaml"));
        await PromtoolAsync("test", "rules", Path.Combine(PathOf(), "..", "tests", "Node.Tests", "Monitoring/Telemetry/alerts.test.yaml"));
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Promtool)]
    [RealTime("promtool is a child process")]
    public async Task Promtool_takes_every_expression_of_the_dashboard()
    {
        using var dashboard = JsonDocument.Parse(await File.ReadAllTextAsync(PathOf("grafana", "baton.json")));
        var rules = dashboard.RootElement.GetProperty("panels").EnumerateArray()
            .SelectMany(p => p.GetProperty("targets").EnumerateArray())
            .Select(t => t.GetProperty("expr").GetString()!.Replace("$__rate_interval", "5m", StringComparison.Ordinal))
            .Select((expression, i) => $"  - record: panel{i}\n    expr: {JsonSerializer.Serialize(expression)}\n");
        using var folder = new TempFolder();
        Directory.CreateDirectory(folder.Path);
        var file = Path.Combine(folder.Path, "dashboard.yaml");
        await File.WriteAllTextAsync(file, $"groups:\n- name: dashboard\n  rules:\n{string.Concat(rules)}");
        await PromtoolAsync("check", "rules", file);
    }

    private static List<DescribedMetric> Check(IReadOnlyDictionary<string, DescribedMetric> page, string expression)
    {
        var query = PromQl.Read(expression);
        Assert.NotEmpty(query.Selectors);
        List<DescribedMetric> metrics = [];
        HashSet<string> known = new(Added, StringComparer.Ordinal);
        foreach (var (name, labels) in query.Selectors)
        {
            var part = Part().Match(name);
            var metric = page.GetValueOrDefault(part.Success ? part.Groups["family"].Value : name);
            Assert.True(metric is not null && part.Success == (metric.Type == "histogram"), $"there is no {name}: {expression}");
            HashSet<string> own = [.. Added, .. metric.Labels, .. part.Groups["part"].Value == "_bucket" ? ["le"] : Array.Empty<string>()];
            foreach (var l in labels)
            {
                Assert.True(own.Contains(l), $"{name} has no label {l}: {expression}");
            }

            known.UnionWith(own);
            metrics.Add(metric);
        }

        foreach (var l in query.Grouping)
        {
            Assert.True(known.Contains(l), $"nothing has a label {l}: {expression}");
        }

        return metrics;
    }

    private static async Task PromtoolAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo(Tools.Promtool!, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        using var promtool = Process.Start(start)!;
        var said = await Task.WhenAll(promtool.StandardOutput.ReadToEndAsync(), promtool.StandardError.ReadToEndAsync());
        await promtool.WaitForExitAsync();
        Assert.True(promtool.ExitCode == 0, string.Concat(said));
    }

    private static string PathOf(params string[] names) => Path.Combine([DocsPage.Root, "telemetry", .. names]);

    [GeneratedRegex(
        @"- alert: \w+\n(\s*#.*\n)*\s*expr: (\|\n)?(?<expr>(.|\n)+?)\n\s*for: \w+\n\s*labels:\n\s*severity: (critical|warning)\n"
        + @"\s*annotations:\n\s*summary: .+\n( {12}.+\n)*\s*description: (?<description>.+)\n",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Alert();

    [GeneratedRegex(@"^(?<family>.+)(?<part>_bucket|_sum|_count)$", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Part();

    // | `name [option]` | …
    [GeneratedRegex(
        "^## (?<name>[a-z]+)", RegexOptions.Multiline | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Command();

    [GeneratedRegex("`baton (?<name>[a-z]+)`", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Named();
}
