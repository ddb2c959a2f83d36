using Baton.Storage.Disks;

namespace Baton.TestLibrary;

/// <summary>The replicas' files in memory. Calls run on the caller's thread.</summary>
internal sealed class ModelReplicaDisk : IReplicaDisk
{
    private readonly Lock _gate = new();
    private readonly Dictionary<int, byte[]> _files = [];
    private readonly Dictionary<int, byte[]> _flushed = [];
    private int _heldCalls;

    public bool Exists => true;

    public long TotalBytes { get; init; } = 1L << 30;

    /// <summary>What other programs take of the file system.</summary>
    public long OtherBytes { get; set; }

    /// <summary>Each write fails, with half of its bytes written.</summary>
    public bool FailsWrites { get; set; }

    /// <summary>Every call waits for this.</summary>
    public Task Gate { get; set; } = Task.CompletedTask;

    /// <summary>Calls that have begun to wait for <see cref="Gate"/>.</summary>
    public int HeldCalls => Volatile.Read(ref _heldCalls);

    public int Reads { get; private set; }

    /// <summary>The disk that the next process finds. A crash of the host loses what was not flushed.</summary>
    public ModelReplicaDisk Crash(bool ofHost = true) => Locked(() =>
    {
        var next = new ModelReplicaDisk { TotalBytes = TotalBytes };
        foreach (var (file, bytes) in ofHost ? _flushed : _files)
        {
            next._files[file] = next._flushed[file] = bytes;
        }

        return next;
    });

    /// <summary>Where these bytes first occur; null if nowhere.</summary>
    public (int File, int Offset)? Find(byte[] bytes) => Locked(() =>
        _files.Select(f => ((int, int)?)(f.Key, f.Value.AsSpan().IndexOf(bytes))).FirstOrDefault(found => found is (_, >= 0)));

    public async Task<T> RunAsync<T>(Func<T> calls)
    {
        if (Gate is { IsCompleted: false } gate)
        {
            Interlocked.Increment(ref _heldCalls);
            await gate;
        }

        return calls();
    }

    public IReadOnlyDictionary<int, long> List() => Locked(() => _files.ToDictionary(f => f.Key, f => f.Value.LongLength));

    public (long TotalBytes, long FreeBytes) Measure() => (TotalBytes, TotalBytes - OtherBytes - List().Values.Sum());

    public void Write(int file, long offset, IReadOnlyList<ReadOnlyMemory<byte>> pieces) => Locked(() =>
    {
        var fails = FailsWrites;
        byte[] bytes = [.. pieces.SelectMany(piece => piece.ToArray())];
        var written = bytes.AsSpan(0, fails ? bytes.Length / 2 : bytes.Length);
        var before = offset == 0 ? [] : _files.GetValueOrDefault(file) ?? throw new IOException("The file is missing.");
        var after = _files[file] = new byte[Math.Max(before.Length, offset + written.Length)];
        before.CopyTo(after, 0);
        written.CopyTo(after.AsSpan((int)offset));
        return fails ? throw new IOException("The disk has failed.") : after;
    });

    public void Read(int file, IEnumerable<(int Offset, byte[] Target)> ranges)
    {
        Reads++;
        var bytes = Locked(() => _files.GetValueOrDefault(file, []));
        foreach (var (offset, target) in ranges.Where(range => range.Offset < bytes.Length))
        {
            Array.Copy(bytes, offset, target, 0, Math.Min(target.Length, bytes.Length - offset));
        }
    }

    public void Flush(int file) => Locked(() => _files.TryGetValue(file, out var bytes) ? _flushed[file] = bytes : null);

    public void Delete(int file) => Locked(() => (_files.Remove(file), _flushed.Remove(file)));

    public void Acquire()
    {
    }

    public void Dispose()
    {
    }

    private T Locked<T>(Func<T> call)
    {
        lock (_gate)
        {
            return call();
        }
    }
}
