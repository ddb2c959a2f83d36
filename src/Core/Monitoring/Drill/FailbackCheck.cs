using Baton.Core.Cluster;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Monitoring.Drill;

/// <summary>After a promotion each cluster of a pair with a witness applies its configuration with the edge reversed.</summary>
public static class FailbackCheck
{
    /// <summary>The error that this update would get on one cluster, if the secondary were promoted now; null if it is valid.</summary>
    /// <param name="meta">The cluster's configuration, which has an edge between it and <paramref name="peer"/>.</param>
    /// <param name="state">The cluster's state.</param>
    /// <param name="peer">The other cluster.</param>
    public static ApiError? Of(ReplicateConfigurationMeta meta, ClusterState state, string peer)
    {
        ArgumentNullException.ThrowIfNull(meta);
        ArgumentNullException.ThrowIfNull(state);
        var (id, pair) = (state.ClusterId, meta.Configuration!);
        if (ReplicateRoles.SourceOf(pair, id) is null)
        {
            var superseded = new Supersession(peer, BroadcastId: 0, At: default);
            return ReplicateConfigurationValidator.ValidateUpdate(PlannedSwitchover.Turned(pair, peer), meta, superseded, id, state);
        }

        var promoted = meta with { Configuration = new([pair.Find(id)]), ForceUpdated = true, Left = new LeftSource(peer, 0, null) };
        return ReplicateConfigurationValidator.ValidateUpdate(PlannedSwitchover.Turned(pair, id), promoted, superseded: null, id, state);
    }
}
