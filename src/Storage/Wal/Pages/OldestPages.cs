namespace Baton.Storage.Wal.Pages;

/// <summary>The first leaf of each paged list, so that a trim can be a pure function of the manifest. It rewrites no page.</summary>
internal sealed class OldestPages
{
    private readonly List<Front> _fronts = [];

    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public static async Task<OldestPages> ReadAsync(PageReader reader, WalManifest manifest, CancellationToken ct)
    {
        var oldest = new OldestPages();
        foreach (var list in SegmentLists.Both)
        {
            List<WalPage> opened = [];
            if (list.RootOf(manifest) is { } root
                && await reader.TryUnfoldAsync(manifest.Channel, root, new(root.FirstLsn, root.FirstLsn) { Opened = opened }, ct)
                    .ConfigureAwait(false) is { } entries)
            {
                oldest._fronts.Add(new Front(list, root, entries, opened));
            }
        }

        return oldest;
    }

    /// <summary>Applies a change that drops a list's first segments, and stops at any page. A root that has changed stays whole.</summary>
    public WalManifest Trim(WalManifest manifest, Func<WalManifest, WalManifest> trim)
    {
        var fronts = _fronts.FindAll(front => front.List.RootOf(manifest) == front.Root);
        var unfolded = fronts.Aggregate(manifest, (from, front) => front.List.Replace(from, 1, front.Entries));
        var trimmed = trim(unfolded);
        return ReferenceEquals(trimmed, unfolded) ? manifest : fronts.Aggregate(trimmed, Refold);
    }

    /// <summary>The segments and pages that lie below the beginning of their list in a later manifest.</summary>
    public IEnumerable<WalExtent> DroppedBy(WalManifest now, SegmentList list) => _fronts.Where(front => front.List == list)
        .SelectMany(front => front.Entries.Where(entry => entry is WalSegment).Concat(front.Opened))
        .Where(entry => list.HasDropped(now, entry));

    private static WalManifest Refold(WalManifest manifest, Front front)
    {
        var left = front.List.Of(manifest).TakeWhile(entry => entry.LastLsn <= front.Root.LastLsn).ToList();
        return left.Count == 0 ? manifest : front.List.Replace(manifest, left.Count, [PageFormat.EntryFor(front.Root.Blob.Name, left)]);
    }

    private sealed record Front(SegmentList List, WalPage Root, List<WalExtent> Entries, List<WalPage> Opened);
}
