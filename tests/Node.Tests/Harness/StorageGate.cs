using System.Collections.Concurrent;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Node.Tests.Harness;

/// <summary>Holds the claim of each new channel's manifest, with which its opening begins, until the test lets them through.</summary>
internal sealed class StorageGate : ILogInterceptor
{
    private readonly TaskCompletionSource _open = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _held;

    /// <summary>Claims that are held now.</summary>
    public int Held => Volatile.Read(ref _held);

    /// <summary>Channels that were claimed, in the order in which that was tried.</summary>
    public ConcurrentQueue<string> Channels { get; } = new();

    public void Open() => _open.TrySetResult();

    public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
    {
        if (call is { Kind: LogCallKind.WriteRow, Target: not JournalFormat.Folder } && !Channels.Contains(call.Target))
        {
            Channels.Enqueue(call.Target);
            Interlocked.Increment(ref _held);
            await _open.Task.WaitAsync(ct);
            Interlocked.Decrement(ref _held);
        }

        return await send();
    }
}
