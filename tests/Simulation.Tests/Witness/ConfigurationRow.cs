using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;

namespace Baton.Simulation.Tests.Witness;

/// <summary>One version of a cluster's row in table <c>ReplicateConfig</c>. The object's identity is its ETag.</summary>
internal sealed class ConfigurationRow(ConfigurationChange change, ReplicateStanding standing)
{
    public ConfigurationChange Change => change;

    public ReplicateConfiguration Configuration => change.Configuration;

    public ReplicateStanding Standing => standing;

    public long Version => standing.Version;

    public PairRole Role => standing.Role!;

    public WitnessStanding? Witness => Role.Witness;

    public bool IsPrimary => Role is not PairRole.Secondary;

    public static ConfigurationRow First(ReplicateConfiguration configuration, string clusterId) =>
        new(new(0, configuration), new ReplicateStanding(0, Replicates: false).After(PairEvent.Of(configuration, clusterId)));

    /// <summary>The row after an event that keeps the configuration.</summary>
    public ConfigurationRow After(PairEvent happened) => new(change, standing.After(happened));

    /// <summary>The row with another configuration.</summary>
    public ConfigurationRow With(ConfigurationChange next, string clusterId) => new(
        next,
        ReplicateEquality.Same(next.Configuration, Configuration) ? standing : standing.After(PairEvent.Of(next.Configuration, clusterId)));

    /// <summary>The row after a forced promotion.</summary>
    /// <param name="clusterId">The row's cluster.</param>
    /// <param name="wonBy">The operation, if it has claimed the witness.</param>
    public ConfigurationRow Forced(string clusterId, string? wonBy) => new(
        change with { Configuration = new([Configuration.Find(clusterId)]) },
        standing.After(new PairEvent.Forced(null, BroadcastId: 1, Mode: null, wonBy, SkippedWitness: false)));

    /// <summary>For a planted fault: this row with a witness and a lag limit that no event gives it.</summary>
    public ConfigurationRow Forged(WitnessStanding? witness, long? maxLagMs) =>
        new(change, standing with { Version = Version + 1, Mirror = standing.Mirror! with { Witness = witness, MaxLagMs = maxLagMs } });

    public override string ToString() =>
        $"v{Version} {Role.GetType().Name}, peers {Role.Peers.Count}, phase {Witness?.Phase}, lag {Role.MaxLagMs}, "
        + $"held by {Witness?.HeldBy}, superseded by {standing.Superseded?.By}";
}
