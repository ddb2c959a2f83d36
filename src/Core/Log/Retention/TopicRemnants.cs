using Baton.Core.Metadata;
using Baton.Core.Restore;

namespace Baton.Core.Log.Retention;

/// <summary>
/// What holds a topic's records besides its own partitions: the deleted and replaced topics of its name, and the unfinished copies of its
/// restores. Nobody compacts them, so a deadline erases them whole.
/// <code>
/// a deleted topic that                          is erased max.compaction.lag.ms after
/// holds a replaced value                        the first replacement, by its own lag
/// has a successor, which may delete its keys    the successor got the name, by the successor's lag
/// is an unfinished copy                         the time that it was to restore, by its own lag
/// </code>
/// </summary>
public static class TopicRemnants
{
    /// <summary>The deleted topics that have records of the topic with this Kafka name.</summary>
    public static IEnumerable<RestorableTopic> Deleted(MetadataState state, string name) =>
        state.Restorable.All.Where(topic => topic.KafkaName() == name || topic.Lifecycle.Was.UnfinishedRun?.Topic == name);

    /// <summary>The unfinished copies that have replaced no topic yet, and their runs.</summary>
    public static IEnumerable<(TopicState Topic, RestoreRun Run)> Copies(MetadataState state) =>
        from topic in state.Importing()
        let run = topic.Lifecycle.UnfinishedRun
        where run?.HasSwapped(topic) == false
        select (topic, run);

    /// <summary>The names under which the logs of the topic with this Kafka name, and those of its staged copies, are created.</summary>
    public static IEnumerable<string> LogNames(string name) => new[] { name, KafkaNames.TopicOf(name) }
        .SelectMany(stem => new[] { stem, RestoreRun.StagingPrefix + stem, stem + RestoreRun.FormerStagingSuffix })
        .Where(KafkaNames.IsValid)
        .Select(KafkaNames.TopicOf);

    /// <summary>Those of <paramref name="channels"/> whose topic is gone, and cannot be restored.</summary>
    public static IEnumerable<string> Orphans(MetadataState state, IEnumerable<string> channels)
    {
        var restorable = state.Restorable.All.Select(topic => topic.Logs).ToHashSet();
        return channels.Where(channel => state.IsOfFormerTopic(channel) && state.FindRetired(channel) is null
            && PartitionChannels.OwnerOf(channel) is var (name, _, generation) && !restorable.Contains(new TopicLogs(name, generation)));
    }

    /// <summary>What a deleted topic's logs are still needed for; null if they may be erased.</summary>
    public static string? KeptFor(MetadataState state, RestorableTopic topic)
    {
        if (state.Retired.ContainsKey(topic.TopicId))
        {
            return "the messages that only this cluster may have: see `baton salvage`";
        }

        // Without the logs, the restore would not know which offsets to skip.
        return state.Topics.GetValueOrDefault(topic.Name)?.Lifecycle is TopicLifecycle.Restoring
            ? "a restore that has taken its name, until that has finished"
            : null;
    }

    /// <summary>When a deadline ends each deleted topic, by its id. Topics that none ends are left out.</summary>
    /// <param name="state">The metadata.</param>
    /// <param name="firstReplacement">When the first value that a topic with a deadline holds was replaced; null if none was.</param>
    public static IReadOnlyDictionary<long, DateTimeOffset> Deadlines(
        MetadataState state, Func<RestorableTopic, DateTimeOffset?> firstReplacement)
    {
        var deadlines = new Dictionary<long, DateTimeOffset>();

        // The metadata does not keep when a deleted successor got the name, so its deletion stands for that.
        var byDeletedSuccessors = new Dictionary<string, DateTimeOffset?>(StringComparer.Ordinal);
        foreach (var topic in state.Restorable.All.Reverse())
        {
            var lagMs = RestoreWindow.DeadlineOf(topic.Config);
            var run = topic.Lifecycle.Was.UnfinishedRun;
            var successor = state.Topics.GetValueOrDefault(run is null ? topic.Name : KafkaNames.TopicOf(run.Topic));
            var byDeleted = byDeletedSuccessors.GetValueOrDefault(topic.Name);
            var own = lagMs is null ? null : After(run?.At ?? firstReplacement(topic), lagMs);
            var byLive = successor is null ? null : After(successor.CreatedAt, RestoreWindow.DeadlineOf(successor.Config));
            if (new[] { own, byLive, byDeleted }.Min() is { } at)
            {
                deadlines[topic.TopicId] = at > topic.DeletedAt ? at : topic.DeletedAt;
            }

            byDeletedSuccessors[topic.Name] = new[] { byDeleted, After(topic.DeletedAt, lagMs) }.Min();
        }

        return deadlines;
    }

    private static DateTimeOffset? After(DateTimeOffset? at, long? lagMs) => lagMs is { } ms ? at?.AddMilliseconds(ms) : null;
}
