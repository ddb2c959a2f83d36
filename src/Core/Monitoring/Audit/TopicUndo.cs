using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Restore;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Monitoring.Audit;

/// <summary>Adds the old values and the undo to a change of a topic. Free-form configs may hold secrets, and are left out.</summary>
internal static class TopicUndo
{
    /// <summary>Both extremes, because each node and each cluster of a pair has its own defaults.</summary>
    private static readonly TopicDefaults[] PossibleDefaults =
    [
        TopicDefaults.Standard with { RetentionMs = -1, RetentionBytes = -1 },
        TopicDefaults.Standard with { RetentionMs = 1, RetentionBytes = 1 },
    ];

    public static MetadataChange OfAltered(MetadataChange change, TopicState old, TopicState now, DateTimeOffset at)
    {
        var name = old.KafkaName;
        var keys = old.Config.Keys.Union(now.Config.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal)
            .Where(key => ValidValue(old, key) != ValidValue(now, key))
            .ToList();
        var was = keys.ConvertAll(key => Shown(old, key));
        var removes = PossibleDefaults.Any(d => RemovesMore(TopicPolicy.Of(old.Config, d), TopicPolicy.Of(now.Config, d)));
        var late = removes ? AfterRestore(keys, old, now) : [];
        var options = keys.Except(late, StringComparer.Ordinal).Select(OptionOf).ToList();
        if (old.ReplicationFactor != now.ReplicationFactor)
        {
            was.Add($"replication factor {old.ReplicationFactor}");
            options.Add($"--replication-factor {old.ReplicationFactor}");
        }

        if (old.PartitionCount != now.PartitionCount)
        {
            was.Add($"partitions={old.PartitionCount}");
        }

        // The first command stops the damage, since the restore may take hours.
        return change with
        {
            Was = was.Count > 0 ? $"{name} ({string.Join(", ", was)})" : null,
            Undo = removes
                ? [.. Alter(options), UndoCommands.RestoreBefore(name, at), .. Alter(late.ConvertAll(OptionOf))]
                : Alter(options),
            RisksRecords = removes,
        };

        string OptionOf(string key) => UndoCommands.Config(key, old.Properties.IsInherited(key) ? null : ValidValue(old, key));

        string[] Alter(List<string> some) => some.Count > 0 ? [CommandLines.Of("topics alter", name, some)] : [];
    }

    public static MetadataChange OfDeleted(MetadataChange change, TopicState topic, MetadataState after, bool isReplaced)
    {
        var name = topic.KafkaName;
        var configs = topic.Config.Keys.Where(key => ValidValue(topic, key) is not null).Select(key => Shown(topic, key));
        var restore = CommandLines.Of("topics restore", name, $"--id {topic.TopicId}{(isReplaced ? " --replace" : "")}");
        return change with
        {
            Was = $"{name} ({string.Join(", ", configs.Prepend($"partitions={topic.PartitionCount}"))})",
            Undo = after.Restorable.Find(topic.TopicId) is null || topic.Lifecycle is TopicLifecycle.Restoring ? [] : [restore],
        };
    }

    /// <summary>Says what a change makes unrestorable, because Kafka's protocol cannot ask its client.</summary>
    /// <param name="change">The change.</param>
    /// <param name="old">The topic before it; null if it is new.</param>
    /// <param name="now">The topic after it; null if it is deleted.</param>
    /// <param name="after">The metadata after it.</param>
    /// <param name="at">Its time.</param>
    /// <param name="defaults">The cluster's.</param>
    public static MetadataChange WithLosses(
        MetadataChange change, TopicState? old, TopicState? now, MetadataState after, DateTimeOffset at, TopicDefaults defaults)
    {
        List<string> losses = old is null || now is null
            ? []
            : [.. RestoreWindow.Of(now.Config, defaults).Losses(RestoreWindow.Of(old.Config, defaults), at)];
        var oldLagMs = old is null ? null : RestoreWindow.DeadlineOf(old.Config);
        if (now is null && oldLagMs is { } ownMs && after.Restorable.Find(old!.TopicId) is not null)
        {
            losses.Add($"keeps it restorable only until a replaced value in it is due, {DurationText.Format(ownMs)} after its replacement");
        }

        if (now is not null && RestoreWindow.DeadlineOf(now.Config) is { } lagMs && lagMs < (oldLagMs ?? long.MaxValue)
            && after.Restorable.All.Any(topic => topic.Name == now.Name))
        {
            var due = (old?.CreatedAt ?? at).AddMilliseconds(lagMs);
            losses.Add($"erases the deleted topics of that name by {InWords.Time(due > at ? due : at)}");
        }

        return losses.Count == 0
            ? change
            : change with { Subject = $"{change.Subject}, which {string.Join(", and ", losses)}", RisksRecords = true };
    }

    /// <summary>The configs whose old values would shorten the restore window, or bring a deadline back.</summary>
    private static List<string> AfterRestore(List<string> keys, TopicState old, TopicState now)
    {
        var (before, after) = (RestoreWindow.Of(old.Config, TopicDefaults.Standard), RestoreWindow.Of(now.Config, TopicDefaults.Standard));
        List<string> late = before.LengthMs < after.LengthMs ? [UndoCommands.Window] : [];
        if (before.HasEarlierDeadline(after))
        {
            // A lag that has stayed is a deadline again as soon as the topic is compacted.
            late.AddRange(now.Config.ContainsKey(UndoCommands.Deadline) ? keys.Where(key => key == "cleanup.policy") : []);
            late.Add(UndoCommands.Deadline);
        }

        return late;
    }

    private static string? ValidValue(TopicState topic, string key) =>
        topic.Config.TryGetValue(key, out var value) && TopicConfigTable.Find(key)?.Accepts(value) == true ? value : null;

    private static string Shown(TopicState topic, string key) =>
        ValidValue(topic, key) is { } value ? $"{key}={Names.Shown(value)}" : $"{key} unset";

    private static bool RemovesMore(TopicPolicy old, TopicPolicy now) =>
        now.RetentionMs < (old.RetentionMs ?? long.MaxValue)
        || now.RetentionBytes < (old.RetentionBytes ?? long.MaxValue)
        || (now.RunsCompaction && (!old.RunsCompaction
            || now.MinCompactionLagMs < old.MinCompactionLagMs
            || now.MaxCompactionLagMs < old.MaxCompactionLagMs
            || now.DeleteRetentionMs < old.DeleteRetentionMs));
}
