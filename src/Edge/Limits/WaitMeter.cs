namespace Baton.Edge.Limits;

/// <summary>Measures for how much of the recent time any request has waited for a budget. It needs no timer.</summary>
public sealed class WaitMeter(TimeProvider time)
{
    /// <summary>The time constant of the moving average.</summary>
    private static readonly TimeSpan Horizon = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private long _changedAt = time.GetTimestamp();
    private double _ratio;
    private int _waiting;

    /// <summary>From 0 to 1.</summary>
    public double Ratio => Add(0);

    /// <summary>A request starts to wait.</summary>
    public void Enter() => Add(1);

    /// <summary>It waits no longer.</summary>
    public void Leave() => Add(-1);

    private double Add(int requests)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            var present = _waiting > 0 ? 1 : 0;
            _ratio = present + ((_ratio - present) * Math.Exp(-time.GetElapsedTime(_changedAt, now) / Horizon));
            _changedAt = now;
            _waiting += requests;
            return _ratio;
        }
    }
}
