using Baton.Core.Log.Retention;
using Baton.Storage.Wal.Calls;
using BitFaster.Caching.Lru;

namespace Baton.Storage.Wal.Pages;

/// <summary>Loads pages on demand, and puts their entries in their place. <see cref="PageWriter"/> has the protocol.</summary>
/// <remarks>
/// Each method throws <see cref="WalFaultedException"/> if storage does not respond, and <see cref="WalDamagedException"/> if a lost page
/// cannot be rebuilt.
/// </remarks>
internal sealed class PageReader(WalDependencies wal, PageRebuild rebuild)
{
    /// <summary>The most segments that a sweep, a repair, a verification or a pass of compaction holds in memory.</summary>
    public const int MaxUnfolded = 262_144;

    /// <summary>A full one takes about half a megabyte.</summary>
    private const int CachedPages = 64;

    /// <summary>Each follows a change of the manifest that has replaced a page.</summary>
    private const int MaxRereads = 8;

    private readonly PageBlobs _blobs = new(wal.Storage.Segments, wal.Retry);
    private readonly ClassicLru<string, Lazy<Task<WalExtent[]?>>> _pages = new(CachedPages);

    /// <summary>The entries of a page. Null if a later manifest has replaced it.</summary>
    public async Task<List<WalExtent>?> TryOpenAsync(string channel, WalPage page, CancellationToken ct)
    {
        // A load belongs to no reader, so a rebuild goes on when they give up.
        var blob = page.BlobName(channel);
        var load = _pages.GetOrAdd(blob, _ => new(() => LoadAsync(channel, page))).Value;
        try
        {
            return await load.WaitAsync(ct).ConfigureAwait(false) is { } stored ? PageFormat.Live(page, stored) : null;
        }
        catch (Exception) when (load.IsFaulted)
        {
            _pages.TryRemove(blob);
            throw;
        }
    }

    /// <summary>The entries below a page, with segments in place of the pages that have any of the LSNs. Null as above.</summary>
    public async Task<List<WalExtent>?> TryUnfoldAsync(string channel, WalPage root, Unfolding wanted, CancellationToken ct)
    {
        // From the end, since those pages are the next to be replaced.
        List<WalExtent> entries = [];
        var left = new Stack<WalExtent>([root]);
        while (left.TryPop(out var entry))
        {
            if (entry is not WalPage page || !wanted.Opens(page))
            {
                entries.Add(entry is WalSegment s && !wanted.NeedsIndexes ? s with { Places = null, Ranges = null, Times = null } : entry);
                continue;
            }

            if (entries.Count > MaxUnfolded || (entry.Count > MaxUnfolded && wanted.Covers(entry)))
            {
                throw new WalFaultedException(
                    $"Channel '{channel}' has more than {MaxUnfolded} segments, so it cannot be compacted, verified or repaired whole.");
            }

            if (await TryOpenAsync(channel, page, ct).ConfigureAwait(false) is not { } below)
            {
                return null;
            }

            wanted.Opened?.Add(page);
            below.ForEach(left.Push);
        }

        entries.Reverse();
        return entries;
    }

    /// <summary>The same for a manifest as it is stored. The result is of a later revision if that has replaced a page.</summary>
    public Task<WalManifest> UnfoldAsync(WalManifest manifest, Unfolding wanted, CancellationToken ct)
    {
        return ByNewestAsync(manifest, TryAsync, ct);

        async Task<WalManifest?> TryAsync(WalManifest from)
        {
            foreach (var list in SegmentLists.Both.Where(list => list == (wanted.List ?? list) && list.RootOf(from) is not null))
            {
                if (await TryUnfoldAsync(from.Channel, list.RootOf(from)!, wanted, ct).ConfigureAwait(false) is not { } entries)
                {
                    return null;
                }

                from = list.Replace(from, 1, entries);
            }

            return from;
        }
    }

    /// <summary>The segment that holds an LSN; null if that is deleted by now.</summary>
    public async Task<WalSegment?> FindAsync(WalManifest manifest, SegmentList list, long lsn, CancellationToken ct) =>
        list.Of(await UnfoldAsync(manifest, new(lsn, lsn, list), ct).ConfigureAwait(false))
            .LastOrDefault(s => s.FirstLsn <= lsn) as WalSegment;

    /// <summary>Whether a manifest lists a segment, itself or in a page.</summary>
    public async Task<bool> ListsAsync(WalManifest manifest, WalSegment segment, CancellationToken ct) =>
        (await UnfoldAsync(manifest, new(segment.FirstLsn, segment.FirstLsn), ct).ConfigureAwait(false)).AllSegments
            .Any(s => (s.Term, s.Pass, s.FirstLsn) == (segment.Term, segment.Pass, segment.FirstLsn));

    /// <summary>Finer ranges for a coarse one. None if only its records can tell more.</summary>
    public Task<IReadOnlyList<TimeRange>> SplitAsync(WalManifest manifest, TimeRange coarse, CancellationToken ct)
    {
        return ByNewestAsync(manifest, TryAsync, ct);

        async Task<IReadOnlyList<TimeRange>?> TryAsync(WalManifest from)
        {
            var list = coarse.LastLsn <= from.CompactedLsn ? SegmentList.Compacted : SegmentList.Written;
            var entries = list.Of(from).Where(Overlaps).ToList();
            while (entries is [WalPage page])
            {
                entries = (await TryOpenAsync(from.Channel, page, ct).ConfigureAwait(false))?.FindAll(Overlaps);
            }

            return entries switch
            {
                null => null,
                [] or [.., { Sealed: false }] => [],
                [WalSegment segment] => TimeIndex.Within(SegmentTimes.Fine(segment) ?? [], coarse.FirstLsn, coarse.LastLsn),
                _ => TimeIndex.Within(entries.Select(SegmentTimes.Whole), coarse.FirstLsn, coarse.LastLsn),
            };
        }

        bool Overlaps(WalExtent entry) => entry.FirstLsn <= coarse.LastLsn && !(entry.LastLsn < coarse.FirstLsn);
    }

    private async Task<T> ByNewestAsync<T>(WalManifest manifest, Func<WalManifest, Task<T?>> tryRead, CancellationToken ct)
        where T : class
    {
        for (var rereads = 0; rereads < MaxRereads; rereads++)
        {
            if (await tryRead(manifest).ConfigureAwait(false) is { } read)
            {
                return read;
            }

            manifest = await wal.ReadManifestAsync(manifest.Channel, ct).ConfigureAwait(false) ?? manifest;
        }

        throw new WalFaultedException($"The pages of channel '{manifest.Channel}' keep changing.");
    }

    private async Task<WalExtent[]?> LoadAsync(string channel, WalPage page)
    {
        if (await _blobs.TryReadAsync(page.BlobName(channel), CancellationToken.None).ConfigureAwait(false) is { } stored)
        {
            return stored;
        }

        // A page leaves the manifest before its blob is deleted. So one that is listed after the miss is lost.
        return await wal.ReadManifestAsync(channel, CancellationToken.None).ConfigureAwait(false) is { } now
            && await ByNewestAsync(now, from => TryFindPageAsync(from, page), CancellationToken.None).ConfigureAwait(false) is [var listed]
            ? await rebuild.RunAsync(channel, listed, CancellationToken.None).ConfigureAwait(false)
            : null;
    }

    /// <summary>The page's present entry, or none. It opens only higher levels, so no two loads wait for each other.</summary>
    private async Task<List<WalPage>?> TryFindPageAsync(WalManifest manifest, WalPage page)
    {
        var name = PageName.Of(page);
        var entries = name.List.Of(manifest).OfType<WalPage>().Where(HasItsEnd).ToList();
        while (entries is [var above] && PageName.Of(above).Level > name.Level)
        {
            var below = await TryOpenAsync(manifest.Channel, above, CancellationToken.None).ConfigureAwait(false);
            entries = below?.OfType<WalPage>().Where(HasItsEnd).ToList();
        }

        return entries?.FindAll(entry => entry.Blob.Name == page.Blob.Name);

        bool HasItsEnd(WalPage entry) => entry.FirstLsn <= page.LastLsn && page.LastLsn <= entry.LastLsn;
    }
}

/// <summary>Which pages to open: those with any of these LSNs, in one list or in both.</summary>
internal sealed record Unfolding(long FromLsn = 1, long ThroughLsn = long.MaxValue, SegmentList? List = null)
{
    /// <summary>False saves most of the memory.</summary>
    public bool NeedsIndexes { get; init; } = true;

    /// <summary>Gets the pages that were opened.</summary>
    public List<WalPage>? Opened { get; init; }

    /// <summary>If set, only the pages that have one of these LSNs and the LSN before it.</summary>
    public IReadOnlyList<long>? Boundaries { get; init; }

    public bool Opens(WalPage page) =>
        page.LastLsn >= FromLsn && page.FirstLsn <= ThroughLsn && Boundaries?.Any(b => page.FirstLsn < b && b <= page.LastLsn) != false;

    public bool Covers(WalExtent entry) => Boundaries is null && FromLsn <= entry.FirstLsn && entry.LastLsn <= ThroughLsn;
}
