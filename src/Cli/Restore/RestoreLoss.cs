using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Restore;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Restore;

/// <summary>What a change of configs makes unrestorable in a topic.</summary>
/// <param name="Topic">Its Kafka name.</param>
/// <param name="Warnings">One line for each kind of loss.</param>
/// <param name="IsAtStake">The cluster keeps something now that the change would erase earlier. Then even a script has to confirm.</param>
internal sealed record RestoreLoss(string Topic, IReadOnlyList<string> Warnings, bool IsAtStake)
{
    /// <summary>Null if the change neither shortens the restore window nor brings a deadline forward.</summary>
    public static async Task<RestoreLoss?> ReadAsync(
        ClusterApi cluster, TopicListing listing, Dictionary<string, string?> changes, CancellationToken ct)
    {
        var topic = listing.Topics[0];
        var defaults = listing.Defaults;
        var (name, before) = (KafkaNames.Of(topic), RestoreWindow.Of(topic.Config, defaults));
        var after = RestoreWindow.Of(TopicConfigRules.After(topic.Config, DefaultConfigs.ForChange(topic.Config, changes)), defaults);
        List<string> warnings = [.. after.Losses(before, Machine.Time.GetUtcNow()).Select(l => $"Warning: topic {name}: this change {l}.")];
        if (warnings.Count == 0)
        {
            return null;
        }

        var results = (await ClusterErasure.RunAsync(cluster, "", topic, isDryRun: true, ct)).Partitions.Select(p => p.Result);
        var canUndo = results.Any(result => result is not null && (result.CanUndo ?? result.Kept.Count > 0));
        if (canUndo)
        {
            warnings.Add($"Warning: topic {name} has removed records that can still be restored. "
                + $"If you need them, first run `baton topics restore {name} --at TIME` with --replace or --as OTHER.");
        }

        var deleted = after.HasEarlierDeadline(before) ? await OfDeletedAsync(cluster, name, after.DeadlineMs, topic.CreatedAt, ct) : null;
        return new RestoreLoss(name, [.. warnings, .. deleted?.Warnings ?? []], canUndo || deleted is not null);
    }

    /// <summary>What the deadline of a topic that has had its name since a time does to the deleted topics of that name.</summary>
    public static async Task<RestoreLoss?> OfDeletedAsync(
        ClusterApi cluster, string name, long? deadlineMs, DateTimeOffset since, CancellationToken ct)
    {
        if (deadlineMs is not { } ms)
        {
            return null;
        }

        var due = new[] { since.AddMilliseconds(ms), Machine.Time.GetUtcNow() }.Max();
        var warnings = (await RemnantErasure.DeletedAsync(cluster, name, ct)).FindAll(topic => topic.RestorableUntil > due).ConvertAll(
            topic => $"Warning: max.compaction.lag.ms={DurationText.Format(ms)} also erases the deleted topic {name} (id {topic.TopicId}) "
                + $"at {InWords.Time(due)}. If you need it, first run `baton topics restore {name} --id {topic.TopicId} --as OTHER`.");
        return warnings.Count > 0 ? new RestoreLoss(name, warnings, IsAtStake: true) : null;
    }
}
