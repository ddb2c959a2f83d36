using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Failover.Detection;
using Baton.Core.Http.Messages;

namespace Baton.Functions.Cluster;

/// <summary>The settings of failure detection and failover.</summary>
/// <param name="HeartbeatTimeout">
/// The silence after which a node is reported. It must span several heartbeat intervals (a second by default), or one late heartbeat fails
/// over a healthy node.
/// </param>
/// <param name="SuspicionCooldown">
/// How long a node ranks last as a leader after a suspicion failed it over. Further suspicions are ignored meanwhile if its heartbeats
/// continue, unless it leads in place of a better node. Missed heartbeats and operators' commands are never held back.
/// </param>
/// <param name="OpenTimeout">The deadline that all <c>open</c> hints of a failover share.</param>
internal sealed record FailoverOptions(TimeSpan HeartbeatTimeout, TimeSpan SuspicionCooldown, TimeSpan OpenTimeout)
{
    public static FailoverOptions Default { get; } =
        new(TimeSpan.FromMilliseconds(3_000), FailoverPlanner.DefaultSuspicionCooldown, TimeSpan.FromMilliseconds(250));

    /// <summary>
    /// The age at which a report of missed heartbeats is stale: a live node has sent another heartbeat by then. A report that is handled on
    /// arrival is far younger. Both times are by the storage service's clock.
    /// </summary>
    public TimeSpan LateReport => HeartbeatTimeout / 2;

    /// <summary>The least time that a witness gives a silent node: <c>Failover:PingTimeoutMs</c>. Zero turns witnesses off.</summary>
    public TimeSpan PingTimeout { get; init; } = PingWitness.MinTimeout;

    /// <summary>The suspicions that count at <paramref name="now"/>.</summary>
    public Suspicions SuspicionsAt(DateTimeOffset now) => new(SuspicionCooldown, now);

    /// <summary>The rules by which nodes monitor each other. They get them when they join.</summary>
    public WatchRules ForNodes(long readyLag, LeaderPolicy policy) =>
        new((int)HeartbeatTimeout.TotalMilliseconds, readyLag, policy) { PingTimeoutMs = (int)PingTimeout.TotalMilliseconds };

    public static FailoverOptions From(IConfiguration configuration)
    {
        const string Name = "Failover:PingTimeoutMs";
        var (min, max) = ((int)PingWitness.MinTimeout.TotalMilliseconds, (int)PingWitness.MaxTimeout.TotalMilliseconds);
        var options = WithoutPings(configuration);

        // A raised heartbeat timeout means that pauses must be tolerated.
        var ping = configuration[Name] == "0" ? TimeSpan.Zero
            : configuration.Milliseconds(Name, byDefault: options.HeartbeatTimeout > Default.HeartbeatTimeout ? 0 : min, min, max);
        return options with { PingTimeout = ping };
    }

    private static FailoverOptions WithoutPings(IConfiguration configuration) => new(
        configuration.Milliseconds(
            "Failover:HeartbeatTimeoutMs", byDefault: (int)Default.HeartbeatTimeout.TotalMilliseconds, min: 200, max: 600_000),
        configuration.Milliseconds(
            "Failover:SuspicionCooldownMs", byDefault: (int)Default.SuspicionCooldown.TotalMilliseconds, min: 0, max: 3_600_000),
        configuration.Milliseconds("Failover:OpenTimeoutMs", byDefault: (int)Default.OpenTimeout.TotalMilliseconds, min: 10, max: 10_000));
}
