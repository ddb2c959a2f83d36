using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.JournalReads;

/// <summary>What a checkpoint and the blocks after it hold of one tenure.</summary>
/// <param name="Tail">The entries of those blocks.</param>
/// <param name="Checkpointed">Its states and outlines in an incremental checkpoint; null if the full checkpoint was used.</param>
/// <param name="IsWhole">They account for all that the tenure wrote, so an earlier tenure's state may stand in for a missing one.</param>
internal sealed record TenureEnd(JournalTail Tail, IReadOnlyList<JournalEntry>? Checkpointed, bool IsWhole)
{
    /// <summary>The newest state. Of two at one LSN, the one that was written later.</summary>
    public JournalEntry? State => field ??=
        Of(JournalEntryKind.State).Append(Tail.State).OfType<JournalEntry>().OrderBy(s => s.LastLsn).LastOrDefault();

    /// <summary>A tenure in the ranges of an incremental checkpoint, which come oldest first.</summary>
    public static TenureEnd Of(JournalTail tail, IEnumerable<RangeEntries> ranges)
    {
        var (entries, term) = (ranges.SelectMany(range => range.Of(tail.Channel)).ToList(), tail.Tenures[0].Term);
        entries.RemoveAll(e => e.Term != term);
        return new TenureEnd(tail, entries, IsWhole: true);
    }

    /// <summary>The outlines after <paramref name="lsn"/>, which the batches of <see cref="Tail"/> follow. Null at a gap.</summary>
    public List<BatchOutline>? OutlinesAfter(long lsn)
    {
        List<BatchOutline> outlines = [];
        foreach (var entry in Of(JournalEntryKind.Outlines).Where(e => e.LastLsn > lsn).OrderBy(e => e.FirstLsn))
        {
            foreach (var outline in BatchOutline.Decode(Tail.Tenures[0].Journal, entry).Where(o => o.LastLsn > lsn))
            {
                if (outline.FirstLsn > lsn + 1 || outline.Content.IsEmpty)
                {
                    return null;
                }

                outlines.Add(outline);
                lsn = outline.LastLsn;
            }
        }

        return Tail.DamageAfter(lsn) is null && !Tail.HasGap ? outlines : null;
    }

    private IEnumerable<JournalEntry> Of(JournalEntryKind kind) => (Checkpointed ?? []).Where(e => e.Kind == kind);
}
