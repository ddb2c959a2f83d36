using System.CommandLine;
using Baton.Cli.Runtime.Text;

namespace Baton.Cli.Log.Messages;

/// <summary>The options that make <c>topics tail</c> a search.</summary>
internal static class SearchOptions
{
    public static readonly Option<string?> Since = new("--since")
    {
        Description = $"Start at this time, {TimeText.Examples}",
        HelpName = "time",
    };

    public static readonly Option<string?> Key =
        new("--key") { Description = "Only messages with exactly this key. A number also finds an int or a long." };

    public static readonly Option<string[]> Header = new("--header")
    {
        Description = "Only messages with this header: name or name=value. May be repeated.",
        HelpName = "name=value",
    };

    public static readonly Option<string?> Text = new("--text") { Description = "Only messages whose key, value or headers contain this." };

    public static readonly Option<int> MaxSeconds = Number.Option("--max-seconds", "Stop a search after this time.", 60, 86_400);

    public static readonly Option<int> MaxMib = Number.Option("--max-mib", "Stop a search after this much data.", 1_024, 100_000_000);

    public static readonly Option<string?> Continue = new("--continue")
    {
        Description = "Continue a search that has stopped. Repeat its other options.",
        HelpName = "cursor",
    };

    public static Option[] All => [Since, Key, Header, Text, MaxSeconds, MaxMib, Continue];

    /// <summary>The filter as a part of a query; empty if there is none.</summary>
    public static string FilterOf(ParseResult parsed) => Parameter("key", parsed.GetValue(Key)) + Parameter("text", parsed.GetValue(Text))
        + string.Concat((parsed.GetValue(Header) ?? []).Select(header => Parameter("header", header)));

    /// <summary>The start as an exact time. It says what it has understood, so call it once.</summary>
    public static string? SinceOf(ParseResult parsed) =>
        parsed.GetValue(Since) is { } text ? TimeText.Exact(TimeText.Parse(Since.Name, text)) : null;

    public static string Parameter(string name, string? value) => value is null ? "" : $"&{name}={Uri.EscapeDataString(value)}";
}
