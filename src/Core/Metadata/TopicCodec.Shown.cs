using System.Collections.Immutable;

namespace Baton.Core.Metadata;

// Released responses show some hidden configs beside the settings. A key that is not named here is shown to nobody.
public static partial class TopicCodec
{
    /// <summary>For DescribeConfigs and a topic's overview: the settings, and why the topic is read-only.</summary>
    public static ImmutableSortedDictionary<string, string> ShownToClients(TopicProperties topic) => SettingsAnd(topic, ImportKey);

    /// <summary>For <c>baton topics describe</c>: the settings, the source of an import, its cutover, and a hold of cleanup.</summary>
    public static ImmutableSortedDictionary<string, string> ShownToOperators(TopicProperties topic) =>
        topic.Lifecycle is TopicLifecycle.Importing
            ? SettingsAnd(topic, CutoverKey, ImportKey)
            : SettingsAnd(topic, CutoverKey, CleanupHold.Key);

    /// <summary>For the timeline: the settings, the steps of a cutover, a change of the name, and the end of a hold.</summary>
    internal static ImmutableSortedDictionary<string, string> ShownInTimeline(TopicProperties topic, bool isNew) =>
        isNew ? SettingsAnd(topic, CutoverKey, ImportKey) : SettingsAnd(topic, CutoverKey, ImportKey, AliasKey, CleanupHold.Key);

    private static ImmutableSortedDictionary<string, string> SettingsAnd(TopicProperties topic, params string[] keys) =>
        topic.Settings.SetItems(Encode(topic).Where(config => keys.Contains(config.Key, StringComparer.Ordinal)));
}
