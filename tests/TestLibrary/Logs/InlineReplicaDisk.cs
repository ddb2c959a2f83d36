using Baton.Storage.Disks;

namespace Baton.TestLibrary;

/// <summary>The real files of a <see cref="ReplicaDisk"/> without its threads, which the virtual clock would not wait for.</summary>
internal sealed class InlineReplicaDisk(string folder) : IReplicaDisk
{
    private readonly ReplicaDisk _files = new(folder);

    public bool Exists => _files.Exists;

    public Task<T> RunAsync<T>(Func<T> calls) => Task.Run(calls);

    public void Acquire() => _files.Acquire();

    public IReadOnlyDictionary<int, long> List() => _files.List();

    public (long TotalBytes, long FreeBytes) Measure() => _files.Measure();

    public void Write(int file, long offset, IReadOnlyList<ReadOnlyMemory<byte>> pieces) => _files.Write(file, offset, pieces);

    public void Read(int file, IEnumerable<(int Offset, byte[] Target)> ranges) => _files.Read(file, ranges);

    public void Flush(int file) => _files.Flush(file);

    public void Delete(int file) => _files.Delete(file);

    public void Dispose() => _files.Dispose();
}
