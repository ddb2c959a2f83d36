using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Baton.Storage.Disks;

/// <summary>The block files in <c>Replicas:Folder</c>. Each call opens its file by name, so no write goes to a deleted file.</summary>
public sealed class ReplicaDisk(string folder) : IReplicaDisk
{
    /// <summary>The subfolder. No channel has this name.</summary>
    public const string FolderName = "__blocks";

    private readonly string _path = Path.GetFullPath(Path.Combine(folder, FolderName));
    private readonly DiskThreads _threads = new();
    private SafeFileHandle? _lock;

    /// <inheritdoc/>
    public bool Exists => Directory.Exists(folder);

    /// <inheritdoc/>
    public async Task<T> RunAsync<T>(Func<T> calls)
    {
        try
        {
            return await _threads.RunAsync(calls).ConfigureAwait(false);
        }
        catch (UnauthorizedAccessException failure)
        {
            throw Unusable(failure);
        }
    }

    /// <inheritdoc/>
    public void Acquire()
    {
        var path = Path.Combine(_path, "lock");
        try
        {
            if (_lock is not { IsClosed: false } || !File.Exists(path))
            {
                _lock?.Dispose();
                Directory.CreateDirectory(_path);
                _lock = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
        }
        catch (IOException failure)
        {
            throw Unusable(failure);
        }
    }

    /// <inheritdoc/>
    public IReadOnlyDictionary<int, long> List()
    {
        var lengths = new Dictionary<int, long>();
        foreach (var file in Directory.Exists(_path) ? new DirectoryInfo(_path).GetFiles() : [])
        {
            if (int.TryParse(Path.GetFileNameWithoutExtension(file.Name), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                && file.FullName == PathOf(number) && file.Exists)
            {
                lengths[number] = file.Length;
            }
        }

        return lengths;
    }

    /// <inheritdoc/>
    public (long TotalBytes, long FreeBytes) Measure()
    {
        var nearest = new DirectoryInfo(_path);
        while (!nearest.Exists && nearest.Parent is { } parent)
        {
            nearest = parent;
        }

        if (OperatingSystem.IsWindows())
        {
            // There DriveInfo knows only drive letters: it rejects a UNC path, and overlooks a volume that is mounted in a folder.
            var path = Path.EndsInDirectorySeparator(nearest.FullName) ? nearest.FullName : nearest.FullName + '\\';
            return GetDiskFreeSpace(path, out var freeBytes, out var totalBytes, out _)
                ? (totalBytes, freeBytes)
                : throw Unusable(new IOException(Marshal.GetLastPInvokeErrorMessage()));
        }

        var drive = new DriveInfo(nearest.FullName);
        return (drive.TotalSize, drive.AvailableFreeSpace);
    }

    /// <inheritdoc/>
    public void Write(int file, long offset, IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        using var handle = Open(file, offset == 0 ? FileMode.Create : FileMode.Open)
            ?? throw new IOException($"File '{PathOf(file)}' is missing.");
        RandomAccess.Write(handle, pieces, offset);
    }

    /// <inheritdoc/>
    public void Read(int file, IEnumerable<(int Offset, byte[] Target)> ranges)
    {
        using var handle = Open(file, FileMode.Open);
        foreach (var (offset, target) in ranges)
        {
            for (int filled = 0, read = 1; handle is not null && read > 0 && filled < target.Length; filled += read)
            {
                read = RandomAccess.Read(handle, target.AsSpan(filled), offset + filled);
            }
        }
    }

    /// <inheritdoc/>
    public void Flush(int file)
    {
        using var handle = Open(file, FileMode.Open);
        if (handle is not null)
        {
            RandomAccess.FlushToDisk(handle);
        }
    }

    /// <inheritdoc/>
    public void Delete(int file)
    {
        if (File.Exists(PathOf(file)))
        {
            File.Delete(PathOf(file));
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _lock?.Dispose();

    // LibraryImport would need unsafe code in the whole project.
    [DllImport("kernel32", EntryPoint = "GetDiskFreeSpaceExW", CharSet = CharSet.Unicode, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool GetDiskFreeSpace(string folder, out long availableBytes, out long totalBytes, out long freeBytes);

    private string PathOf(int file) => Path.Combine(_path, string.Create(CultureInfo.InvariantCulture, $"{file:D10}.blocks"));

    private SafeFileHandle? Open(int file, FileMode mode)
    {
        try
        {
            return File.OpenHandle(PathOf(file), mode, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private IOException Unusable(Exception cause) => new(
        $"'Replicas:Folder' is '{folder}'; it must be a folder that this node can write to, and no other process uses. {cause.Message}",
        cause);
}
