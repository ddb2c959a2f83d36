using Baton.Core.Cluster;
using Baton.Core.Detection;
using Baton.Functions.Hosting;

namespace Baton.Functions.Topology;

/// <summary>When a node counts as gone, and how long a failover may take for its hints.</summary>
/// <param name="HeartbeatTimeout">
/// Silence after which a node is reported: <c>Failover:HeartbeatTimeoutMs</c>, default 3000. Must be several heartbeat intervals of the
/// nodes (a second by default), or healthy nodes are moved away from whenever a beat is late.
/// </param>
/// <param name="SuspicionCooldown">
/// How long a node that was moved away from on a report comes last where leaders are chosen, and is not moved away from on another while
/// its heartbeats keep coming, unless it leads in the place of a better one: <c>Failover:SuspicionCooldownMs</c>, default 30000. Holds for
/// suspicions alone; reports of silence and orders of operators are never held back.
/// </param>
/// <param name="OpenTimeout">The one deadline of all <c>open</c> hints of a failover together: <c>Failover:OpenTimeoutMs</c>, default 250.</param>
internal sealed record FailoverOptions(TimeSpan HeartbeatTimeout, TimeSpan SuspicionCooldown, TimeSpan OpenTimeout)
{
    /// <summary>The defaults.</summary>
    public static FailoverOptions Default { get; } = new(TimeSpan.FromMilliseconds(3_000), FailoverPlanner.DefaultSuspicionCooldown, TimeSpan.FromMilliseconds(250));

    /// <summary>
    /// The age from which on a report of silence is late. By then a node that lives has beaten again, some heartbeat intervals having
    /// passed; a report that is handled when it comes is far younger. Both dates are the storage service's, as its answers tell it.
    /// </summary>
    public TimeSpan LateReport => HeartbeatTimeout / 2;

    /// <summary>The least time that a witness gives a silent node: <c>Failover:PingTimeoutMs</c>. Zero turns witnesses off.</summary>
    public TimeSpan PingTimeout { get; init; } = PingWitness.MinTimeout;

    /// <summary>The suspicions that count at <paramref name="now"/>.</summary>
    public Suspicions SuspicionsAt(DateTimeOffset now) => new(SuspicionCooldown, now);

    /// <summary>Reads and checks the settings.</summary>
    /// <exception cref="InvalidSettingException">One is unfit.</exception>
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
        configuration.Milliseconds("Failover:HeartbeatTimeoutMs", byDefault: (int)Default.HeartbeatTimeout.TotalMilliseconds, min: 200, max: 600_000),
        configuration.Milliseconds("Failover:SuspicionCooldownMs", byDefault: (int)Default.SuspicionCooldown.TotalMilliseconds, min: 0, max: 3_600_000),
        configuration.Milliseconds("Failover:OpenTimeoutMs", byDefault: (int)Default.OpenTimeout.TotalMilliseconds, min: 10, max: 10_000));
}
