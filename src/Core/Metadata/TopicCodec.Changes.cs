using System.Collections.Immutable;
using Baton.Core.Restore;

namespace Baton.Core.Metadata;

// The hidden configs in commands: what Baton writes, and what a client may not. In a change, null removes a key.
public static partial class TopicCodec
{
    /// <summary>Why a client cannot start or end an import or a restore by changing a config.</summary>
    public const string ImportIsReadOnly =
        $"{ImportKey} marks a topic that is being restored, or filled by `baton import`. It is read-only.";

    /// <summary>The config with which an operator turns an unclean cutover into <see cref="CutoverResult.Accepted"/>.</summary>
    public const string AcceptCutover = $"{CutoverKey}={Accepted}";

    internal const string ImportHasNoSource = $"{ImportKey} is empty: it must name the source.";
    internal const string NoRoomForAlias = $"The topic has no room for the config {AliasKey}: choose a short name in lower case.";
    internal const string ChangeOfAlias = $"change {AliasKey}, by which ACLs find the topic";

    /// <summary>So many of the longest entries fit a config's value.</summary>
    private const int MaxContinued = 32;

    /// <summary>What a new topic with these configs stores when Kafka clients call it <paramref name="name"/>.</summary>
    public static IReadOnlyDictionary<string, string> ForName(IReadOnlyDictionary<string, string>? configs, string name)
    {
        var stored = configs?.ToDictionary(StringComparer.Ordinal) ?? new(StringComparer.Ordinal);
        if (AliasFor(name) is { } alias)
        {
            stored[AliasKey] = alias;
        }

        return stored;
    }

    /// <summary>What a topic stores when <c>baton import</c> creates it. It is <see cref="TopicLifecycle.Importing"/> then.</summary>
    public static IReadOnlyDictionary<string, string> ForImport(IReadOnlyDictionary<string, string> settings, string source, string name) =>
        ForName(new Dictionary<string, string>(settings, StringComparer.Ordinal) { [ImportKey] = source }, name);

    /// <summary>What the copy of <paramref name="source"/> stores when it is created with Kafka name <paramref name="name"/>.</summary>
    public static IReadOnlyDictionary<string, string> ForCopy(TopicState source, RestoreRun run, string name) => Encode(
        source.Properties with
        {
            Lifecycle = new TopicLifecycle.Restoring(run, new RestoreSource(source.Logs, run.At), IsEnding: false),
            Cutover = null,
            Alias = AliasFor(name),
            Continues = [.. source.Properties.Continues.Append(source.Logs).TakeLast(MaxContinued)],
        });

    /// <summary>What a deleted topic stores when an undo brings it back. It is <see cref="TopicLifecycle.Restoring"/> then.</summary>
    public static IReadOnlyDictionary<string, string> ForReturn(IReadOnlyDictionary<string, string> stored, RestoreRun run) =>
        Encode(Decode(stored) with { Lifecycle = new TopicLifecycle.Restoring(run, Source: null, IsEnding: false) });

    /// <summary>The stored configs with another <see cref="TopicProperties.Alias"/>.</summary>
    internal static ImmutableSortedDictionary<string, string> WithAlias(ImmutableSortedDictionary<string, string> stored, string? alias) =>
        alias is null ? stored.Remove(AliasKey) : stored.SetItem(AliasKey, alias);

    /// <summary>The stored configs after <see cref="ToOpen"/>.</summary>
    internal static ImmutableSortedDictionary<string, string> Opened(ImmutableSortedDictionary<string, string> stored) =>
        stored.Remove(ImportKey);

    /// <summary>The change that begins the cutover of an import or a restore.</summary>
    internal static Dictionary<string, string?> ToBeginEnding(IReadOnlyDictionary<string, string> stored) =>
        Change(ImportKey, WithoutEnding(stored.GetValueOrDefault(ImportKey, "")) + Ending);

    /// <summary>The change that completes it.</summary>
    internal static Dictionary<string, string?> ToOpen() => Change(ImportKey, null);

    internal static Dictionary<string, string?> ToRecord(CutoverResult result) => Change(CutoverKey, TextOf(result));

    internal static Dictionary<string, string?> ToRecord(DeletedSource source) => Change(RestoredByKey, TextOf(source));

    /// <summary>Whether a new topic would be filled from a source without a name.</summary>
    internal static bool HasEmptySource(IReadOnlyDictionary<string, string>? stored) =>
        stored?.GetValueOrDefault(ImportKey) is "" or Ending;

    /// <summary>Whether <paramref name="changes"/> include <see cref="ToOpen"/>.</summary>
    internal static bool Opens(IReadOnlyDictionary<string, string?> changes) =>
        changes.TryGetValue(ImportKey, out var value) && value is null;

    /// <summary>Whether <paramref name="changes"/> start, alter or end an import or a restore.</summary>
    internal static bool ChangesImport(IReadOnlyDictionary<string, string> stored, IReadOnlyDictionary<string, string?> changes) =>
        changes.TryGetValue(ImportKey, out var value) && value != stored.GetValueOrDefault(ImportKey);

    /// <summary>Whether <paramref name="changes"/> include <see cref="ToBeginEnding"/> or <see cref="ToOpen"/>.</summary>
    internal static bool IsStepOfCutover(IReadOnlyDictionary<string, string> stored, IReadOnlyDictionary<string, string?> changes) =>
        Opens(changes)
        || (stored.TryGetValue(ImportKey, out var import) && changes.GetValueOrDefault(ImportKey) == WithoutEnding(import) + Ending);

    /// <summary>Whether <paramref name="changes"/> remove the alias, or set it to anything but <paramref name="name"/>.</summary>
    internal static bool Renames(IReadOnlyDictionary<string, string?> changes, string name) =>
        changes.TryGetValue(AliasKey, out var alias) && alias != name;

    /// <summary>Whether <see cref="CheckChange"/> decides on a key. To a client, a remembered default is a free-form key.</summary>
    internal static bool IsGuarded(string key) =>
        key is ImportKey or RestoredByKey or ContinuesKey or CutoverKey or AliasKey or CleanupHold.Key;

    /// <summary>Why a Kafka client or <c>baton topics</c> may not change a key that <see cref="IsGuarded"/>; null if it may.</summary>
    internal static string? CheckChange(string key, string? stored, string? value) => key switch
    {
        AliasKey => $"{key} is the topic's name, which does not change.",
        _ when value == stored => null,
        ImportKey => ImportIsReadOnly,
        CutoverKey when stored is not null && value == Accepted => null,
        CutoverKey => $"{key} records how an import ended: only an imported topic has it, and it can only be set to {Accepted}.",
        CleanupHold.Key when value == CleanupHold.Enabled => null,
        CleanupHold.Key => $"{key} is set by an upgrade or a repair, and can only be set to {CleanupHold.Enabled}.",
        _ => $"{key} is set by a restore, and does not change.",
    };

    private static string? AliasFor(string name) => KafkaNames.TopicOf(name) == name ? null : name;

    private static Dictionary<string, string?> Change(string key, string? value) => new(StringComparer.Ordinal) { [key] = value };
}
