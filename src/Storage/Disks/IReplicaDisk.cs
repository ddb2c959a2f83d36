namespace Baton.Storage.Disks;

/// <summary>
/// The numbered files of a <c>ReplicaStore</c>. Calls block, and fail with <see cref="IOException"/>. Anybody may delete or change
/// a file at any time.
/// </summary>
public interface IReplicaDisk : IDisposable
{
    /// <summary>The folder exists, so an earlier process may have left replicas.</summary>
    public bool Exists { get; }

    /// <summary>Runs calls of this disk where they may block.</summary>
    public Task<T> RunAsync<T>(Func<T> calls);

    /// <summary>Creates the folder if it is missing, and keeps other processes out until this disk is disposed of.</summary>
    public void Acquire();

    /// <summary>The length of each file.</summary>
    public IReadOnlyDictionary<int, long> List();

    /// <summary>The size of the file system, and what this process may still write there.</summary>
    public (long TotalBytes, long FreeBytes) Measure();

    /// <summary>Writes the pieces one after the other. Only a write at offset 0 creates the file.</summary>
    public void Write(int file, long offset, IReadOnlyList<ReadOnlyMemory<byte>> pieces);

    /// <summary>Fills each target as far as the file has those bytes. A missing file has none.</summary>
    public void Read(int file, IEnumerable<(int Offset, byte[] Target)> ranges);

    /// <summary>Fsyncs a file, if it exists.</summary>
    public void Flush(int file);

    /// <summary>Deletes a file, if it exists.</summary>
    public void Delete(int file);
}
