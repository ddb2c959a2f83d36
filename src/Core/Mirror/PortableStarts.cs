using System.Collections.Immutable;
using Baton.Core.Metadata;

namespace Baton.Core.Mirror;

/// <summary>Where a group began to read a partition. Without either LSN, its position there was deleted.</summary>
/// <param name="Group">The group's Kafka name.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="StartLsn">Its start; null if the primary does not know it, or no longer.</param>
/// <param name="CommittedLsn">Its commit, if it has one.</param>
public sealed record PortableStart(string Group, string Topic, int Partition, long? StartLsn, long? CommittedLsn);

/// <summary>
/// The <see cref="StartPosition"/>s that a primary sends ahead of the cut. A start rests on no output, so it needs no barrier.
/// <see cref="StartSync"/> stores them.
/// </summary>
/// <param name="Changed">The starts that are new, changed or gone.</param>
/// <param name="DeletedGroups">Ids of groups that are gone. No cut may ever have had them.</param>
public sealed record PortableStarts(IReadOnlyList<PortableStart> Changed, IReadOnlyList<string> DeletedGroups)
{
    /// <summary>The start that a commit has replaced; null if the coordinator does not remember it.</summary>
    public delegate long? Recall(string groupId, long topicId, int partition);

    /// <summary>For a complete response. Its groups say the rest.</summary>
    public static PortableStarts? OfAll(MetadataState now, Recall recall) =>
        Of(Changes(MetadataState.Empty, now, recall, []).Where(s => s is { StartLsn: not null, CommittedLsn: not null }), []);

    /// <summary>For any other response; null if there is nothing to send.</summary>
    /// <param name="before">The state of the previous response.</param>
    /// <param name="cut">The state of this response's cut, if it has one. That may overwrite later starts, so they are sent again.</param>
    /// <param name="now">The latest state.</param>
    /// <param name="recall">The coordinator's memory.</param>
    public static PortableStarts? Between(MetadataState before, MetadataState? cut, MetadataState now, Recall recall)
    {
        var deleted = new List<string>();
        var changed = Changes(before, now, recall, deleted).Concat(Changes(cut ?? now, now, recall, []));
        return Of(changed.DistinctBy(s => (s.Group, s.Topic, s.Partition)), deleted);
    }

    /// <summary>Null without a commit. Clients take a committed −1 for none.</summary>
    internal static long? CommittedLsn(GroupOffset? stored) => CommittedOffset.Of(stored) is { Offset: not -1 } ? stored!.Offset : null;

    private static PortableStarts? Of(IEnumerable<PortableStart> starts, List<string> deleted) =>
        starts.ToList() is var changed && changed.Count + deleted.Count > 0 ? new(changed, deleted) : null;

    private static List<PortableStart> Changes(MetadataState before, MetadataState now, Recall recall, List<string> deleted)
    {
        var starts = new List<PortableStart>();
        foreach (var (id, group) in TableChanges.Entries(before.Groups, now.Groups))
        {
            // Only Kafka's clients reset their position by themselves.
            var known = before.Groups.GetValueOrDefault(id);
            if ((group?.Name ?? known?.Name) is not { } name)
            {
                continue;
            }

            deleted.AddRange(group is null ? [id] : []);
            var topics = (group?.Offsets.Keys ?? []).Union(known?.Offsets.Keys ?? [], StringComparer.Ordinal);
            foreach (var topic in topics.Select(now.Topics.GetValueOrDefault).OfType<TopicState>().Where(now.Mirror!.Topics.Matches))
            {
                var had = OffsetsIn(before.Topics.GetValueOrDefault(topic.Name)?.TopicId == topic.TopicId ? known : null, topic);
                foreach (var (partition, offset) in TableChanges.Entries(had, OffsetsIn(group, topic)))
                {
                    var committed = CommittedLsn(offset);
                    var start = committed is null ? StartPosition.Of(offset) : recall(id, topic.TopicId, partition);
                    if (IsNews(had.GetValueOrDefault(partition), start, committed))
                    {
                        starts.Add(new(name, topic.Name, partition, start, committed));
                    }
                }
            }
        }

        return starts;
    }

    // A commit that only moves forward says nothing new about the start.
    private static bool IsNews(GroupOffset? had, long? start, long? committed) => CommittedLsn(had) is { } previous
        ? committed is null || committed < previous
        : committed is not null || start != StartPosition.Of(had);

    private static ImmutableSortedDictionary<int, GroupOffset> OffsetsIn(ConsumerGroup? group, TopicState topic) =>
        group?.Offsets.GetValueOrDefault(topic.Name) ?? ImmutableSortedDictionary<int, GroupOffset>.Empty;
}
