using Baton.Core.Log.Retention;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Wal.Pages;

/// <summary>
/// Moves sealed segments from a manifest's row into pages, so that the row stays small at any age.
/// <para>
/// Each page costs two billed calls. A page's sums never stand in for a segment: cleanup loads the pages in which a hold, the log's start
/// or the compacted part ends, and only a paced node's order of cleanups rests on estimates. An earlier version may have filled the row.
/// Opening the log then drops a sixth of its seek index, which makes room for about 2,000 segments until it is paged.
/// </para>
/// </summary>
/// <remarks>
/// <para>The pages of a list are a copy-on-write tree, whose root is the list's first entry. The list's last entry stays in the row.
/// Paging is: (1) read the manifest at revision R; (2) write the last page of each level anew, with R in its name; (3) update the row on
/// the condition that it is still R; (4) delete the replaced pages. It changes no record, so it needs no term.</para>
/// <code>
/// stopped, or meets …        outcome
/// a crash in 2, or at 3      the old list and orphaned pages, or the new list; both have the same segments
/// a crash in 4               orphaned pages
/// another change before 3    3 conflicts, and can never succeed: orphaned pages
/// another change after 3     it conflicts, and is worked out anew. No change looks inside a page without checking its root
/// the sweep                  deletes an unlisted page only if its R is past. It deletes nothing unless it has read every page
/// a reader, a secondary      misses a replaced page, reads the manifest, and finds the same segments
/// retention                  raises the root's first LSN and rewrites no page; then deletes the segments and pages below that
/// compaction, a repair       unfold the list, and fold the new one within their own conditional update
/// a deleted topic            keeps its pages until its manifest is emptied, so an undelete finds them
/// a lost or damaged page     its next reader rebuilds it: see PageRebuild
/// </code>
/// </remarks>
internal sealed class PageWriter(WalDependencies wal, PageReader reader)
{
    /// <summary>So many small segments take about 2 KB of the row.</summary>
    private const int DueSegments = 12;

    /// <summary>The seek index and the time index have an entry for every 4 MiB.</summary>
    private const long DueBytes = 128L * 1024 * 1024;

    /// <summary>Converting a full row writes over 200 pages, and must fit between two changes of a busy log's manifest.</summary>
    private const int PagesAtOnce = 16;

    private readonly PageBlobs _blobs = new(wal.Storage.Segments, wal.Retry);

    /// <summary>Whether <see cref="PageAsync"/> has work, by a manifest in memory.</summary>
    public static bool IsDue(WalManifest manifest, long throughLsn) =>
        SegmentLists.Both.Any(list => Due(manifest, list, throughLsn).Count > 0);

    /// <summary>All four steps. Returns the newest manifest that it has seen.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="term">The term of the leader whose index it is.</param>
    /// <param name="throughLsn">Segments with later records stay in the row.</param>
    /// <param name="rangesOf">The time index of a written segment.</param>
    /// <param name="ct">Gives up, as a crash would.</param>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<VersionedManifest?> PageAsync(
        string channel, long term, long throughLsn, Func<WalSegment, IReadOnlyList<TimeRange>> rangesOf, CancellationToken ct)
    {
        var read = await wal.Retry.RunAsync("read the manifest", token => wal.Storage.ReadManifestAsync(channel, token), ct)
            .ConfigureAwait(false);
        if (read is null || read.Manifest.Term > term || !IsDue(read.Manifest, throughLsn))
        {
            return read;
        }

        List<WalPage> replaced = [];
        var next = read.Manifest with { Revision = read.Manifest.Revision + 1 };
        foreach (var list in SegmentLists.Both)
        {
            var due = Due(next, list, throughLsn).ConvertAll(s => list == SegmentList.Written ? SegmentTimes.With(s, rangesOf(s)) : s);
            next = await AppendAsync(new Fold(next, list, replaced), due, ct).ConfigureAwait(false);
        }

        var etag = await wal.Retry.RunAsync("write the manifest", token => wal.Storage.WriteManifestAsync(next, read.ETag, token), ct)
            .ConfigureAwait(false);
        if (etag is null)
        {
            return read;
        }

        await Task.WhenAll(replaced.Select(page => _blobs.DeleteAsync(page.BlobName(channel), ct))).ConfigureAwait(false);
        return new VersionedManifest(next, etag.Value);
    }

    /// <summary>Step 2 for an unfolded list, in a manifest that is about to be written. The next sweep deletes the old pages.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<WalManifest> FoldAsync(WalManifest next, SegmentList list, CancellationToken ct) =>
        AppendAsync(new Fold(next, list, []), Due(next, list, long.MaxValue), ct);

    private static int Capacity(IReadOnlyList<WalExtent> entries) =>
        entries[^1] is WalSegment ? PageFormat.LeafEntries : PageFormat.InnerEntries;

    private static List<WalSegment> Due(WalManifest manifest, SegmentList list, long throughLsn)
    {
        var segments = list.Of(manifest).SkipLast(1).OfType<WalSegment>().Where(s => s.LastLsn <= throughLsn).ToList();
        var isLarge = segments.Count >= DueSegments || segments.Sum(s => s.LengthBytes) >= DueBytes;
        return isLarge ? segments : [];
    }

    private async Task<WalManifest> AppendAsync(Fold fold, List<WalSegment> segments, CancellationToken ct)
    {
        if (segments.Count == 0)
        {
            return fold.Next;
        }

        var root = fold.List.RootOf(fold.Next);

        // A tree shrinks when retention has left one branch.
        while (root is not null && await OpenAsync(fold, root, ct).ConfigureAwait(false) is [WalPage only])
        {
            fold.Replaced.Add(root);
            root = only;
        }

        var pages = await (root is null ? WriteLevelAsync(fold, 0, segments, ct) : ExtendAsync(fold, root, segments, ct))
            .ConfigureAwait(false);
        while (pages.Count > 1)
        {
            pages = await WriteLevelAsync(fold, PageName.Of(pages[0]).Level + 1, pages, ct).ConfigureAwait(false);
        }

        return fold.List.Replace(fold.Next, segments.Count + (root is null ? 0 : 1), pages);
    }

    /// <summary>The pages that replace one, at its level. A full one stays if nothing below it changes.</summary>
    private async Task<List<WalPage>> ExtendAsync(Fold fold, WalPage page, List<WalSegment> segments, CancellationToken ct)
    {
        var level = PageName.Of(page).Level;
        var old = await OpenAsync(fold, page, ct).ConfigureAwait(false);
        List<WalExtent> entries = old[^1] is not WalPage last
            ? [.. old, .. segments]
            : [.. old.SkipLast(1), .. await ExtendAsync(fold, last, segments, ct).ConfigureAwait(false)];
        if (old.Count == Capacity(old) && entries[old.Count - 1] == old[^1])
        {
            return [page, .. await WriteLevelAsync(fold, level, entries[old.Count..], ct).ConfigureAwait(false)];
        }

        fold.Replaced.Add(page);
        return await WriteLevelAsync(fold, level, entries, ct).ConfigureAwait(false);
    }

    private async Task<List<WalPage>> WriteLevelAsync(Fold fold, int level, IReadOnlyList<WalExtent> entries, CancellationToken ct)
    {
        List<WalPage> pages = [];
        foreach (var together in entries.Chunk(Capacity(entries)).Chunk(PagesAtOnce))
        {
            pages.AddRange(await Task.WhenAll(together.Select(some => WritePageAsync(fold, level, some, ct))).ConfigureAwait(false));
        }

        return pages;
    }

    private async Task<WalPage> WritePageAsync(Fold fold, int level, WalExtent[] entries, CancellationToken ct)
    {
        var bytes = PageFormat.Encode(entries);
        var name = new PageName(
            fold.Next.Revision - 1, fold.List, level, entries[0].FirstLsn, entries[^1].LastLsn!.Value, PageFormat.ChecksumOf(bytes));
        var page = PageFormat.EntryFor(name.ToString(), entries);
        var isWritten = await _blobs.TryWriteAsync(page.BlobName(fold.Next.Channel), bytes, ct).ConfigureAwait(false);
        return isWritten ? page : throw fold.Overtaken();
    }

    private async Task<List<WalExtent>> OpenAsync(Fold fold, WalPage page, CancellationToken ct) =>
        await reader.TryOpenAsync(fold.Next.Channel, page, ct).ConfigureAwait(false) ?? throw fold.Overtaken();

    /// <summary>The change of one list. <paramref name="Next"/> has the revision that it will be written with.</summary>
    private sealed record Fold(WalManifest Next, SegmentList List, List<WalPage> Replaced)
    {
        public WalFaultedException Overtaken() => new($"The manifest of channel '{Next.Channel}' changed while its pages were written.");
    }
}
