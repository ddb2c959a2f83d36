using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Topics;

namespace Baton.Core.Audit;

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
        var name = KafkaNames.Of(old.Name, old.Config);
        var keys = old.Config.Keys.Union(now.Config.Keys, StringComparer.Ordinal).Order(StringComparer.Ordinal)
            .Where(key => ValidValue(old, key) != ValidValue(now, key))
            .ToList();
        var was = keys.ConvertAll(key => Shown(old, key));
        var options = keys.ConvertAll(
            key => UndoCommands.Config(key, DefaultConfigs.IsInherited(old.Config, key) ? null : ValidValue(old, key)));
        if (old.ReplicationFactor != now.ReplicationFactor)
        {
            was.Add($"replication factor {old.ReplicationFactor}");
            options.Add($"--replication-factor {old.ReplicationFactor}");
        }

        if (old.PartitionCount != now.PartitionCount)
        {
            was.Add($"partitions={old.PartitionCount}");
        }

        var removes = PossibleDefaults.Any(d => RemovesMore(TopicPolicy.Of(old.Config, d), TopicPolicy.Of(now.Config, d)));
        string[] alter = options.Count > 0 ? [UndoCommands.Of("topics alter", name, options)] : [];
        return change with
        {
            Was = was.Count > 0 ? $"{name} ({string.Join(", ", was)})" : null,
            Undo = removes ? [.. alter, UndoCommands.RestoreBefore(name, at)] : alter,
            RisksRecords = removes,
        };
    }

    public static MetadataChange OfDeleted(MetadataChange change, TopicState topic, MetadataState after, bool isReplaced)
    {
        var name = KafkaNames.Of(topic.Name, topic.Config);
        var configs = topic.Config.Keys.Where(key => ValidValue(topic, key) is not null).Select(key => Shown(topic, key));
        var restore = UndoCommands.Of("topics restore", name, $"--id {topic.TopicId}{(isReplaced ? " --replace" : "")}");
        return change with
        {
            Was = $"{name} ({string.Join(", ", configs.Prepend($"partitions={topic.PartitionCount}"))})",
            Undo = after.Restorable.Find(topic.TopicId) is null ? [] : [restore],
        };
    }

    private static string? ValidValue(TopicState topic, string key) =>
        topic.Config.TryGetValue(key, out var value) && TopicConfigTable.Find(key)?.Accepts(value) == true ? value : null;

    private static string Shown(TopicState topic, string key) =>
        ValidValue(topic, key) is { } value ? $"{key}={Names.Shown(value)}" : $"{key} unset";

    private static bool RemovesMore(TopicPolicy old, TopicPolicy now) =>
        now.RetentionMs < (old.RetentionMs ?? long.MaxValue)
        || now.RetentionBytes < (old.RetentionBytes ?? long.MaxValue)
        || (now.Compacts && (!old.Compacts
            || now.MinCompactionLagMs < old.MinCompactionLagMs
            || now.MaxCompactionLagMs < old.MaxCompactionLagMs
            || now.DeleteRetentionMs < old.DeleteRetentionMs));
}
