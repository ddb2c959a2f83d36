using System.Text.RegularExpressions;

namespace Baton.Deployment.Azd;

/// <summary>The format of <c>azd env set --file</c>, which godotenv parses. In double quotes a backslash escapes, and $ expands.</summary>
public static partial class DotEnv
{
    /// <summary>One line for each value.</summary>
    public static string Format(IEnumerable<KeyValuePair<string, string>> values) =>
        string.Concat(values.Select(value => $"{value.Key}=\"{Special().Replace(value.Value, @"\$0")}\"\n"));

    /// <summary>The values of a text from <see cref="Format"/>.</summary>
    public static IReadOnlyDictionary<string, string> Parse(string text) => Assignment().Matches(text).ToDictionary(
        match => match.Groups["name"].Value, match => Escape().Replace(match.Groups["value"].Value, "${escaped}"), StringComparer.Ordinal);

    [GeneratedRegex("""["\\$]""", RegexOptions.NonBacktracking)]
    private static partial Regex Special();

    [GeneratedRegex("""(?<name>\w+)="(?<value>([^"\\]|\\.)*)["]""", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Assignment();

    [GeneratedRegex(@"\\(?<escaped>.)", RegexOptions.NonBacktracking)]
    private static partial Regex Escape();
}
