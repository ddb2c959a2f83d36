using System.Diagnostics.CodeAnalysis;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Segments;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Pages;

/// <summary>Rebuilds a lost page from the names of the channel's blobs: from the pages below it, or by reading its segments.</summary>
/// <remarks>
/// Orphaned blobs may begin at the same LSNs as listed ones. The newest that has records is taken, and the result counts only if it has
/// the LSNs, the number of segments and the bytes that the page's entry names. Only a page knows that a segment's records were flushed
/// for an earlier term, so they get the term of their flush.
/// </remarks>
/// <param name="wal">The storage.</param>
/// <param name="writes">The rebuilt page replaces the lost one. False for a tool that only reads.</param>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore whose wait handle is never asked for holds nothing to dispose.")]
internal sealed class PageRebuild(WalDependencies wal, bool writes)
{
    private readonly PageBlobs _blobs = new(wal.Storage.Segments, wal.Retry);
    private readonly SemaphoreSlim _rebuilding = new(1, 1);

    /// <summary>Indexes a record by its LSN. Without it a segment gets the times of the whole page.</summary>
    public Func<long, WalRecord, TimeRange>? RangeOf { get; set; }

    /// <exception cref="WalDamagedException">A segment of the page is damaged too.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<WalExtent[]> RunAsync(string channel, WalPage page, CancellationToken ct)
    {
        var blob = page.BlobName(channel);
        await _rebuilding.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            if (await _blobs.TryReadAsync(blob, ct).ConfigureAwait(false) is { } rebuiltMeanwhile)
            {
                return rebuiltMeanwhile;
            }

            wal.Logger.LogWarning("Page {Page} is missing or damaged; rebuilding it from {Segments} segments", blob, page.Count);
            var entries = await FindEntriesAsync(channel, page, ct).ConfigureAwait(false);
            if (writes)
            {
                // If this is cut short or loses a race, the next reader finds a whole page, or rebuilds it again.
                await _blobs.DeleteAsync(blob, ct).ConfigureAwait(false);
                await _blobs.TryWriteAsync(blob, PageFormat.Encode(entries), ct).ConfigureAwait(false);
            }

            return entries;
        }
        finally
        {
            _rebuilding.Release();
        }
    }

    /// <summary>Null if the blob cannot be a segment of that list.</summary>
    public static WalSegment? SegmentNamed(string channel, string blob, SegmentList list)
    {
        if (list == SegmentList.Written && BlobNames.Numbers(channel, blob, BlobNames.SegmentSuffix) is [var term, var lsn])
        {
            return new WalSegment(term, lsn);
        }

        return BlobNames.Numbers(channel, blob, BlobNames.CompactedSuffix) is [var passTerm, var pass, var firstLsn]
            ? new WalSegment(passTerm, firstLsn) { Pass = pass }
            : null;
    }

    private async Task<WalExtent[]> FindEntriesAsync(string channel, WalPage page, CancellationToken ct)
    {
        var lost = PageName.Of(page);
        var names = await wal.Retry.RunAsync("list blobs", token => wal.Storage.Segments.ListAsync(channel + "/", token), ct)
            .ConfigureAwait(false);
        var pages = names.Select(name => PageName.TryParse(channel, name)).OfType<PageName>()
            .Where(p => p.List == lost.List && p.Level < lost.Level && p.Revision <= lost.Revision && p.LastLsn <= lost.LastLsn)
            .OrderByDescending(p => (p.Level, p.Revision)).ToList();

        // A repair names its segments as compaction does, so those count only where no written one is left.
        var segments = names.Select(name => SegmentNamed(channel, name, lost.List)).OfType<WalSegment>()
            .Where(s => s.FirstLsn >= page.FirstLsn && s.FirstLsn <= page.LastLsn)
            .Where(s => (s.Term, s.Pass).CompareTo((page.Term, page.Pass)) <= 0)
            .OrderByDescending(s => (s.Pass == 0, s.Term, s.Pass)).ToLookup(s => s.FirstLsn);
        List<WalExtent> entries = [];
        for (var lsn = page.FirstLsn; lsn <= page.LastLsn; lsn = entries[^1].LastLsn!.Value + 1)
        {
            var below = pages.FindAll(p => p.FirstLsn == lsn || (entries.Count == 0 && p.FirstLsn < lsn && lsn <= p.LastLsn));
            entries.Add(
                await FirstPageAsync(channel, below, ct).ConfigureAwait(false)
                ?? await FirstSegmentAsync(channel, page, segments[lsn], ct).ConfigureAwait(false)
                ?? throw Damaged(FormattableString.Invariant($"no segment begins at LSN {lsn}")));
        }

        // Terms never fall along a log, although compaction and repairs write older segments at later terms.
        var nextTerm = page.RecordTerm;
        for (var i = entries.Count - 1; i >= 0; i--)
        {
            nextTerm = Math.Min(nextTerm, entries[i].RecordTerm);
            entries[i] = entries[i] with { InheritedTerm = nextTerm };
        }

        var found = PageFormat.EntryFor(page.Blob.Name, PageFormat.Live(page, entries));
        return (found.LastLsn, found.Count, found.LengthBytes) == (page.LastLsn, page.Count, page.LengthBytes)
            ? [.. entries]
            : throw Damaged("the segments do not add up to it");

        WalDamagedException Damaged(string problem) => new(
            channel,
            page.BlobName(channel),
            0,
            page.FirstLsn,
            page.LastLsn,
            $"the page is lost, and {problem}; undelete these blobs, or delete row '{channel}/manifest' of table WalManifests and repair");
    }

    private async Task<WalExtent?> FirstPageAsync(string channel, List<PageName> candidates, CancellationToken ct)
    {
        foreach (var name in candidates)
        {
            if (await _blobs.TryReadAsync($"{channel}/{name}", ct).ConfigureAwait(false) is { } entries)
            {
                return PageFormat.EntryFor(name.ToString(), entries);
            }
        }

        return null;
    }

    private async Task<WalSegment?> FirstSegmentAsync(
        string channel, WalPage page, IEnumerable<WalSegment> candidates, CancellationToken ct)
    {
        foreach (var segment in candidates)
        {
            if (await ScanAsync(channel, page, segment, ct).ConfigureAwait(false) is { } scanned)
            {
                return scanned;
            }
        }

        return null;
    }

    /// <summary>Null if it has no record. Damage inside it is left to its readers.</summary>
    private async Task<WalSegment?> ScanAsync(string channel, WalPage page, WalSegment segment, CancellationToken ct)
    {
        var places = new SegmentPlaces(segment.FirstLsn);
        var index = new TimeIndex();
        var end = default(WalSegmentPlace);
        var isWhole = RangeOf is not null;
        var scan = new WalSegmentScan(wal.Storage, wal.Retry, channel, segment);
        await foreach (var scanned in scan.RunAsync(ct).ConfigureAwait(false))
        {
            if (scanned.Batch is not { } batch)
            {
                isWhole = false;
                continue;
            }

            end = new WalSegmentPlace(batch.LastLsn + 1, scanned.Offset + scanned.SizeBytes);
            places.Note(end);
            foreach (var (lsn, record) in batch.Entries.Where(_ => isWhole))
            {
                index.Add(RangeOf!(lsn, record));
            }
        }

        var found = segment with
        {
            LastLsn = end.Lsn - 1,
            LengthBytes = end.Offset,
            SealedAt = page.SealedAt,
            FormatVersion = page.FormatVersion,
            Places = places.Encode(end.Offset),
            Times = page.Times! with { RecordBytes = null },
        };
        return end == default ? null : SegmentTimes.With(found, isWhole ? index.Ranges : []);
    }
}
