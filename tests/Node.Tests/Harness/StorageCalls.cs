using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Node.Tests.Harness;

/// <summary>Counts a node's calls to blobs and tables, and lets a test step in at one of them.</summary>
internal sealed class StorageCalls : ILogInterceptor
{
    private int _count;
    private int _writes;
    private long _readBytes;
    private long _compactedBytes;

    public int Count => Volatile.Read(ref _count);

    /// <summary>Calls that Azure bills as blob writes, without those for journals.</summary>
    public int Writes => Volatile.Read(ref _writes);

    /// <summary>Bytes of blobs that were downloaded.</summary>
    public long ReadBytes => Volatile.Read(ref _readBytes);

    /// <summary>Bytes that were ever appended to compacted segments.</summary>
    public long CompactedBytes => Volatile.Read(ref _compactedBytes);

    /// <summary>Runs before each call, with its number from 1.</summary>
    public Func<int, Task> Before { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs when a call was done, before its caller has the response.</summary>
    public Func<int, Task> After { get; set; } = _ => Task.CompletedTask;

    /// <summary>From the nth call on, the node is as good as dead.</summary>
    public static Func<int, Task> FailFrom(int nth) =>
        call => call >= nth ? throw new WalStorageUncertainException("the node is dead") : Task.CompletedTask;

    public void Reset() => (_count, _writes, _readBytes, Before, After) = (0, 0, 0, _ => Task.CompletedTask, _ => Task.CompletedTask);

    public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
    {
        var number = Interlocked.Increment(ref _count);
        var isWrite = call.Kind is LogCallKind.Create or LogCallKind.Append or LogCallKind.Seal or LogCallKind.List;
        Interlocked.Add(ref _writes, isWrite && !call.Target.StartsWith(JournalFormat.Folder, StringComparison.Ordinal) ? 1 : 0);
        await Before(number);
        var response = await send();
        Interlocked.Add(ref _readBytes, call.Kind == LogCallKind.Read && response is int bytes ? bytes : 0);
        var isCompaction = call.Kind == LogCallKind.Append && call.Target.EndsWith(".cmp", StringComparison.Ordinal);
        Interlocked.Add(ref _compactedBytes, isCompaction ? call.Bytes : 0);
        await After(number);
        return response;
    }
}
