using System.CommandLine;
using System.Globalization;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Settings;

namespace Baton.Cli.Metadata.Topics;

/// <summary><c>--config</c> and <c>--delete-config</c>. In the changes that they give, null removes a config.</summary>
internal static class ConfigChanges
{
    public static Option<string[]> Set { get; } = new("--config")
    {
        Description = "Sets a topic config, such as retention.ms=7d or retention.bytes=1GB. May be repeated.",
        HelpName = "key=value",
    };

    public static Option<string[]> Delete { get; } =
        new("--delete-config") { Description = "Removes a config, so that its default applies. May be repeated.", HelpName = "key" };

    /// <summary>The changes, with durations and sizes as the numbers that Kafka clients read.</summary>
    public static Dictionary<string, string?> Of(string[]? set, string[]? deleted)
    {
        var changes = new Dictionary<string, string?>(StringComparer.Ordinal);
        foreach (var (key, value) in (set ?? []).Select(Pair).Concat((deleted ?? []).Select(key => (key, (string?)null))))
        {
            if (!changes.TryAdd(key, value))
            {
                throw new CannotLookException($"Config {Printable.Plain(key)} is named more than once.", "Name it once.");
            }
        }

        return changes;
    }

    /// <summary>Refuses changes that are invalid for one of the topics, given by name and stored configs.</summary>
    public static void Check(Dictionary<string, string?> changes, List<(string Name, IReadOnlyDictionary<string, string> Config)> topics)
    {
        // HTTP clients may have stored keys of their own, which can be removed.
        var known = TopicConfigTable.All.Select(c => c.Name).Concat(topics.SelectMany(t => t.Config.Keys)).ToList();
        if (changes.Keys.FirstOrDefault(key => !known.Contains(key)) is { } unknown)
        {
            var suggestion = Spelling.DidYouMean(unknown, known);
            var advice = suggestion.Length > 0 ? suggestion : " Give one of Kafka's, as listed in docs/reference/topics.md.";
            throw new RefusedException(Printable.Plain($"Unknown topic config '{unknown}'.{advice}"));
        }

        foreach (var (name, config) in topics)
        {
            if (TopicConfigRules.Check(config, changes) is { } problem)
            {
                throw new RefusedException(Printable.Plain($"topic {name}: {problem}"));
            }
        }
    }

    /// <summary>Names what the changes ask for and Baton does not do in full. It writes to standard error, also with JSON.</summary>
    public static async Task WarnAsync(string topic, IReadOnlyDictionary<string, string> before, Dictionary<string, string?> changes)
    {
        var caveats = ConfigCaveat.Of(TopicConfigRules.After(before, changes));
        foreach (var caveat in caveats.Except(ConfigCaveat.Of(before).Where(c => !changes.ContainsKey(c.Name))))
        {
            await Machine.Error.WriteLineAsync(Printable.Plain($"Warning: topic {topic}: {caveat}."));
        }
    }

    private static (string Key, string? Value) Pair(string text) => text.Split('=', 2) is [var key, var value]
        ? (key, WithoutUnit(key, value))
        : throw new CannotLookException($"--config is '{Printable.Plain(text)}'.", "Give KEY=VALUE, such as retention.ms=7d.");

    private static string WithoutUnit(string key, string value)
    {
        if (TopicConfigTable.Find(key) is null || !value.Any(char.IsLetter))
        {
            return value;
        }

        if (key.EndsWith(".ms", StringComparison.Ordinal))
        {
            return DurationText.TryParse(value, DurationText.Millisecond, out var ms, out var fix) ? Digits(ms) : throw Invalid(fix);
        }

        if (key.EndsWith(".bytes", StringComparison.Ordinal))
        {
            return SizeText.TryParse(value, out var bytes, out var fix) ? Digits(bytes) : throw Invalid(fix);
        }

        return value;

        RefusedException Invalid(string fix) => new(Printable.Plain(SettingText.Line(key, value, fix)));
    }

    private static string Digits(long number) => number.ToString(CultureInfo.InvariantCulture);
}
