using System.Collections.Immutable;
using Baton.Core.Metadata;

namespace Baton.Core.Pairs.Mirroring;

/// <summary>A group has committed on a partition for the first time, or no longer has a commit there.</summary>
/// <param name="Group">The group's Kafka name.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partition">The partition.</param>
/// <param name="CommittedLsn">Its commit, if it has one.</param>
public sealed record FirstCommit(string Group, string Topic, int Partition, long? CommittedLsn);

/// <summary>
/// What a primary sends ahead of the cut: on which partitions groups have commits. That rests on no output, so it needs no barrier.
/// <see cref="FirstCommitSync"/> stores it.
/// </summary>
/// <param name="Changed">The partitions that have gained or lost their commit.</param>
/// <param name="DeletedGroups">Ids of groups that are gone. No cut may ever have had them.</param>
public sealed record FirstCommits(IReadOnlyList<FirstCommit> Changed, IReadOnlyList<string> DeletedGroups)
{
    /// <summary>For a response that is not complete; null if there is nothing to send.</summary>
    /// <param name="before">The state of the previous response.</param>
    /// <param name="cut">The state of this response's cut, if it has one. That may overwrite later news, so that is sent again.</param>
    /// <param name="now">The latest state.</param>
    public static FirstCommits? Between(MetadataState before, MetadataState? cut, MetadataState now)
    {
        var deleted = new List<string>();
        var changed = Changes(before, now, deleted).Union(Changes(cut ?? now, now, [])).ToList();
        return changed.Count + deleted.Count > 0 ? new(changed, deleted) : null;
    }

    /// <summary>Null without a commit. Clients take a committed −1 for none.</summary>
    internal static long? CommittedLsn(GroupOffset? stored) => CommittedOffset.Of(stored) is { Offset: not -1 } ? stored!.Offset : null;

    private static List<FirstCommit> Changes(MetadataState before, MetadataState now, List<string> deleted)
    {
        var changes = new List<FirstCommit>();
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
                    if (CommittedLsn(offset).HasValue != CommittedLsn(had.GetValueOrDefault(partition)).HasValue)
                    {
                        changes.Add(new(name, topic.Name, partition, CommittedLsn(offset)));
                    }
                }
            }
        }

        return changes;
    }

    private static ImmutableSortedDictionary<int, GroupOffset> OffsetsIn(ConsumerGroup? group, TopicState topic) =>
        group?.Offsets.GetValueOrDefault(topic.Name) ?? ImmutableSortedDictionary<int, GroupOffset>.Empty;
}
