namespace Baton.Core.Metadata;

/// <summary>What names a snapshot's blob.</summary>
/// <param name="Lsn">The last LSN that it covers.</param>
/// <param name="Term">The term of its writer.</param>
public sealed record SnapshotId(long Lsn, long Term);

/// <summary>Which snapshots of the metadata log are kept for its history: docs/design/metadata.md, "History".</summary>
public static class HistorySnapshots
{
    /// <summary>Bounds the stored bytes. A replay then reads at most about a 32nd of the history.</summary>
    public const int MaxCount = 64;

    /// <summary>Those from which a log that begins at <paramref name="firstLsn"/> can be replayed, oldest first.</summary>
    public static IReadOnlyList<SnapshotId> Replayable(IReadOnlyCollection<SnapshotId> stored, long firstLsn) =>
    [
        // Only a repair writes a lower LSN at a later term. It may have taken back the records in between.
        .. stored.Where(s => s.Lsn + 1 >= firstLsn && !stored.Any(later => later.Term > s.Term && later.Lsn < s.Lsn))
            .OrderBy(s => s.Lsn).ThenBy(s => s.Term),
    ];

    /// <summary>Keeps the oldest and the newest, and spreads the others evenly over the records.</summary>
    /// <param name="snapshots">Oldest first.</param>
    /// <param name="spacing">A replay of this many records needs no snapshot in between.</param>
    public static IReadOnlyList<SnapshotId> Thin(IEnumerable<SnapshotId> snapshots, long spacing)
    {
        var kept = snapshots.ToList();
        while (kept.Count > 2)
        {
            var closest = Enumerable.Range(1, kept.Count - 2).MinBy(GapWithout);
            if (kept.Count <= MaxCount && GapWithout(closest) > spacing)
            {
                break;
            }

            kept.RemoveAt(closest);
        }

        return kept;

        long GapWithout(int index) => kept[index + 1].Lsn - kept[index - 1].Lsn;
    }
}
