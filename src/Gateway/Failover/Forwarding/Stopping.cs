namespace Baton.Gateway.Failover.Forwarding;

/// <summary>The gateway was told to stop. What is under way is finished; only reads that wait are cut short, since they may wait for a minute.</summary>
internal sealed class Stopping
{
    private readonly TimeProvider _time;
    private long _since;

    public Stopping(IHostApplicationLifetime lifetime, TimeProvider time)
    {
        (_time, Token) = (time, lifetime.ApplicationStopping);
        Token.UnsafeRegister(static s => ((Stopping)s!).Began(), this);
    }

    /// <summary>Is cancelled when it begins.</summary>
    public CancellationToken Token { get; }

    /// <summary>When it began, as a timestamp; null while it has not.</summary>
    public long? Since => Token.IsCancellationRequested ? Began() : null;

    // By whoever sees it first: those who wait are woken before this one's own callback runs.
    private long Began()
    {
        var now = _time.GetTimestamp();
        return Interlocked.CompareExchange(ref _since, now, 0) is not 0 and var since ? since : now;
    }
}
