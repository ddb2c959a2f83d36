using System.Text.RegularExpressions;

namespace Baton.Node.Tests.Monitoring.Telemetry;

/// <summary>What an expression of Prometheus or Grafana reads.</summary>
/// <param name="Selectors">The metrics, each with the labels by which some of its series are chosen.</param>
/// <param name="Grouping">The labels by which series are put together.</param>
internal sealed partial record PromQl(IReadOnlyList<(string Metric, string[] Labels)> Selectors, IReadOnlyList<string> Grouping)
{
    private static readonly HashSet<string> Words = new(StringComparer.Ordinal) { "and", "bool", "offset", "or", "unless" };

    public static PromQl Read(string expression)
    {
        List<string> grouping = [];
        var rest = Clause().Replace(expression, clause =>
        {
            grouping.AddRange(Name().Matches(clause.Groups["labels"].Value).Select(l => l.Value));
            return " ";
        });
        return new PromQl(
            [.. Selector().Matches(Range().Replace(rest, " "))
                .Where(s => !Words.Contains(s.Groups["metric"].Value))
                .Select(s => (s.Groups["metric"].Value, LabelsIn(s.Groups["matchers"].Value)))],
            grouping);
    }

    private static string[] LabelsIn(string matchers) => [.. Matcher().Matches(matchers).Select(m => m.Groups["label"].Value)];

    [GeneratedRegex(
        @"\b(by|without|on|ignoring|group_left|group_right)\s*\((?<labels>[^)]*)\)",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Clause();

    [GeneratedRegex(@"\[[^\]]*\]", RegexOptions.CultureInvariant, 60_000)]
    private static partial Regex Range();

    // No function: those have a parenthesis behind them.
    [GeneratedRegex(
        @"(?<![\w""])(?<metric>[a-zA-Z_:][\w:]*)\b(?!\s*\()(\{(?<matchers>[^}]*)\})?",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Selector();

    [GeneratedRegex(@"(?<label>\w+)\s*(=~|!~|!=|=)", RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Matcher();

    [GeneratedRegex(@"\w+", RegexOptions.CultureInvariant, 60_000)]
    private static partial Regex Name();
}
