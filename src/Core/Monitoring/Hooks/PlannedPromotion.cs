using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Monitoring.Hooks;

/// <summary>A change of configuration by which primary and secondary change places while both live.</summary>
/// <param name="ClusterId">The primary, which is asked for it.</param>
/// <param name="To">The secondary that is to be the primary.</param>
/// <param name="Version">Version of the configuration in force.</param>
/// <param name="DryRun">It is only asked whether it could be done.</param>
public sealed record PlannedPromotion(string ClusterId, string To, long Version, bool DryRun)
{
    /// <summary>Its type as an event.</summary>
    public const string Type = "promotion.planned";

    /// <summary>The secondary that <paramref name="wanted"/> puts in the primary's place; null where it does no such thing.</summary>
    /// <param name="inForce">The configuration in force.</param>
    /// <param name="wanted">The one that it is to be followed by.</param>
    /// <param name="clusterId">The cluster that is asked.</param>
    public static string? PromotedBy(ReplicateConfiguration? inForce, ReplicateConfiguration? wanted, string clusterId) =>
        ReplicateRoles.SourceOf(wanted, clusterId) is { } source
        && ReplicateRoles.TargetsOf(inForce, clusterId).Contains(source, StringComparer.Ordinal) ? source : null;
}
