using System.Collections.Immutable;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Metadata;

/// <summary>
/// A topic is importing or restoring from its creation until the cutover. It never is again, so stale metadata errs in one direction only.
/// The state is stored among the configs, so it is mirrored and restored with its topic.
/// </summary>
public static class TopicImport
{
    /// <summary>The configs that a secondary gets.</summary>
    public static ImmutableSortedDictionary<string, string> MirroredConfig(TopicState topic) =>
        topic.Lifecycle.HasBegunToEnd ? TopicCodec.Opened(topic.Config) : topic.Config;

    /// <summary>The importing topics, including the copies of restores.</summary>
    public static IEnumerable<TopicState> Importing(this MetadataState state) =>
        state.Topics.Values.Where(topic => topic.Lifecycle.IsFilling);

    /// <summary>The topics that <c>baton import</c> is filling.</summary>
    public static IEnumerable<TopicState> Imports(this MetadataState state) =>
        state.Topics.Values.Where(topic => topic.Lifecycle is TopicLifecycle.Importing);

    /// <summary>The importing topic that <paramref name="command"/> would make writable; null if there is none.</summary>
    public static TopicState? FindFinishedBy(this MetadataState state, MetadataCommand command) =>
        command is UpdateTopicConfig { Name: { } name, Config: { } changes, ImportId: { } id }
        && TopicCodec.Opens(changes)
        && state.Topics.GetValueOrDefault(name) is { } topic && topic.TopicId == id && topic.Lifecycle.IsFilling
            ? topic
            : null;

    /// <summary>What a cutover has to get to the secondaries, besides records. Each part stays equal until it is written again.</summary>
    public static IEnumerable<object> MetadataOf(MetadataState state, TopicState topic) =>
    [
        topic.TopicId,
        topic.PartitionCount,
        topic.Config,
        .. (state.GroupsOfTopic.GetValueOrDefault(topic.Name) ?? [with(StringComparer.Ordinal)])
            .Select(group => state.Groups[group].Offsets[topic.Name]),
    ];

    /// <summary>The topic of <paramref name="channel"/>, if that is importing.</summary>
    public static TopicState? FindImporting(this MetadataState state, string channel) =>
        state.FindPartition(channel) is var (topic, _) && topic.Lifecycle.IsFilling ? topic : null;

    /// <summary>The command after which an importing topic <see cref="TopicLifecycle.HasBegunToEnd"/>.</summary>
    public static UpdateTopicConfig BeginEnding(TopicState topic) =>
        new(topic.Name, TopicCodec.ToBeginEnding(topic.Config)) { ImportId = topic.TopicId };

    /// <summary>The command that records the <see cref="CutoverResult"/>.</summary>
    public static UpdateTopicConfig RecordCutover(string name, long topicId, bool isClean) =>
        new(name, TopicCodec.ToRecord(isClean ? CutoverResult.Clean : CutoverResult.Unclean)) { ImportId = topicId };

    /// <summary>The cutover, which makes the topic writable. A repeat succeeds.</summary>
    public static UpdateTopicConfig Finish(string name, long topicId) => new(name, TopicCodec.ToOpen()) { ImportId = topicId };

    /// <summary>The error for anybody else who would change the topic's partitions. A replaced topic's producers must retry.</summary>
    public static ApiError ReadOnly(TopicState topic) => topic.Lifecycle.LastRun is { } run
        ? new(run.IsStaged() ? ApiErrorCode.Unavailable : ApiErrorCode.Conflict, $"topic {run.Target} is being restored: retry after that")
        : ApiError.Conflict($"topic {topic.KafkaName} is being imported, and is read-only until `baton import cutover`");

    /// <summary>Whether every cutover was clean or is accepted; null if no topic was cut over.</summary>
    internal static bool? AreAllCutoversClean(MetadataState state)
    {
        var results = state.Topics.Values.Where(topic => !topic.Lifecycle.IsFilling)
            .Select(topic => topic.Properties.Cutover).OfType<CutoverResult>().ToList();
        return results.Count == 0 ? null : !results.Contains(CutoverResult.Unclean);
    }

    /// <summary>Why a command that fits <paramref name="state"/> is rejected for the sake of an import; null if it is not.</summary>
    internal static ApiError? Check(MetadataState state, MetadataCommand command) => command switch
    {
        CreateTopic create when TopicCodec.HasEmptySource(create.Config) => ApiError.InvalidArgument(TopicCodec.ImportHasNoSource),
        GrowTopic { ImportId: { } id } grow => CheckId(state.Topics[grow.Name], id),
        GrowTopic grow when state.Topics[grow.Name].Lifecycle.IsFilling => ReadOnly(state.Topics[grow.Name]),
        UpdateTopicConfig update => CheckUpdate(state.Topics[update.Name], update),
        _ => null,
    };

    private static ApiError? CheckUpdate(TopicState topic, UpdateTopicConfig update)
    {
        var isStepOfCutover = update.ImportId is not null && TopicCodec.IsStepOfCutover(topic.Config, update.Config);
        if (TopicCodec.ChangesImport(topic.Config, update.Config) && !isStepOfCutover)
        {
            return ApiError.InvalidArgument(TopicCodec.ImportIsReadOnly);
        }

        return update.ImportId is { } id ? CheckId(topic, id) : null;
    }

    private static ApiError? CheckId(TopicState topic, long id) => id == topic.TopicId
        ? null
        : ApiError.Conflict($"Topic '{topic.Name}' has id {topic.TopicId} now, not {id}: it was deleted and created again.");
}
