namespace Baton.Core.Metadata;

/// <summary>
/// Whether the source's transactions had ended when a topic's import did. The importer writes this config before it ends the import, so a
/// secondary on which the topic is writable has it too.
/// </summary>
public static class CutoverResult
{
    /// <summary>The config. Kafka clients do not see it.</summary>
    public const string Setting = "baton.cutover";

    /// <summary>The cutover left no open transaction behind.</summary>
    public const string Clean = "clean";

    /// <summary>A transaction was open at the source, or the source was not checked.</summary>
    public const string Unclean = "unclean";

    /// <summary>An operator has accepted what an unclean cutover lost.</summary>
    public const string Accepted = "accepted";

    /// <summary>The command that records the result.</summary>
    public static UpdateTopicConfig Record(string name, long topicId, bool isClean) =>
        new(name, new Dictionary<string, string?>(StringComparer.Ordinal) { [Setting] = isClean ? Clean : Unclean }) { ImportId = topicId };

    /// <summary>Whether every cutover was clean or is accepted; null if no topic was cut over.</summary>
    internal static bool? AreAllClean(MetadataState state)
    {
        var results = state.Topics.Values.Where(topic => !topic.Config.ContainsKey(TopicImport.Setting))
            .Select(topic => topic.Config.GetValueOrDefault(Setting)).OfType<string>().ToList();
        return results.Count == 0 ? null : results.TrueForAll(result => result is Clean or Accepted);
    }

    /// <summary>Why a client may not change the config from <paramref name="stored"/> to <paramref name="value"/>, or null.</summary>
    internal static string? CheckChange(string? stored, string? value) => value == stored || (stored is not null && value == Accepted)
        ? null
        : $"{Setting} records how an import ended: only an imported topic has it, and it can only be set to {Accepted}.";
}
