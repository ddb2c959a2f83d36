using System.Text.RegularExpressions;
using Baton.Core.Log.Wal;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Baton.Storage.Wal;

namespace Baton.Node.Recovery;

/// <summary>The replicas that a node before 0.4.0 has left: a folder of segments for each channel.</summary>
internal sealed partial class ReleasedReplicas(string root, string owner, ILogger log)
{
    private const string LockName = "lock";

    [GeneratedRegex(@"^(lock|\d{10}-\d{20}\.(seg|idx|new))$", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex FileName { get; }

    /// <summary>
    /// Their batches, for <see cref="ReplicaStore.Import"/>. Each file is deleted once it is read, so the move needs little space. A folder
    /// that is in use, is another node's, or holds anything else is not touched.
    /// </summary>
    public IEnumerable<(string Channel, WalRawBatch Batch)> Take()
    {
        foreach (var folder in Directory.Exists(root) ? new DirectoryInfo(root).GetDirectories() : [])
        {
            using var batches = Take(folder).GetEnumerator();
            while (TryMoveNext(batches, folder))
            {
                yield return (folder.Name, batches.Current);
            }
        }
    }

    private IEnumerable<WalRawBatch> Take(DirectoryInfo folder)
    {
        var lockPath = Path.Combine(folder.FullName, LockName);
        if (folder.Name == ReplicaDisk.FolderName || folder.LinkTarget is not null || !File.Exists(lockPath)
            || !folder.GetFileSystemInfos().All(entry => entry is FileInfo && FileName.IsMatch(entry.Name)))
        {
            yield break;
        }

        using (var held = new StreamReader(new FileStream(lockPath, FileMode.Open, FileAccess.ReadWrite, FileShare.None)))
        {
            // The first release wrote no owner.
            if (held.ReadToEnd() is { Length: > 0 } other && other != owner)
            {
                yield break;
            }

            foreach (var file in folder.GetFiles("*.seg").OrderBy(f => f.Name, StringComparer.Ordinal))
            {
                using (var batches = Read(file).GetEnumerator())
                {
                    while (TryMoveNext(batches, file))
                    {
                        yield return batches.Current;
                    }
                }

                file.Delete();
            }
        }

        folder.Delete(recursive: true);
    }

    private static IEnumerable<WalRawBatch> Read(FileInfo file)
    {
        using var reader = new BinaryReader(file.OpenRead());
        var header = WalSegmentHeader.Decode(Next(WalSegmentHeader.PrefixSizeBytes, prefix => WalSegmentHeader.SizeOf(prefix)));

        // An empty replica keeps its position too.
        yield return new WalRawBatch(header.Term, header.FirstLsn, header.FirstLsn - 1, default);
        while (reader.BaseStream.Position < file.Length)
        {
            var bytes = Next(WalBatchCodec.PrefixSizeBytes, prefix => WalBatchCodec.SizeOf(prefix));
            var extent = WalBatchExtent.Of(bytes);
            yield return new WalRawBatch(header.Term, extent.FirstLsn, extent.LastLsn, bytes);
        }

        byte[] Next(int prefixBytes, Func<byte[], int> sizeOf)
        {
            var prefix = reader.ReadBytes(prefixBytes);
            return [.. prefix, .. reader.ReadBytes(sizeOf(prefix) - prefix.Length)];
        }
    }

    private bool TryMoveNext(IEnumerator<WalRawBatch> batches, FileSystemInfo source)
    {
        try
        {
            return batches.MoveNext();
        }
        catch (Exception e) when (e is WalFormatException or IOException or UnauthorizedAccessException)
        {
            LogSkipped(log, source.FullName, e.Message);
            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Skipping the rest of {Path}, a replica of an earlier version: {Reason}")]
    private static partial void LogSkipped(ILogger log, string path, string reason);
}
