using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.TestLibrary;

/// <summary>The files in a node's <c>Replicas:Folder</c>.</summary>
internal static class ReplicaFiles
{
    /// <summary>The block files, oldest first.</summary>
    public static List<string> In(string folder) => Directory.Exists(folder)
        ? [.. Directory.GetFiles(folder, "*.blocks", SearchOption.AllDirectories).Order(StringComparer.Ordinal)]
        : [];

    /// <summary>Opens the store of a node that is not running.</summary>
    public static Task<ReplicaStore> OpenAsync(string folder) => OpenAsync(new InlineReplicaDisk(folder));

    /// <summary>What a node would find if it were killed now. It may be running: the files are copied into memory.</summary>
    public static async Task<ReplicaStore> CopyAsync(string folder)
    {
        using var disk = new ReplicaDisk(folder);
        var copy = new ModelReplicaDisk();
        foreach (var (file, length) in disk.List())
        {
            var bytes = new byte[length];
            disk.Read(file, [(0, bytes)]);
            copy.Write(file, 0, [bytes]);
        }

        return await OpenAsync(copy);
    }

    /// <summary>Changes the last occurrence of some bytes in the newest file.</summary>
    public static void Corrupt(string folder, ReadOnlySpan<byte> bytes)
    {
        using var file = new FileStream(In(folder)[^1], FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        var content = new byte[file.Length];
        file.ReadExactly(content);
        file.Position = content.AsSpan().LastIndexOf(bytes);
        file.WriteByte((byte)~bytes[0]);
    }

    /// <summary>Whether the files hold a range of a channel, and all of it can be read.</summary>
    public static async Task<bool> HoldAsync(string folder, string channel, long fromLsn, long throughLsn)
    {
        using var store = await CopyAsync(folder);
        while (await store.Log(channel).ReadBatchesAsync(fromLsn, int.MaxValue, default) is [.., var last])
        {
            fromLsn = last.LastLsn + 1;
        }

        return fromLsn > throughLsn;
    }

    private static async Task<ReplicaStore> OpenAsync(IReplicaDisk disk)
    {
        var store = new ReplicaStore(disk, new ReplicaLogOptions(), TestMachine.Time, NullLogger.Instance);
        await store.OpenAsync();
        return store;
    }
}
