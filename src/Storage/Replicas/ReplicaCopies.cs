using System.Text;

namespace Baton.Storage.Replicas;

/// <summary>
/// The copies in a node's folder, whether anybody has them open or not. What is not made of a replica's files alone is somebody else's,
/// and is never touched.
/// </summary>
public static class ReplicaCopies
{
    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = FileAttributes.None, IgnoreInaccessible = false };

    /// <summary>The channels of which there is a copy.</summary>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public static IReadOnlyList<string> Find(ReplicaLogOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return Directory.Exists(options.Folder)
            ? [.. new DirectoryInfo(options.Folder).EnumerateDirectories("*", Everything).Where(IsCopy).Select(d => d.Name)]
            : [];
    }

    /// <summary>Deletes a copy. A crash in the middle leaves one that has lost records, or an empty folder.</summary>
    /// <returns>False where there is none, or it is open, or another node's.</returns>
    /// <exception cref="IOException">The disk refused.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public static bool TryDelete(string channel, ReplicaLogOptions options) => TryDelete(channel, options, oldestFileOnly: false);

    /// <summary>As <see cref="TryDelete(string, ReplicaLogOptions)"/>, but of several files only the oldest goes.</summary>
    internal static bool TryEvict(string channel, ReplicaLogOptions options) => TryDelete(channel, options, oldestFileOnly: true);

    /// <summary>What a copy is charged in the disk budget; 0 where the folder is missing or no copy.</summary>
    internal static long BytesOf(string channel, ReplicaLogOptions options)
    {
        var folder = new DirectoryInfo(Path.Combine(options.Folder, channel));
        return !folder.Exists || !IsCopy(folder) ? 0 : ReplicaSpace.EmptyBytes + folder.EnumerateFiles("*", Everything)
            .Where(f => f.Extension == ".new" || ReplicaSegment.Parse(f.Name) is { Term: > 0 })
            .Sum(f => ReplicaSpace.OfFile(f.Length));
    }

    private static bool TryDelete(string channel, ReplicaLogOptions options, bool oldestFileOnly)
    {
        ChannelName.Check(channel);
        ArgumentNullException.ThrowIfNull(options);
        var folder = new DirectoryInfo(Path.Combine(options.Folder, channel));
        if (!folder.Exists || !IsCopy(folder))
        {
            return false;
        }

        var lockFile = Path.Combine(folder.FullName, ReplicaFolder.LockName);
        using (var held = Hold(lockFile))
        {
            if (held is null || !IsOwnedBy(held, options.Owner))
            {
                return false;
            }

            var segments = folder.EnumerateFiles("*", Everything).Select(f => ReplicaSegment.Parse(f.Name)).OfType<ReplicaSegment>();
            if (oldestFileOnly && segments.Where(s => s.Term > 0).OrderBy(s => s.FirstLsn).ToList() is [var oldest, _, ..])
            {
                File.Delete(Path.Combine(folder.FullName, oldest.Name));
                File.Delete(Path.Combine(folder.FullName, oldest.IndexName));
                return true;
            }

            foreach (var file in folder.EnumerateFiles("*", Everything).Where(f => f.Name != ReplicaFolder.LockName))
            {
                file.Delete();
            }
        }

        File.Delete(lockFile);
        folder.Delete();
        return true;
    }

    private static bool IsCopy(DirectoryInfo folder) =>
        ChannelName.IsValid(folder.Name)
        && folder.LinkTarget is null
        && folder.EnumerateFileSystemInfos("*", Everything).ToList() is var entries
        && entries.Exists(e => e.Name == ReplicaFolder.LockName)
        && entries.TrueForAll(e => e is FileInfo && (e.Name == ReplicaFolder.LockName || ReplicaSegment.IsName(e.Name)));

    private static FileStream? Hold(string lockFile)
    {
        try
        {
            return new FileStream(lockFile, FileMode.Open, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException)
        {
            // Somebody has the copy open: that is an answer.
            return null;
        }
    }

    // Earlier versions wrote nothing there.
    private static bool IsOwnedBy(FileStream held, string owner)
    {
        using var reader = new StreamReader(held, Encoding.UTF8, leaveOpen: true);
        return reader.ReadToEnd() is var text && (text.Length == 0 || text == owner);
    }
}
