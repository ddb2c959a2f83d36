using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Metadata;

/// <summary>
/// Kafka's names where Baton's rules do not take them: <c>MyTopic</c>, <c>_schemas</c>, 249 characters. Such a topic or group has a name
/// here that follows from Kafka's, so that everybody finds it without an index: <c>k.mytopic.</c> and a part of the name's hash. What it
/// is called by Kafka's clients is the topic's <see cref="TopicProperties.Alias"/>.
/// </summary>
public static class KafkaNames
{
    /// <summary>Characters of the longest name that Kafka takes.</summary>
    public const int MaxLength = 249;

    private const string Mark = "k.";
    private const int ShownLength = 20;
    private const int HashLength = 16;
    private const string Base32 = "abcdefghijklmnopqrstuvwxyz234567";
    private static readonly SearchValues<char> Allowed = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

    /// <summary>Whether Kafka takes a topic of this name.</summary>
    public static bool IsValid([NotNullWhen(true)] string? name) =>
        name is { Length: > 0 and <= MaxLength } and not ("." or "..") && !name.AsSpan().ContainsAnyExcept(Allowed);

    /// <summary>The error for a name that is not <see cref="IsValid"/>.</summary>
    public static string InvalidTopic(string? name) =>
        $"'{Names.Shown(name)}' is not a valid topic name: give 1 to {MaxLength} ASCII letters, digits, '.', '_' and '-', "
        + "other than '.' and '..'.";

    /// <summary>The topic that Kafka's clients call <paramref name="name"/>, which is valid.</summary>
    public static string TopicOf(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return TopicNames.IsValid(name) && !name.StartsWith(Mark, StringComparison.Ordinal) ? name : Hidden(name);
    }

    /// <summary>The group that Kafka's clients call <paramref name="id"/>, which may be any text.</summary>
    public static string GroupOf(string id)
    {
        ArgumentNullException.ThrowIfNull(id);
        return Names.IsValidId(id) && !id.StartsWith(Mark, StringComparison.Ordinal) ? id : Hidden(id);
    }

    /// <summary>Whether the name of a topic or group has the form of those that stand for a Kafka name.</summary>
    public static bool IsHidden(string name) => name?.StartsWith(Mark, StringComparison.Ordinal) == true;

    /// <summary>What Kafka's clients call <paramref name="topic"/>.</summary>
    public static string Of(TopicView topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return Of(topic.Name, topic.Config);
    }

    /// <summary>What they call the topic of this name with these settings.</summary>
    public static string Of(string topic, IReadOnlyDictionary<string, string> config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return OfAlias(topic, TopicCodec.AliasOf(config));
    }

    /// <summary>What they call the topic of this name and alias. An alias that does not lead to the topic is ignored.</summary>
    internal static string OfAlias(string topic, string? alias) => IsValid(alias) && TopicOf(alias) == topic ? alias : topic;

    /// <summary>The command as it is written: with the topic's own name where it was given Kafka's.</summary>
    public static MetadataCommand Meant(MetadataCommand command) => command switch
    {
        CreateTopic c when IsForeign(c.Name) => c with
        {
            Name = TopicOf(c.Name),
            Config = TopicCodec.ForName(c.Config, c.Name),
        },
        GrowTopic c => c with { Name = Meant(c.Name) },
        SetReplicationFactor c => c with { Name = Meant(c.Name) },
        DeleteTopic c => c with { Name = Meant(c.Name) },
        RestoreTopic c => c with { Name = Meant(c.Name) },
        UpdateTopicConfig c => c with { Name = Meant(c.Name) },
        CommitOffset c => c with { Topic = Meant(c.Topic) },
        _ => command,
    };

    /// <summary>The Kafka names that <see cref="Meant(MetadataCommand)"/> replaces in a command, or that it gives a topic.</summary>
    public static IEnumerable<string> GivenIn(MetadataCommand command)
    {
        string?[] names = command switch
        {
            CreateTopic c => [c.Name],
            GrowTopic c => [c.Name],
            SetReplicationFactor c => [c.Name],
            DeleteTopic c => [c.Name],
            RestoreTopic c => [c.Name, c.NewName],
            UpdateTopicConfig c => [c.Name],
            CommitOffset c => [c.Topic],
            _ => [],
        };
        return names.OfType<string>().Where(IsForeign);
    }

    /// <summary>The topic that a client means by <paramref name="name"/>: Kafka's name, where it can be none of Baton's.</summary>
    public static string Meant(string name) => IsForeign(name) ? TopicOf(name) : name;

    private static bool IsForeign(string? name) => !TopicNames.IsValid(name) && IsValid(name);

    private static string Hidden(string name)
    {
        var hidden = new StringBuilder(Mark, Mark.Length + ShownLength + 1 + HashLength);
        foreach (var c in name.AsSpan(0, Math.Min(name.Length, ShownLength)))
        {
            hidden.Append(char.IsAsciiLetterOrDigit(c) ? char.ToLowerInvariant(c) : '-');
        }

        hidden.Append('.');
        var bits = 0;
        var held = 0;
        foreach (var part in SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, HashLength * 5 / 8))
        {
            bits = (bits << 8) | part;
            for (held += 8; held >= 5; held -= 5)
            {
                hidden.Append(Base32[(bits >> (held - 5)) & 31]);
            }
        }

        return hidden.ToString();
    }
}
