namespace Baton.Storage.Wal;

/// <summary>What may be written while a node of an earlier version could take over. The defaults allow everything.</summary>
/// <param name="hasUsedTable">Whether the cluster has had a journal segment in a table.</param>
public sealed class WalCompatibility(Func<bool> hasUsedTable)
{
    /// <summary>
    /// Asked before a block above 4 MiB is written to an open segment; null means yes. After a no it goes in one append, as in versions
    /// before 0.4.0, which cannot read a segment that ends in a part of one. Set it before the first log is opened.
    /// </summary>
    public Func<bool>? MaySplitBlocks { get; set; }

    /// <summary>Asked before a manifest gets its first page; null means yes. Versions before 0.7.0 cannot open such a log.</summary>
    public Func<bool>? MayWritePages { get; set; }

    /// <summary>
    /// A successor may be of a version before 0.4.0, which cannot read table segments and loads a backlog into memory whole. It is false
    /// anyway once the cluster has had a table segment.
    /// </summary>
    public bool MayHaveOlderNodes { get => field && !hasUsedTable(); set; }
}
