using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Restore;

/// <summary>
/// The rules for the topic that a restore creates, and for the one that has its name.
/// <para>
/// With <c>--replace</c>, or under the source's own name, the copy is first called <c>__baton-restore.NAME</c>, which Kafka's topic list
/// and regex subscriptions omit. A pair mirrors it if it mirrors NAME.
/// </para>
/// </summary>
public static class RestoreTarget
{
    /// <summary>Each restore skips the offsets of those before it, so the latest few topics of a name cover the others.</summary>
    private const int MaxPredecessors = 4;

    /// <summary>The topic that has the result's name now.</summary>
    public static TopicState? FindPresent(MetadataState state, RestoreRun run) => Find(state, run.Target);

    /// <summary>The topic that this run has created or brought back, while it is not open.</summary>
    public static TopicState? FindCopy(MetadataState state, RestoreRun run) => new[] { CopyName(run), FormerCopyName(run), run.Target }
        .Select(name => Find(state, name))
        .FirstOrDefault(topic => topic?.Lifecycle is TopicLifecycle.Restoring restoring && restoring.Run == run);

    /// <summary>The Kafka name under which the copy is made.</summary>
    public static string CopyName(RestoreRun run) => run.IsStaged() ? RestoreRun.StagingPrefix + StemOf(run) : run.Target;

    /// <summary>Why the run cannot have its names; null if it can. No other restore of the topic is running.</summary>
    public static ApiError? CheckNames(MetadataState state, RestoreRun run)
    {
        string[] names = run.Replaces ? [CopyName(run)] : [CopyName(run), run.Target];
        var copy = FindCopy(state, run);
        if (names.Select(name => Find(state, name)).FirstOrDefault(t => t is not null && t.TopicId != copy?.TopicId) is not { } taken)
        {
            return null;
        }

        return ApiError.Conflict(
            $"Topic {KafkaNames.Of(taken.Name, taken.Config)} exists since {InWords.Time(taken.CreatedAt)}. "
            + "Give --as OTHER to keep both, or --replace to delete it.");
    }

    /// <summary>The logs whose offsets a swapped topic must not give out again.</summary>
    public static IReadOnlyList<RestoreLogs> Predecessors(MetadataState state, TopicState topic)
    {
        var earlier = state.Restorable.All.Where(deleted => deleted.Name == topic.Name).TakeLast(MaxPredecessors);
        var source = (topic.Lifecycle as TopicLifecycle.Restoring)?.Source?.Logs;
        var deletedSource = state.Restorable.All.Where(deleted => deleted.Logs == source);
        var liveSource = state.Topics.Values.Where(live => live.Logs == source && live.TopicId != topic.TopicId);
        return
        [
            .. earlier.Union(deletedSource).Select(deleted => new RestoreLogs(deleted.Logs, deleted.Partitions)),
            .. liveSource.Select(live => new RestoreLogs(live.Logs, live.PartitionCount)),
        ];
    }

    private static TopicState? Find(MetadataState state, string name) => state.Topics.GetValueOrDefault(KafkaNames.TopicOf(name));

    private static string FormerCopyName(RestoreRun run) => StemOf(run) + RestoreRun.FormerStagingSuffix;

    private static string StemOf(RestoreRun run) =>
        KafkaNames.IsValid(RestoreRun.StagingPrefix + run.Target) ? run.Target : KafkaNames.TopicOf(run.Target);
}
