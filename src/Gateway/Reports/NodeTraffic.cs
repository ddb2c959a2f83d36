namespace Baton.Gateway.Reports;

/// <summary>What the <see cref="NodeMonitor"/> knows of the requests to one node. Requests change it without a lock.</summary>
internal sealed class NodeTraffic
{
    private int _inFlight;
    private bool _hasResponded;

    public bool IsAwaited => Volatile.Read(ref _inFlight) > 0;

    /// <returns>Whether this is the only request in flight.</returns>
    public bool Begin() => Interlocked.Increment(ref _inFlight) == 1;

    public void End() => Interlocked.Decrement(ref _inFlight);

    public void Responded() => Volatile.Write(ref _hasResponded, true);

    /// <summary>Whether the node has responded since the last call.</summary>
    public bool TakeResponded() => Interlocked.Exchange(ref _hasResponded, false);
}

/// <summary>A request in flight.</summary>
internal readonly struct TrackedRequest(NodeTraffic traffic) : IDisposable
{
    public void Responded() => traffic.Responded();

    public void Dispose() => traffic.End();
}
