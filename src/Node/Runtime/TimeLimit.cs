namespace Baton.Node.Runtime;

/// <summary>The time that one request has, from the creation of this object.</summary>
internal sealed class TimeLimit(TimeSpan limit, TimeProvider time)
{
    private readonly long _began = time.GetTimestamp();

    /// <summary>What is left of it; never less than zero.</summary>
    public TimeSpan Left => limit - time.GetElapsedTime(_began) is { Ticks: > 0 } left ? left : TimeSpan.Zero;
}
