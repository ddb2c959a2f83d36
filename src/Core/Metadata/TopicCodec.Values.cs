using System.Collections.Immutable;
using System.Globalization;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

// The grammar of each hidden config's value.
public static partial class TopicCodec
{
    private const string Ending = " (ending)";
    private const string NoSource = "undo";
    private const string RestorePrefix = "restore";
    private const string DeletedPrefix = "deleted";
    private const string Replace = "replace";
    private const string Whole = "+whole";
    private const string Inherited = "inherited";
    private const string Accepted = "accepted";

    internal static string TextOf(RestoreRun run)
    {
        var mode = run.Replaces ? Replace : "new";
        var suffix = run.IsWhole ? Whole : "";
        var at = Runtime.Text.InWords.ExactTime(run.At);
        return string.Create(CultureInfo.InvariantCulture, $"{run.Topic} {at} {run.Target} {mode}{suffix} {run.StartedMs}");
    }

    /// <summary>The stored config that remembers the default of the config <paramref name="name"/>.</summary>
    internal static KeyValuePair<string, string> EntryOf(string name, InheritedDefault inherited) =>
        new(DefaultPrefix + name, $"{(inherited.IsOverridden ? "overridden" : Inherited)}:{inherited.Value}");

    private static RestoreRun? ParseRun(string? text)
    {
        if (text?.Split(' ') is not [var topic, var time, var target, var mode, var started]
            || !DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
            || ParseNumber(started) is not { } startedMs)
        {
            return null;
        }

        var replaces = mode is Replace or Replace + Whole;
        return new(topic, at, target, replaces, startedMs) { IsWhole = mode.EndsWith(Whole, StringComparison.Ordinal) };
    }

    private static string TextOf(DeletedSource source) =>
        string.Create(CultureInfo.InvariantCulture, $"{DeletedPrefix} {source.Topic} {source.TopicId}");

    private static DeletedSource? ParseDeletedSource(string? text) =>
        text?.Split(' ') is [DeletedPrefix, var topic, var id] && ParseNumber(id) is { } topicId ? new(topic, topicId) : null;

    private static string TextOf(RestoreSource source) =>
        string.Create(CultureInfo.InvariantCulture, $"{RestorePrefix}:{TextOf(source.Logs)}:{source.At.ToUnixTimeMilliseconds()}");

    // Any text may follow after a space.
    private static RestoreSource? ParseRestoreSource(string text)
    {
        if (text.Split(' ')[0].Split(':') is not [RestorePrefix, var name, var generation, var at]
            || ParseNumber(generation) is not { } number
            || ParseNumber(at) is not { } atMs
            || atMs > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
        {
            return null;
        }

        return new(new TopicLogs(name, number), DateTimeOffset.FromUnixTimeMilliseconds(atMs));
    }

    private static string TextOf(TopicLogs logs) => string.Create(CultureInfo.InvariantCulture, $"{logs.Name}:{logs.Generation}");

    private static ImmutableArray<TopicLogs> ParseLogs(string? text)
    {
        var logs = ImmutableArray.CreateBuilder<TopicLogs>();
        foreach (var entry in text?.Split(',') ?? [])
        {
            if (entry.Split(':') is [var name, var generation] && ParseNumber(generation) is { } number)
            {
                logs.Add(new TopicLogs(name, number));
            }
        }

        return logs.ToImmutable();
    }

    private static string TextOf(CutoverResult result) => result switch
    {
        CutoverResult.Clean => "clean",
        CutoverResult.Accepted => Accepted,
        _ => "unclean",
    };

    // An unknown value proves no clean cutover.
    private static CutoverResult? ParseCutover(string? text) => text switch
    {
        null => null,
        "clean" => CutoverResult.Clean,
        Accepted => CutoverResult.Accepted,
        _ => CutoverResult.Unclean,
    };

    private static ImmutableDictionary<string, InheritedDefault> ParseDefaults(IReadOnlyDictionary<string, string> stored)
    {
        var defaults = ImmutableDictionary.CreateBuilder<string, InheritedDefault>(StringComparer.Ordinal);
        foreach (var (key, text) in stored)
        {
            if (IsDefaultKey(key) && text?.Split(':', 2) is [var mode, var value])
            {
                defaults[key[DefaultPrefix.Length..]] = new InheritedDefault(value, IsOverridden: mode != Inherited);
            }
        }

        return defaults.ToImmutable();
    }

    private static string? ImportText(TopicLifecycle lifecycle)
    {
        var source = lifecycle switch
        {
            TopicLifecycle.Importing importing => importing.Source,
            TopicLifecycle.Restoring { Source: { } copied } => TextOf(copied),
            TopicLifecycle.Restoring => NoSource,
            TopicLifecycle.Open or TopicLifecycle.Restored or TopicLifecycle.Deleted => null,
        };
        return lifecycle.HasBegunToEnd ? source + Ending : source;
    }

    private static string? RestoredByText(TopicLifecycle lifecycle) => lifecycle switch
    {
        { LastRun: { } run } => TextOf(run),
        { RestoredFrom: { } source } => TextOf(source),
        _ => null,
    };

    private static string WithoutEnding(string import) =>
        import.EndsWith(Ending, StringComparison.Ordinal) ? import[..^Ending.Length] : import;

    private static long? ParseNumber(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
