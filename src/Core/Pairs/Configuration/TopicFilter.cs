using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Pairs.Configuration;

/// <summary>
/// Topics by their Kafka names. In a pattern, <c>*</c> matches any characters and <c>?</c> matches one. In JSON it is <c>"all"</c>, or an
/// object with the two lists.
/// </summary>
/// <param name="Include">A topic must match one of these.</param>
/// <param name="Exclude">It must match none of these.</param>
/// <schema>
/// oneOf: [{const: all}, {type: object, additionalProperties: false, properties: {include: {type: array, items: {type: string}, default:
/// ['*']}, exclude: {type: array, items: {type: string}}}}]
/// </schema>
[JsonConverter(typeof(TopicFilterJson))]
public sealed record TopicFilter(IReadOnlyList<string> Include, IReadOnlyList<string> Exclude)
{
    /// <summary>Patterns of both lists together. The filter is part of a table column that nodes read with every heartbeat.</summary>
    public const int MaxPatterns = 64;

    /// <summary>Every topic.</summary>
    public static TopicFilter All { get; } = new(["*"], []);

    /// <summary>Whether the topic that Kafka clients call <paramref name="name"/> is mirrored.</summary>
    /// <remarks>The temporary copy of a restore is mirrored exactly if its target is, so that the swap has nothing left to copy.</remarks>
    public bool Matches(string name)
    {
        var target = IsCopy(name) ? name[RestoreRun.StagingPrefix.Length..] : name;
        return MatchesAny(Include, target) && !MatchesAny(Exclude, target);
    }

    /// <summary>Whether <paramref name="name"/> matches one of the patterns.</summary>
    public static bool MatchesAny(IReadOnlyList<string> patterns, string name) => patterns.Any(p => Matches(p, name));

    /// <summary>Whether <paramref name="topic"/> is mirrored.</summary>
    public bool Matches(TopicState topic)
    {
        ArgumentNullException.ThrowIfNull(topic);

        // The copy of a very long name has only a hash of it.
        return Matches(IsCopy(topic.KafkaName) && topic.Lifecycle.LastRun is { } run ? run.Target : topic.KafkaName);
    }

    /// <summary>Null where the filter may be configured.</summary>
    public ApiError? Check()
    {
        if (Include.Count == 0 || Include.Count + Exclude.Count > MaxPatterns)
        {
            return ApiError.InvalidArgument($"topics: give at least one pattern to include, and at most {MaxPatterns} patterns in all");
        }

        return Include.Concat(Exclude).Where(p => !KafkaNames.IsValid(p?.Replace('*', 'x').Replace('?', 'x'))).ToList() is [var wrong, ..]
            ? ApiError.InvalidArgument(
                $"topics: '{Names.Shown(wrong)}' is not a valid pattern. "
                + "Use letters, digits, '.', '_' and '-', with * for any characters and ? for one")
            : null;
    }

    /// <summary>Whether both have the same patterns in the same order.</summary>
    public bool Equals(TopicFilter? other) => other is not null
        && Include.SequenceEqual(other.Include, StringComparer.Ordinal) && Exclude.SequenceEqual(other.Exclude, StringComparer.Ordinal);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Include.Count, Exclude.Count);

    /// <summary>For people.</summary>
    public override string ToString() =>
        (Include is ["*"] ? "all" : string.Join(", ", Include)) + (Exclude.Count == 0 ? "" : $" except {string.Join(", ", Exclude)}");

    private static bool IsCopy(string name) => name.StartsWith(RestoreRun.StagingPrefix, StringComparison.Ordinal);

    private static bool Matches(string pattern, string name) =>
        System.IO.Enumeration.FileSystemName.MatchesSimpleExpression(pattern, name, ignoreCase: false);
}

/// <summary>The two JSON forms of a <see cref="TopicFilter"/>.</summary>
public sealed class TopicFilterJson : JsonConverter<TopicFilter>
{
    private const string All = "all";

    /// <inheritdoc/>
    public override TopicFilter Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        if (reader.TokenType == JsonTokenType.String && reader.ValueTextEquals(All))
        {
            return TopicFilter.All;
        }

        var lists = reader.TokenType == JsonTokenType.StartObject
            ? JsonSerializer.Deserialize<Lists>(ref reader, options)!
            : throw new JsonException("topics must be \"all\", or an object with the lists include and exclude");
        return new TopicFilter(lists.Include ?? TopicFilter.All.Include, lists.Exclude ?? []);
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, TopicFilter value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(value);
        if (value == TopicFilter.All)
        {
            writer.WriteStringValue(All);
        }
        else
        {
            JsonSerializer.Serialize(writer, new Lists(value.Include, value.Exclude), options);
        }
    }

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
    private sealed record Lists(IReadOnlyList<string>? Include = null, IReadOnlyList<string>? Exclude = null);
}
