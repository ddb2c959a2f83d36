using Baton.Core.Metadata;

namespace Baton.Core.Coordination.Transactions;

/// <summary>
/// As in Kafka, the offset that was sent last wins, whichever transaction commits last. A write that supersedes a pending offset gives it
/// the same value, in the same append. So the transaction's commit changes nothing there, and a replay needs no rule of its own.
/// </summary>
public static class PendingOffsets
{
    /// <summary>What must be written with commands that commit, reset or delete offsets, or delete groups.</summary>
    public static IReadOnlyList<MetadataCommand> SupersededBy(MetadataState state, IReadOnlyList<MetadataCommand> commands)
    {
        if (state.Transactions.ById.IsEmpty || !commands.Any(command => command is CommitOffset or DeleteConsumerGroup))
        {
            return [];
        }

        var commits = commands.OfType<CommitOffset>().ToLookup(c => (c.GroupId, c.Topic, c.Partition), OffsetState.After);
        var deleted = commands.OfType<DeleteConsumerGroup>().Select(c => c.GroupId).ToHashSet(StringComparer.Ordinal);
        var groups = commits.Select(commit => commit.Key.GroupId).Concat(deleted);
        return Replace(state.Transactions, groups, pending =>
            commits.Contains(pending.Key) ? commits[pending.Key].Last()
            : deleted.Contains(pending.GroupId) ? OffsetState.Deleted
            : null);
    }

    /// <summary>Whether <paramref name="deletion"/> has anything to delete.</summary>
    public static bool IsStoredOrPending(MetadataState state, CommitOffset deletion) =>
        state.Groups.GetValueOrDefault(deletion.GroupId)?.OffsetOf(deletion.Topic, deletion.Partition) is not null
        || SupersededBy(state, [deletion]).Count > 0;

    /// <summary>What must be written with the commit of <paramref name="committing"/>.</summary>
    internal static IReadOnlyList<MetadataCommand> SupersededBy(CoordinatorState table, KafkaTransaction committing)
    {
        var offsets = committing.Offsets.ToDictionary(offset => offset.Key);
        return offsets.Count == 0 ? [] : Replace(table, committing.Groups, pending =>
            offsets.TryGetValue(pending.Key, out var later) && later.Version > pending.Version ? later.State() : null);
    }

    /// <summary>Those of <paramref name="sent"/> that change <paramref name="open"/>. The others may be a retry.</summary>
    internal static IEnumerable<TransactionOffset> ChangesIn(
        CoordinatorState table, KafkaTransaction open, IEnumerable<TransactionOffset> sent)
    {
        var own = open.Offsets.ToDictionary(offset => offset.Key);
        var overtaken = Ongoing(table, own.Count == 0 ? [] : open.Groups).SelectMany(txn => txn.Offsets)
            .Where(other => other.Version > own.GetValueOrDefault(other.Key)?.Version)
            .Select(other => other.Key)
            .ToHashSet();
        return sent.GroupBy(offset => offset.Key).Select(offsets => offsets.Last())
            .Where(offset => own.GetValueOrDefault(offset.Key)?.State() != offset.State() || overtaken.Contains(offset.Key));
    }

    // This runs under the log's lock for every commit, so it reads no offset of other groups.
    private static IEnumerable<KafkaTransaction> Ongoing(CoordinatorState table, IEnumerable<string> groupIds)
    {
        var ids = groupIds.ToHashSet(StringComparer.Ordinal);
        return table.ById.Values.Where(txn => txn is { Phase: TransactionPhase.Ongoing, Offsets.Count: > 0 } && ids.Overlaps(txn.Groups));
    }

    private static List<MetadataCommand> Replace(
        CoordinatorState table, IEnumerable<string> groupIds, Func<TransactionOffset, OffsetState?> supersededBy)
    {
        var commands = new List<MetadataCommand>();
        foreach (var txn in Ongoing(table, groupIds))
        {
            var changed = new List<TransactionOffset>();
            foreach (var pending in txn.Offsets)
            {
                if (supersededBy(pending) is { } next && next != pending.State())
                {
                    changed.Add(pending with { Offset = next.Lsn, Note = next.Note });
                }
            }

            commands.AddRange(changed.Count == 0 ? [] : txn.ToAdd(changed));
        }

        return commands;
    }
}
