using System.Collections.Concurrent;
using Baton.Storage.Disks;
using Baton.Storage.Wal;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>Files that are written once. The zeros that end a piece take no memory, so it holds gigabytes of empty payloads.</summary>
internal sealed class SparseDisk : IReplicaDisk
{
    public ConcurrentDictionary<int, List<(int Offset, byte[] Bytes)>> Files { get; } = new();

    public bool Exists => true;

    /// <summary>Every call waits for this, and fails with it.</summary>
    public Task Gate { get; set; } = Task.CompletedTask;

    public bool IsFull { get; set; }

    public async Task<T> RunAsync<T>(Func<T> calls)
    {
        await Gate;
        return calls();
    }

    public IReadOnlyDictionary<int, long> List() => Files.Keys.ToDictionary(file => file, _ => 0L);

    public (long TotalBytes, long FreeBytes) Measure() => throw new NotSupportedException();

    public void Write(int file, long offset, IReadOnlyList<ReadOnlyMemory<byte>> pieces)
    {
        List<(int, byte[])> stored = [];
        foreach (var piece in IsFull ? throw new IOException("The disk is full.") : pieces)
        {
            stored.Add(((int)offset, piece[..(piece.Span.LastIndexOfAnyExcept((byte)0) + 1)].ToArray()));
            offset += piece.Length;
        }

        Files[file] = stored;
    }

    public void Read(int file, IEnumerable<(int Offset, byte[] Target)> ranges)
    {
        var pieces = Files.GetValueOrDefault(file) ?? [];
        foreach (var (offset, target) in ranges)
        {
            foreach (var piece in pieces.Skip(pieces.CountBelow(offset, p => p.Offset)).TakeWhile(p => p.Offset < offset + target.Length))
            {
                piece.Bytes.CopyTo(target, piece.Offset - offset);
            }
        }
    }

    public void Flush(int file) => throw new NotSupportedException();

    public void Delete(int file) => Files.TryRemove(file, out _);

    public void Acquire()
    {
    }

    public void Dispose() => Files.Clear();
}
