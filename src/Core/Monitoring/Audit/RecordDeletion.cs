using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Restore;

namespace Baton.Core.Monitoring.Audit;

/// <summary>
/// A DeleteRecords request for one partition.
/// <code>
/// it removes                                                       the timeline shows it
/// what a Kafka Streams application has committed on its own topic  never
/// a message that a group was still to read                         always
/// anything else                                                    at the start of a series: see RepeatFilter
/// </code>
/// </summary>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">Its partition.</param>
/// <param name="From">The old start.</param>
/// <param name="ToLsn">The new start.</param>
public sealed record RecordDeletion(TopicState Topic, int Partition, LogStart From, long ToLsn)
{
    /// <summary>The kind of its timeline entries.</summary>
    public const string Kind = "recordsDeleted";

    private const int ShownDeletions = 3;

    /// <summary>Kafka Streams purges the topics that begin with its group's name and a dash, and end so.</summary>
    private static readonly string[] PurgedSuffixes = ["-repartition", "-subscription-registration-topic", "-subscription-response-topic"];

    private string Name => Topic.KafkaName;

    /// <summary>Whether the topic is a repartition topic of an existing group.</summary>
    public bool HasOwner(MetadataState state) => Owners(state).Any();

    /// <summary>Whether that group has committed all that is removed.</summary>
    public bool IsRoutinePurge(MetadataState state) => Owners(state).Any(group =>
        group.OffsetOf(Topic.Name, Partition)?.Offset >= ToLsn
        || state.Transactions.ById.Values.Where(t => t.Phase != TransactionPhase.Ongoing).SelectMany(t => t.Offsets)
            .Any(o => o.GroupId == group.GroupId && o.Topic == Topic.Name && o.Partition == Partition && o.Offset >= ToLsn));

    /// <summary>The change, once the partition begins at <paramref name="start"/>. The request began at <paramref name="at"/>.</summary>
    public MetadataChange Describe(MetadataState state, LogStart start, DateTimeOffset at)
    {
        ArgumentNullException.ThrowIfNull(state);
        var isUnread = state.Groups.Values.Any(group =>
            group.OffsetOf(Topic.Name, Partition)?.Offset is { } lsn && !From.HasMissed(lsn) && start.HasMissed(lsn));
        return new("Deleted records of", "partition", $"{Name}-{Partition} (start from {From.Lsn - 1} to {ToLsn - 1})")
        {
            Kind = Kind,
            Was = $"{Name}-{Partition} (start {From.Lsn - 1})",
            Undo = [UndoCommands.RestoreBefore(Name, at)],
            RisksRecords = isUnread,
            Series = isUnread ? null : new($"partition {Topic.TopicId}-{Partition}", ShownDeletions),
        };
    }

    private IEnumerable<ConsumerGroup> Owners(MetadataState state)
    {
        var name = Name;
        return PurgedSuffixes.Any(suffix => name.EndsWith(suffix, StringComparison.Ordinal))
            ? Enumerable.Range(1, name.Length - 1).Where(i => name[i] == '-')
                .Select(i => state.Groups.GetValueOrDefault(KafkaNames.GroupOf(name[..i]))).OfType<ConsumerGroup>()
            : [];
    }
}
