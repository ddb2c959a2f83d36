namespace Baton.Gateway.Failover.Reports;

/// <summary>What the <see cref="NodeMonitor"/> knows of the requests to one node. Requests change it without a lock.</summary>
internal sealed class NodeTraffic(TimeProvider time)
{
    private const long Never = long.MinValue;

    private long _heardAt = Never;
    private int _inFlight;
    private bool _hasResponded;

    public bool IsAwaited => Volatile.Read(ref _inFlight) > 0;

    /// <returns>Whether this is the only request in flight.</returns>
    public bool Begin() => Interlocked.Increment(ref _inFlight) == 1;

    public void End() => Interlocked.Decrement(ref _inFlight);

    public void Responded()
    {
        Volatile.Write(ref _hasResponded, true);
        Heard();
    }

    /// <summary>The node has responded to a request or a ping.</summary>
    public void Heard() => Volatile.Write(ref _heardAt, time.GetTimestamp());

    public bool WasHeardWithin(TimeSpan span) => Volatile.Read(ref _heardAt) is not Never and var at && time.GetElapsedTime(at) < span;

    /// <summary>Whether the node has responded since the last call.</summary>
    public bool TakeResponded() => Interlocked.Exchange(ref _hasResponded, false);
}

/// <summary>A request in flight.</summary>
internal readonly struct TrackedRequest(NodeTraffic traffic) : IDisposable
{
    public void Responded() => traffic.Responded();

    public void Dispose() => traffic.End();
}
