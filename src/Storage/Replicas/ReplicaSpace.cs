namespace Baton.Storage.Replicas;

/// <summary>What replicas are charged for their files, and how much a node may give them.</summary>
/// <remarks>Nothing is preallocated. Snapshots and the cluster metadata are never on a node's disk.</remarks>
internal static class ReplicaSpace
{
    /// <summary>An empty replica: its folder, its lock file, its marker, and the next marker during a reset.</summary>
    public const long EmptyBytes = 4 * BlockBytes;

    // The allocation unit of ext4, XFS, APFS and NTFS by default. A larger one shows in the free space.
    private const long BlockBytes = 4096;

    // More than a segment header or an index header takes.
    private const long HeaderBytes = 256;

    private const long IndexEntryBytes = 2 * sizeof(long);

    /// <summary>A file of <paramref name="lengthBytes"/> in whole blocks, with the index that it has or will get.</summary>
    public static long OfFile(long lengthBytes) =>
        Blocks(lengthBytes) + Blocks(HeaderBytes + (lengthBytes / ReplicaIndex.SpacingBytes * IndexEntryBytes));

    /// <summary>The most that appending a batch adds, whether or not it begins a new file.</summary>
    public static long OfAppend(int batchBytes) => OfFile(HeaderBytes + batchBytes);

    /// <summary>The budget of all replicas together.</summary>
    /// <param name="maxBytes"><see cref="ReplicaLogOptions.MaxBytes"/>.</param>
    /// <param name="usedBytes">What they take now.</param>
    /// <param name="totalBytes">The size of their file system.</param>
    /// <param name="freeBytes">What this process may still write there.</param>
    public static long Budget(long? maxBytes, long usedBytes, long totalBytes, long freeBytes)
    {
        // A fifth stays free: the kubelet evicts pods below 10 %, and below 15 % if images share the disk. Where other files leave less,
        // as on many a laptop, replicas still get a hundredth of the disk.
        var room = usedBytes + freeBytes;
        return Math.Min(maxBytes ?? long.MaxValue, Math.Max(room - (totalBytes / 5), Math.Min(totalBytes / 100, room / 2)));
    }

    private static long Blocks(long bytes) => (bytes + BlockBytes - 1) / BlockBytes * BlockBytes;
}
