using System.Collections.Immutable;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata.Topics;

/// <summary>
/// Validates changes of a topic's configs by <see cref="TopicConfigTable"/>. Only what a change sets is validated, so a value that an
/// earlier version stored unchecked blocks nothing. In a change, null removes a key.
/// </summary>
public static class TopicConfigRules
{
    private const string MinLag = "min.compaction.lag.ms";
    private const string MaxLag = "max.compaction.lag.ms";

    /// <summary>The configs of a topic that has none.</summary>
    public static IReadOnlyDictionary<string, string> None { get; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>
    /// Why a Kafka client or <c>baton topics</c> may not make these changes; null where it may. A free-form key can be removed, or be
    /// written back with the value that it has.
    /// </summary>
    public static string? Check(IReadOnlyDictionary<string, string> stored, IReadOnlyDictionary<string, string?> changes)
    {
        ArgumentNullException.ThrowIfNull(stored);
        ArgumentNullException.ThrowIfNull(changes);
        return changes.Select(c => Problem(stored, c.Key, c.Value)).FirstOrDefault(p => p is not null) ?? LagProblem(stored, changes);
    }

    /// <summary>
    /// Why the HTTP API refuses these commands; null where it does not. It takes any key, and checks new values of applied configs only.
    /// </summary>
    public static ApiError? CheckCommands(MetadataState state, IEnumerable<MetadataCommand> commands)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(commands);
        var configs = new Dictionary<string, IReadOnlyDictionary<string, string>>(StringComparer.Ordinal);
        foreach (var command in commands)
        {
            var (name, changes) = command switch
            {
                CreateTopic c => (c.Name, (IReadOnlyDictionary<string, string?>?)(c.Config ?? None)!),
                UpdateTopicConfig c => (c.Name, c.Config),
                _ => ((string?)null, null),
            };
            if (name is null || changes is null)
            {
                continue;
            }

            var stored = command is CreateTopic
                ? None
                : configs.GetValueOrDefault(name) ?? state.Topics.GetValueOrDefault(name)?.Config ?? None;
            if ((AppliedProblem(stored, changes) ?? LagProblem(stored, changes)) is { } problem)
            {
                return ApiError.InvalidArgument($"Topic '{Names.Shown(name)}': {problem}");
            }

            configs[name] = After(stored, changes);
        }

        return null;
    }

    /// <summary>The configs of a topic after these changes.</summary>
    public static IReadOnlyDictionary<string, string> After(
        IReadOnlyDictionary<string, string> stored, IReadOnlyDictionary<string, string?> changes)
    {
        var written = DefaultConfigs.ForChange(stored, changes);
        return stored.Where(c => !written.ContainsKey(c.Key))
            .Concat(written.Where(c => c.Value is not null).Select(c => KeyValuePair.Create(c.Key, c.Value!)))
            .ToDictionary(StringComparer.Ordinal);
    }

    /// <summary>The stored values that are invalid, and so not in force.</summary>
    public static IEnumerable<KeyValuePair<string, string>> Invalid(IReadOnlyDictionary<string, string> stored) =>
        stored.Where(c => TopicConfigTable.Find(c.Key)?.Accepts(c.Value) == false);

    private static string? Problem(IReadOnlyDictionary<string, string> stored, string key, string? value)
    {
        if (TopicCodec.IsGuarded(key))
        {
            return TopicCodec.CheckChange(key, stored.GetValueOrDefault(key), value);
        }

        if (value is null)
        {
            return null;
        }

        if (value.Length > MetadataLimits.MaxConfigValueLength)
        {
            return $"The value of {Names.Shown(key)} has {value.Length} characters: give at most {MetadataLimits.MaxConfigValueLength}.";
        }

        if (TopicConfigTable.Find(key) is { } config)
        {
            return config.Problem(value);
        }

        return stored.GetValueOrDefault(key) == value
            ? null
            : $"Unknown topic config '{Names.Shown(key)}': give one of Kafka's, as listed in docs/reference/topics.md.";
    }

    // HTTP clients may give any size of a segment.
    private static string? AppliedProblem(IReadOnlyDictionary<string, string> stored, IReadOnlyDictionary<string, string?> changes)
    {
        var set = After(None, changes);
        return set.Where(c => c.Value != stored.GetValueOrDefault(c.Key) && c.Key is not ("segment.bytes" or "internal.segment.bytes"))
            .Select(c => TopicConfigTable.Find(c.Key) is { Effect: not null } row && row.Own(set) is null ? row.Problem(c.Value) : null)
            .FirstOrDefault(p => p is not null);
    }

    private static string? LagProblem(IReadOnlyDictionary<string, string> stored, IReadOnlyDictionary<string, string?> changes)
    {
        if (!changes.ContainsKey(MinLag) && !changes.ContainsKey(MaxLag))
        {
            return null;
        }

        var (min, max) = Lags(After(stored, changes));
        return min > max && (min, max) != Lags(stored)
            ? FormattableString.Invariant($"{MinLag} ({min}) is above {MaxLag} ({max}): lower the first or raise the second.")
            : null;
    }

    private static (long Min, long Max) Lags(IReadOnlyDictionary<string, string> config)
    {
        var policy = TopicPolicy.Of(config, TopicDefaults.Standard);
        return (policy.MinCompactionLagMs, policy.MaxCompactionLagMs);
    }
}
