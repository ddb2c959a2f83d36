using Baton.Core.Cluster.Hooks;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Monitoring.Hooks;

/// <summary>A primary has listed its secondary in the witness, or has removed it.</summary>
/// <param name="ClusterId">The primary.</param>
/// <param name="Secondary">The secondary.</param>
/// <param name="Phase">The primary's phase now.</param>
/// <param name="Version">Version of its replicate configuration.</param>
public sealed record ProtectionChange(string ClusterId, string Secondary, WitnessPhase Phase, long Version)
{
    /// <summary>The event between two roles of a cluster; null if its protection stays.</summary>
    public static HookEvent? Between(string clusterId, PairRole? before, PairRole? after, long version) =>
        after is { Witness.Phase: var phase, Secondaries: [var secondary] }
        && (before?.Witness?.Phase == WitnessPhase.Protected) != (phase == WitnessPhase.Protected)
            ? new HookEvent(
                phase == WitnessPhase.Protected ? "pair.protected" : "pair.unprotected",
                new ProtectionChange(clusterId, secondary.ClusterId, phase, version))
            : null;
}

/// <summary>A secondary is about to promote itself. The veto hook gets it.</summary>
/// <param name="ClusterId">The secondary.</param>
/// <param name="Primary">The primary that it has lost.</param>
/// <param name="Reason">What it has observed.</param>
public sealed record AutomaticPromotion(string ClusterId, string Primary, string Reason)
{
    /// <summary>Its type as an event.</summary>
    public const string Type = "promotion.automatic";
}
