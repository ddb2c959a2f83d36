using Baton.Core.Cluster.Hooks;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;

namespace Baton.Core.Monitoring.Hooks;

/// <summary>A cluster has another role, or another source, than before.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Was">What it was.</param>
/// <param name="Is">What it is.</param>
/// <param name="Version">Version of its replicate configuration.</param>
/// <param name="Forced">A force update did it, here or in the cluster that superseded this one; else it was planned.</param>
/// <param name="OperationId">The operation that did it, where it was one of this cluster.</param>
public sealed record RoleChange(string ClusterId, HeldRole Was, HeldRole Is, long Version, bool Forced, string? OperationId)
{
    /// <summary>The event between two configurations of a cluster; null where its role stays.</summary>
    public static HookEvent? Between(string clusterId, KnownConfiguration before, KnownConfiguration after, string? operationId)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(after);
        var (was, now) = (HeldRole.Of(clusterId, before), HeldRole.Of(clusterId, after));
        var isSuperseded = now.Superseded is not null && was.Superseded is null;
        if (was.Role == now.Role && was.Source == now.Source && was.Superseded is null == now.Superseded is null)
        {
            return null;
        }

        var type = isSuperseded ? "superseded" : now.Role.ToString().ToLowerInvariant();
        var forced = isSuperseded || after.Meta.ForceUpdated;
        return new HookEvent(
            $"cluster.{type}", new RoleChange(clusterId, was, now, after.Meta.Version, forced, isSuperseded ? null : operationId));
    }
}

/// <summary>What a cluster knows of its replication.</summary>
public sealed record KnownConfiguration(ReplicateConfigurationMeta Meta, Supersession? Superseded);

/// <summary>The role that a cluster has.</summary>
/// <param name="Role">The role.</param>
/// <param name="Source">The cluster that it follows.</param>
/// <param name="Secondaries">The clusters that follow it.</param>
/// <param name="Superseded">Which cluster was promoted in its place.</param>
public sealed record HeldRole(
    ClusterRole Role, string? Source = null, IReadOnlyList<string>? Secondaries = null, Supersession? Superseded = null)
{
    internal static HeldRole Of(string clusterId, KnownConfiguration known)
    {
        var configuration = known.Meta.Configuration;
        return new HeldRole(
            ReplicateRoles.RoleOf(configuration, clusterId),
            ReplicateRoles.SourceOf(configuration, clusterId),
            ReplicateRoles.TargetsOf(configuration, clusterId) is { Count: > 0 } secondaries ? secondaries : null,
            known.Superseded);
    }
}
