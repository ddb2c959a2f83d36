using Baton.Storage.Wal.Calls;

namespace Baton.Node.Tests.Harness;

/// <summary>While <see cref="Broken"/>, calls of one kind never reach the storage service; reads of logs are counted.</summary>
internal sealed class StorageFault : ILogInterceptor
{
    private volatile bool _broken;
    private int _dropped;
    private int _reads;

    public bool Broken
    {
        get => _broken;
        set => _broken = value;
    }

    /// <summary>Calls that did not get through.</summary>
    public int Dropped => Volatile.Read(ref _dropped);

    /// <summary>Reads of segments.</summary>
    public int Reads => Volatile.Read(ref _reads);

    /// <summary>The calls that are broken.</summary>
    public LogCallKind Kind { get; init; } = LogCallKind.Append;

    /// <summary>Only blobs with this in their name are broken.</summary>
    public string Only { get; init; } = "";

    public Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
    {
        if (_broken && call.Kind == Kind && call.Target.Contains(Only, StringComparison.Ordinal))
        {
            Interlocked.Increment(ref _dropped);
            throw new WalStorageUncertainException("the network is down");
        }

        if (call is { Kind: LogCallKind.Read, IsSegment: true })
        {
            Interlocked.Increment(ref _reads);
        }

        return send();
    }
}
