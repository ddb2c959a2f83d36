namespace Baton.Core.Cluster;

/// <summary>A failover of so many channels that background work, of nodes and of the control plane, lets its clients go first.</summary>
public static class LargeFailover
{
    /// <summary>From this many channels on.</summary>
    public const int Channels = 32;

    /// <summary>About what the takeover and its clients' backlog take on two cores.</summary>
    public static TimeSpan WindowOf(int channels) => TimeSpan.FromMilliseconds(Math.Min(1_500 + (3 * channels), 8_000));
}
