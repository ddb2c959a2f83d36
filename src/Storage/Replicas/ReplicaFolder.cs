using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Baton.Storage.Replicas;

/// <summary>A channel's folder on this node's disk.</summary>
internal sealed class ReplicaFolder : IReplicaFiles
{
    /// <summary>The file that whoever has the folder holds. In it stands whose copy it is.</summary>
    public const string LockName = "lock";

    private readonly string _path;
    private readonly SafeFileHandle _lock;

    private ReplicaFolder(string path, SafeFileHandle held) => (_path, _lock) = (path, held);

    /// <summary>Opens a channel's folder, which is created when it is missing.</summary>
    /// <exception cref="ReplicaFaultedException">The disk refused, or another process, or another log of this one, has it.</exception>
    public static ReplicaFolder Open(string folder, string channel, string owner = "")
    {
        var path = Path.GetFullPath(Path.Combine(folder, channel));
        try
        {
            CreateDurably(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ReplicaFaultedException(
                channel,
                $"folder '{path}' cannot be used: set '{ReplicaLogOptions.Section}:{nameof(ReplicaLogOptions.Folder)}', now '{folder}', "
                + "to a folder that this node can write to",
                failure);
        }

        try
        {
            return new ReplicaFolder(path, Hold(Path.Combine(path, LockName), Encoding.UTF8.GetBytes(owner)));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new ReplicaFaultedException(
                channel,
                $"folder '{path}' is in use, by this process or another: '{ReplicaLogOptions.Section}:{nameof(ReplicaLogOptions.Folder)}', "
                + $"now '{folder}', must be a folder that only this node uses",
                failure);
        }
    }

    public IReadOnlyList<string> List() => [.. Directory.EnumerateFiles(_path).Select(path => Path.GetFileName(path)).Where(name => name != LockName)];

    public IReplicaFile Create(string name) => new OpenFile(Handle(name, FileMode.Create));

    public IReplicaFile? Open(string name)
    {
        try
        {
            return new OpenFile(Handle(name, FileMode.Open));
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            // That it is missing is an answer here: it may have been trimmed, or somebody has deleted it.
            return null;
        }
    }

    public void Delete(string name) => File.Delete(Path.Combine(_path, name));

    public void Replace(string name, string with) => File.Move(Path.Combine(_path, with), Path.Combine(_path, name), overwrite: true);

    public void FlushFolder() => FlushFolder(_path);

    /// <summary>Lets another have the folder.</summary>
    public void Dispose() => _lock.Dispose();

    private static SafeFileHandle Hold(string lockFile, byte[] owner)
    {
        var held = File.OpenHandle(lockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        try
        {
            // What is there is not written again: the disk may be full.
            var there = new byte[owner.Length + 1];
            if (owner.Length > 0 && !there.AsSpan(0, RandomAccess.Read(held, there, 0)).SequenceEqual(owner))
            {
                RandomAccess.SetLength(held, 0);
                RandomAccess.Write(held, owner, 0);
            }

            return held;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    private static void CreateDurably(string path)
    {
        if (!Directory.Exists(path))
        {
            var parent = Path.GetDirectoryName(path)!;
            CreateDurably(parent);
            Directory.CreateDirectory(path);
            FlushFolder(parent);
        }
    }

    // On Windows a folder cannot be flushed, and its journal keeps such changes in order.
    private static void FlushFolder(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        // .NET opens no folders, so the C library must: a file that was created is there after a crash of the host only when its folder was flushed too.
        using var folder = new SafeFileHandle(Native.Open(path, Native.ReadOnly), ownsHandle: true);
        if (folder.IsInvalid || Native.Flush((int)folder.DangerousGetHandle()) != 0)
        {
            throw new IOException($"Folder '{path}' cannot be flushed: {Marshal.GetLastPInvokeErrorMessage()}.");
        }
    }

    private SafeFileHandle Handle(string name, FileMode mode) => File.OpenHandle(Path.Combine(_path, name), mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);

    private sealed class OpenFile(SafeFileHandle handle) : IReplicaFile
    {
        public long Length => RandomAccess.GetLength(handle);

        public DateTime WrittenAt => File.GetLastWriteTimeUtc(handle);

        public int Read(long offset, Span<byte> target)
        {
            var filled = 0;
            while (filled < target.Length)
            {
                var read = RandomAccess.Read(handle, target[filled..], offset + filled);
                if (read == 0)
                {
                    break;
                }

                filled += read;
            }

            return filled;
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes) => RandomAccess.Write(handle, bytes, offset);

        public void SetLength(long length) => RandomAccess.SetLength(handle, length);

        public void Flush() => RandomAccess.FlushToDisk(handle);

        public void Dispose() => handle.Dispose();
    }

    private static class Native
    {
        public const int ReadOnly = 0;

        [DllImport("libc", EntryPoint = "open", SetLastError = true)]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

        [DllImport("libc", EntryPoint = "fsync", SetLastError = true)]
        [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
        public static extern int Flush(int file);
    }
}
