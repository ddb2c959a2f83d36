using System.Collections.Immutable;
using Baton.Core.Api;

namespace Baton.Core.Metadata;

/// <summary>
/// A topic is importing from its creation with the config <see cref="Setting"/> until the cutover removes that. It never becomes importing
/// again, so stale metadata errs in one direction only. Being a config, the state is mirrored and restored with its topic.
/// </summary>
public static class TopicImport
{
    /// <summary>The config. Its value identifies the source, and means something only to the importer.</summary>
    public const string Setting = "baton.import";

    /// <summary>Why a client cannot set or remove the config.</summary>
    public const string Reserved = $"{Setting} marks a topic that is being restored, or filled by `baton import`. It is read-only.";

    /// <summary>Follows the source in the config's value while the topic <see cref="IsEnding"/>.</summary>
    private const string Ending = " (ending)";

    /// <summary>The source of a topic with these configs; null unless it is importing.</summary>
    public static string? SourceOf(IReadOnlyDictionary<string, string>? config) =>
        config?.GetValueOrDefault(Setting) is var value && IsEndingValue(value) ? value![..^Ending.Length] : value;

    /// <summary>
    /// Whether the cutover has begun: the secondaries are told that the import is over, while the topic is still importing here.
    /// </summary>
    public static bool IsEnding(TopicState topic) => IsEndingValue(topic.Config.GetValueOrDefault(Setting));

    /// <summary>The configs that a secondary gets.</summary>
    public static ImmutableSortedDictionary<string, string> MirroredConfig(TopicState topic) =>
        IsEnding(topic) ? topic.Config.Remove(Setting) : topic.Config;

    /// <summary>Whether <c>baton import</c> is filling a topic with these configs, and not a <see cref="RestoreRun"/>.</summary>
    public static bool IsImport(IReadOnlyDictionary<string, string>? config) =>
        SourceOf(config) is not null && RestoreRun.Of(config) is null;

    /// <summary>The importing topics, including the copies of restores.</summary>
    public static IEnumerable<TopicState> Importing(this MetadataState state) =>
        state.Topics.Values.Where(topic => topic.Config.ContainsKey(Setting));

    /// <summary>The topics that <c>baton import</c> is filling.</summary>
    public static IEnumerable<TopicState> Imports(this MetadataState state) => state.Topics.Values.Where(topic => IsImport(topic.Config));

    /// <summary>The importing topic that <paramref name="command"/> would make writable; null if there is none.</summary>
    public static TopicState? FindFinishedBy(this MetadataState state, MetadataCommand command) =>
        command is UpdateTopicConfig { Name: { } name, Config: { } changes, ImportId: { } id }
        && changes.TryGetValue(Setting, out var value) && value is null
        && state.Topics.GetValueOrDefault(name) is { } topic && topic.TopicId == id && topic.Config.ContainsKey(Setting)
            ? topic
            : null;

    /// <summary>What a cutover has to get to the secondaries, besides records. Each part stays equal until it is written again.</summary>
    public static IEnumerable<object> MetadataOf(MetadataState state, TopicState topic) =>
    [
        topic.TopicId,
        topic.PartitionCount,
        topic.Config,
        .. (state.GroupsOfTopic.GetValueOrDefault(topic.Name) ?? []).Select(group => state.Groups[group].Offsets[topic.Name]),
    ];

    /// <summary>The topic of <paramref name="channel"/>, if that is importing.</summary>
    public static TopicState? FindImporting(this MetadataState state, string channel) =>
        state.FindPartition(channel) is var (topic, _) && topic.Config.ContainsKey(Setting) ? topic : null;

    /// <summary>The command after which an importing topic <see cref="IsEnding"/>.</summary>
    public static UpdateTopicConfig BeginEnding(TopicState topic) =>
        new(topic.Name, new Dictionary<string, string?>(StringComparer.Ordinal) { [Setting] = SourceOf(topic.Config) + Ending })
        {
            ImportId = topic.TopicId,
        };

    /// <summary>The cutover, which makes the topic writable. A repeat succeeds.</summary>
    public static UpdateTopicConfig Finish(string name, long topicId) =>
        new(name, new Dictionary<string, string?>(StringComparer.Ordinal) { [Setting] = null }) { ImportId = topicId };

    /// <summary>The error for anybody else who would change the topic's partitions. A replaced topic's producers must retry.</summary>
    public static ApiError ReadOnly(TopicState topic) => RestoreRun.Of(topic.Config) is { } run
        ? new(run.IsStaged() ? ApiErrorCode.Unavailable : ApiErrorCode.Conflict, $"topic {run.Target} is being restored: retry after that")
        : ApiError.Conflict(
            $"topic {KafkaNames.Of(topic.Name, topic.Config)} is being imported, and is read-only until `baton import cutover`");

    /// <summary>Why a command that fits <paramref name="state"/> is rejected for the sake of an import; null if it is not.</summary>
    internal static ApiError? Check(MetadataState state, MetadataCommand command) => command switch
    {
        CreateTopic create when SourceOf(create.Config) is "" => ApiError.InvalidArgument($"{Setting} is empty: it must name the source."),
        GrowTopic { ImportId: { } id } grow => CheckId(state.Topics[grow.Name], id),
        GrowTopic grow when state.Topics[grow.Name].Config.ContainsKey(Setting) => ReadOnly(state.Topics[grow.Name]),
        UpdateTopicConfig update => CheckUpdate(state.Topics[update.Name], update),
        _ => null,
    };

    private static bool IsEndingValue(string? value) => value?.EndsWith(Ending, StringComparison.Ordinal) == true;

    private static ApiError? CheckUpdate(TopicState topic, UpdateTopicConfig update)
    {
        var changes = update.Config.TryGetValue(Setting, out var value) && value != topic.Config.GetValueOrDefault(Setting);
        var isStepOfCutover = value is null || (SourceOf(topic.Config) is { } source && value == source + Ending);
        if (changes && (!isStepOfCutover || update.ImportId is null))
        {
            return ApiError.InvalidArgument(Reserved);
        }

        return update.ImportId is { } id ? CheckId(topic, id) : null;
    }

    private static ApiError? CheckId(TopicState topic, long id) => id == topic.TopicId
        ? null
        : ApiError.Conflict($"Topic '{topic.Name}' has id {topic.TopicId} now, not {id}: it was deleted and created again.");
}
