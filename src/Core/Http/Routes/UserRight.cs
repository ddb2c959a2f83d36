using Baton.Core.Access;

namespace Baton.Core.Http.Routes;

/// <summary>What a route's right is on.</summary>
public enum RightScope
{
    /// <summary>The topic of the path's <c>channel</c>.</summary>
    Channel,

    /// <summary>The topic that the path's <c>id</c> names.</summary>
    Topic,

    /// <summary>The group that the path's <c>id</c> names.</summary>
    Group,

    /// <summary>The cluster.</summary>
    Cluster,

    /// <summary>See <see cref="RequiredRight.ToSeeCluster"/>.</summary>
    Everything,

    /// <summary>The handler checks the resources that the query or the body names, or lists only what the user may describe.</summary>
    InHandler,
}

/// <summary>What a named user or a token needs for a route.</summary>
public sealed record UserRight(RightScope Scope, AclOperation Operation = AclOperation.Describe)
{
    /// <summary>The right for metrics and lag.</summary>
    public static UserRight ToMonitor { get; } = new(RightScope.Cluster) { AcceptsStaleUsers = true };

    /// <summary>
    /// A node grants it by its last known users and ACLs, even if its metadata has stalled or its cluster is superseded. A removed user
    /// keeps it that long, but monitoring does not fail together with the cluster.
    /// </summary>
    public bool AcceptsStaleUsers { get; private init; }
}
