using System.Collections.Immutable;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

/// <summary>What a topic's stored configs mean. <see cref="TopicCodec"/> converts between the two.</summary>
public sealed record TopicProperties
{
    /// <summary>Those of a topic without configs.</summary>
    public static TopicProperties None { get; } = new();

    /// <summary>The users' configs, including the values that come from <see cref="Defaults"/>.</summary>
    public ImmutableSortedDictionary<string, string> Settings { get; init; } =
        ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal);

    /// <summary>Where the topic is in its life. Never <see cref="TopicLifecycle.Deleted"/>, which no config stores.</summary>
    public TopicLifecycle Lifecycle { get; init; } = new TopicLifecycle.Open();

    /// <summary>How its import ended; null if it had none.</summary>
    public CutoverResult? Cutover { get; init; }

    /// <summary>The Kafka name that it stores; null if Kafka clients use its own name. See <see cref="KafkaNames"/>.</summary>
    public string? Alias { get; init; }

    /// <summary>The cluster's defaults at its creation, by config.</summary>
    public ImmutableDictionary<string, InheritedDefault> Defaults { get; init; } = ImmutableDictionary<string, InheritedDefault>.Empty;

    /// <summary>The logs whose offsets it continues because restores copied them, oldest first.</summary>
    public ImmutableArray<TopicLogs> Continues { get; init; } = [];

    /// <summary>The hidden configs that Baton would not spell that way. The HTTP API accepts any key and value.</summary>
    public ImmutableArray<IrregularConfig> Irregular { get; init; } = [];

    /// <summary>Whether the value of a setting is the default that the topic was created with, and no user's choice.</summary>
    public bool IsInherited(string name) =>
        Defaults.GetValueOrDefault(name) is { IsOverridden: false } inherited && Settings.GetValueOrDefault(name) == inherited.Value;
}

/// <summary>A default that a topic was created with. The setting returns to it when a user deletes the config.</summary>
public sealed record InheritedDefault(string Value, bool IsOverridden);

/// <summary>A hidden config that is written back as <paramref name="Stored"/> for as long as its meaning is unchanged.</summary>
/// <param name="Key">The config.</param>
/// <param name="Stored">Its value.</param>
/// <param name="Regular">How Baton spells what it means; null if it means nothing.</param>
public sealed record IrregularConfig(string Key, string Stored, string? Regular);
