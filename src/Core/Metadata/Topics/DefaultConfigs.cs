using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata.Topics;

/// <summary>
/// <c>Metadata:DefaultTopicConfigs</c>. A new topic stores the values as ordinary configs, so every version and every secondary applies
/// them, and a later change of the setting deletes nothing. It also keeps each as an <see cref="InheritedDefault"/>.
/// As in Kafka, DescribeConfigs shows these as the broker's static configs.
/// </summary>
public static class DefaultConfigs
{
    /// <summary>Each takes two of a topic's <see cref="MetadataLimits.MaxConfigEntries"/>.</summary>
    private const int MaxCount = 16;
    private const int MaxLength = 2_048;

    /// <summary>What is wrong with the setting; null if nothing is.</summary>
    public static string? Problem(string? setting)
    {
        var pairs = Pairs(setting).ToList();
        if (pairs.Count > MaxCount || setting?.Length > MaxLength)
        {
            return $"give at most {MaxCount} configs in {MaxLength} characters.";
        }

        if (pairs.Exists(pair => pair.Length != 2))
        {
            return "give name=value pairs with semicolons between them, such as max.message.bytes=5000000;cleanup.policy=compact,delete.";
        }

        foreach (var (name, count) in pairs.CountBy(pair => pair[0], StringComparer.Ordinal))
        {
            if (TopicConfigTable.Find(name) is null)
            {
                return TopicConfigTable.All.FirstOrDefault(c => c.BrokerName == name) is { } config
                    ? $"{name} is a broker's config: write {config.Name}."
                    : $"'{Names.Shown(name)}' is not a topic config: give one of those in docs/reference/topics.md.";
            }

            if (count > 1)
            {
                return $"give {name} once.";
            }
        }

        return TopicConfigRules.Check(TopicConfigRules.None, Parse(setting)!);
    }

    /// <summary>The configs of a valid setting.</summary>
    public static IReadOnlyDictionary<string, string> Parse(string? setting) =>
        Pairs(setting).ToDictionary(pair => pair[0], pair => pair[1], StringComparer.Ordinal);

    /// <summary>What a topic that is created with the configs <paramref name="own"/> stores.</summary>
    public static IReadOnlyDictionary<string, string> ForNewTopic(IReadOnlyDictionary<string, string>? own, string? setting)
    {
        var config = new Dictionary<string, string>(own ?? TopicConfigRules.None, StringComparer.Ordinal);
        foreach (var (name, value) in Parse(setting))
        {
            var isOverridden = !config.TryAdd(name, value);
            var entry = TopicCodec.EntryOf(name, new InheritedDefault(value, isOverridden));
            config[entry.Key] = entry.Value;
        }

        return config;
    }

    /// <summary>The changes as they are written. A config that is deleted returns to the topic's default.</summary>
    public static IReadOnlyDictionary<string, string?> ForChange(
        IReadOnlyDictionary<string, string> stored, IReadOnlyDictionary<string, string?> changes)
    {
        var written = new Dictionary<string, string?>(changes, StringComparer.Ordinal);
        var defaults = TopicCodec.Decode(stored).Defaults;
        foreach (var (name, value) in changes)
        {
            if (defaults.GetValueOrDefault(name) is { } inherited)
            {
                var entry = TopicCodec.EntryOf(name, inherited with { IsOverridden = value is not null });
                written[name] = value ?? inherited.Value;
                written[entry.Key] = entry.Value;
            }
        }

        return written;
    }

    /// <summary>A client's command as it is written. An imported topic behaves as at its source, so it gets no defaults.</summary>
    public static MetadataCommand Apply(MetadataCommand command, MetadataState state, string? setting) => command switch
    {
        CreateTopic c when !string.IsNullOrEmpty(setting) && !TopicCodec.LifecycleOf(c.Config).IsFilling =>
            c with { Config = ForNewTopic(c.Config, setting) },
        UpdateTopicConfig { Name: not null, Config: not null } c when state.Topics.TryGetValue(c.Name, out var topic) =>
            c with { Config = ForChange(topic.Config, c.Config) },
        _ => command,
    };

    private static IEnumerable<string[]> Pairs(string? setting) => (setting ?? "")
        .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Split('=', StringSplitOptions.TrimEntries));
}
