namespace Baton.Storage.Wal.Pages;

/// <summary>The two lists of a manifest.</summary>
internal enum SegmentList
{
    /// <summary><see cref="WalManifest.Segments"/>.</summary>
    Written,

    /// <summary><see cref="WalCompacted.Segments"/>.</summary>
    Compacted,
}

/// <summary>Reads and replaces either list.</summary>
internal static class SegmentLists
{
    public static IReadOnlyList<SegmentList> Both { get; } = [SegmentList.Written, SegmentList.Compacted];

    public static IReadOnlyList<WalExtent> Of(this SegmentList list, WalManifest manifest) =>
        list == SegmentList.Written ? manifest.Segments : manifest.Compacted?.Segments ?? [];

    /// <summary>The page that the list begins with, if any.</summary>
    public static WalPage? RootOf(this SegmentList list, WalManifest manifest) =>
        list.Of(manifest) is [WalPage root, ..] ? root : null;

    /// <summary>Whether an earlier entry lies below the list. One that is only absent from the row may have moved to a page.</summary>
    public static bool HasDropped(this SegmentList list, WalManifest now, WalExtent entry) =>
        entry.LastLsn < (list == SegmentList.Written ? now.FirstLsn : now.Compacted?.Segments[0].FirstLsn ?? long.MaxValue);

    /// <summary>The manifest with <paramref name="entries"/> in place of the list's first <paramref name="count"/>.</summary>
    public static WalManifest Replace(this SegmentList list, WalManifest manifest, int count, IEnumerable<WalExtent> entries)
    {
        WalExtent[] all = [.. entries, .. list.Of(manifest).Skip(count)];
        return list == SegmentList.Written
            ? manifest with { Segments = all }
            : manifest with { Compacted = manifest.Compacted! with { Segments = all } };
    }
}
