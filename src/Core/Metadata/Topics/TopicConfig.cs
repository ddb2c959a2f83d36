using System.Globalization;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata.Topics;

/// <summary>The type of a config, with Kafka's numbers.</summary>
public enum TopicConfigType
{
    /// <summary>true or false.</summary>
    Flag = 1,

    /// <summary>One word.</summary>
    Text = 2,

    /// <summary>A 32-bit integer.</summary>
    Integer32 = 3,

    /// <summary>A 64-bit integer.</summary>
    Integer64 = 5,

    /// <summary>A decimal number.</summary>
    Ratio = 6,

    /// <summary>Words separated by commas.</summary>
    List = 7,
}

/// <summary>One row of <see cref="TopicConfigTable"/>.</summary>
/// <param name="Name">Kafka's name.</param>
/// <param name="Type">Its type.</param>
/// <param name="Default">Its value in a topic that has none.</param>
/// <param name="Effect">What Baton does by it; null where it is accepted and has no effect.</param>
public sealed record TopicConfig(string Name, TopicConfigType Type, Func<TopicDefaults, string> Default, string? Effect = null)
{
    /// <summary>The lowest value of an integer.</summary>
    public long Min { get; init; }

    /// <summary>The highest value of an integer.</summary>
    public long Max { get; init; } = Type == TopicConfigType.Integer32 ? int.MaxValue : long.MaxValue;

    /// <summary>The words that a text or a list may have; null for any.</summary>
    public IReadOnlyList<string>? Words { get; init; }

    /// <summary>A further rule for values, and what it allows in words.</summary>
    public (Func<string, bool> Allows, string InWords)? Rule { get; init; }

    /// <summary>The broker config that Kafka takes its default from; null where there is none.</summary>
    public string? BrokerName { get; init; }

    /// <summary>The value that a topic's other configs imply where it has none under this name; null where they imply none.</summary>
    public Func<IReadOnlyDictionary<string, string>, string?>? Implied { get; init; }

    /// <summary>Puts its value in force into a policy; null where only another config implies it, or it has no effect.</summary>
    public Func<TopicPolicy, string, TopicPolicy>? Apply { get; init; }

    /// <summary>Whether it has its effect under a topic's <c>cleanup.policy</c>; null if that does not matter.</summary>
    public Func<TopicPolicy, bool>? AppliesIf { get; init; }

    /// <summary>The setting that gives its default, for the docs; null where the default is fixed.</summary>
    public string? DefaultSetting { get; init; }

    /// <summary>Kafka describes it only for a topic that has it.</summary>
    public bool IsInternal { get; init; }

    /// <summary>The valid values, for error messages and the docs.</summary>
    public string Valid => Rule?.InWords ?? Type switch
    {
        TopicConfigType.Flag => "true or false",
        TopicConfigType.Ratio => "a number from 0 to 1",
        TopicConfigType.Text => Words is null ? "any text" : $"one of {string.Join(", ", Words)}",
        TopicConfigType.List => Words is null ? "any list" : $"a list of {string.Join(", ", Words)}",
        _ when Min is int.MinValue or long.MinValue => "an integer",
        _ when Max is int.MaxValue or long.MaxValue => FormattableString.Invariant($"an integer, {Min} or more"),
        _ => FormattableString.Invariant($"an integer from {Min} to {Max}"),
    };

    /// <summary>The items of a list.</summary>
    public static string[] Items(string? list) =>
        (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Whether <paramref name="value"/> is valid. White space around it is ignored, as in Kafka.</summary>
    public bool Accepts(string value) => Rule?.Allows(value) != false && Type switch
    {
        TopicConfigType.Flag => bool.TryParse(value, out _),
        TopicConfigType.Ratio => double.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out var r) && r is >= 0 and <= 1,
        TopicConfigType.Text => Words?.Contains(value.Trim(), StringComparer.Ordinal) != false,
        TopicConfigType.List => Words is null || Items(value).All(Words.Contains),
        _ => long.TryParse(value, NumberStyles.Integer, CultureInfo.InvariantCulture, out var n) && n >= Min && n <= Max,
    };

    /// <summary>Why <paramref name="value"/> may not be set; null where it may.</summary>
    public string? Problem(string value) =>
        Accepts(value) && !HasEmptyWord(value) ? null : $"Invalid value '{Names.Shown(value)}' for {Name}: give {Valid}.";

    /// <summary>
    /// The topic's own value; null where it has none, or an invalid one, which earlier versions stored unchecked. An applied limit above
    /// <see cref="Max"/> counts as <see cref="Max"/>, which is nearer to what was asked for than the default.
    /// </summary>
    public string? Own(IReadOnlyDictionary<string, string> config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return !config.TryGetValue(Name, out var value) ? null
            : Accepts(value) ? Normalized(value)
            : Effect is not null && long.TryParse(value, NumberStyles.Integer, CultureInfo.InvariantCulture, out var n) && n > Max
                ? Max.ToString(CultureInfo.InvariantCulture)
                : null;
    }

    /// <summary>The value in force.</summary>
    public string InForce(IReadOnlyDictionary<string, string> config, TopicDefaults defaults) =>
        Own(config) ?? Implied?.Invoke(config) ?? Default(defaults);

    // Kafka rejects "compact,". Where that is stored it stays in force: the default policy would delete the topic's records.
    private bool HasEmptyWord(string value) =>
        Words is not null && !string.IsNullOrWhiteSpace(value) && value.Split(',').Any(string.IsNullOrWhiteSpace);

    private string Normalized(string value) => Type switch
    {
        TopicConfigType.List => string.Join(',', Items(value)),
        TopicConfigType.Flag => value.Trim().ToLowerInvariant(),
        _ => value.Trim(),
    };
}
