using Baton.Core.Api;

namespace Baton.Core.Cluster;

/// <summary>Which releases run together in a cluster: this one and the previous one.</summary>
public static class Releases
{
    /// <summary>The level with which a node of this release joins.</summary>
    public const FeatureLevel Current = FeatureLevel.Version10;

    /// <summary>The oldest release that runs beside this one.</summary>
    public const FeatureLevel Previous = FeatureLevel.Version09;

    /// <summary>A 409 while the cluster has members that are older than <see cref="Previous"/> and may run; otherwise null.</summary>
    public static ApiError? CheckNodes(ClusterState state)
    {
        if (FindOldMembers(state) is not [var nodeId, ..])
        {
            return null;
        }

        return ApiError.Conflict(
            $"Node {nodeId} last ran {NameOf(state.Nodes[nodeId].FeatureLevel)}, which is too old for this control plane of "
            + $"{NameOf(Current)}. Stop all nodes and gateways and start them with {NameOf(Current)}, "
            + "or put the control plane back and upgrade one release at a time.");
    }

    /// <summary>The ids of the members that are older than <see cref="Previous"/>, those that are not marked failed first.</summary>
    public static IReadOnlyList<string> FindOldMembers(ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var old = state.Nodes.Where(n => n.Value.RemovedAt is null && n.Value.FeatureLevel < Previous);
        return [.. old.OrderBy(n => n.Value.Failed).ThenBy(n => n.Key, StringComparer.Ordinal).Select(n => n.Key)];
    }

    private static string NameOf(FeatureLevel level) => level == FeatureLevel.Initial ? "0.3.0 or older" : $"0.{level:D}.0";
}
