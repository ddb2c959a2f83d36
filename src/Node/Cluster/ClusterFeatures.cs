using Baton.Core.Api;
using Baton.Core.Cluster;

namespace Baton.Node.Cluster;

/// <summary>Tells whether this node may use a <see cref="Feature"/>, by the feature level of its cluster.</summary>
internal sealed class ClusterFeatures(ICluster cluster)
{
    private volatile JoinNodeResponse? _joined;

    /// <summary>The response to a join stands in for the cluster state, until a state with that join has been read.</summary>
    public void OnJoined(JoinNodeResponse joined) => _joined = joined;

    /// <summary>By the cached state, which may be a heartbeat old. It makes no call.</summary>
    public bool Supports(Feature feature) => CachedLevel() >= feature.Level;

    /// <summary>
    /// By the state as it is stored now, at the cost of one read: for the check before a feature's first write, which cannot be undone.
    /// </summary>
    /// <returns>Null if the feature may be used; a 409 that names an older node; or a 503.</returns>
    public async Task<ApiError?> CheckAsync(Feature feature, CancellationToken ct)
    {
        try
        {
            return feature.Check(await cluster.StateAsync(ct));
        }
        catch (ControlPlaneException) when (Supports(feature))
        {
            // A node keeps serving while the cluster's tables are unavailable. No older node can join without them.
            return null;
        }
        catch (ControlPlaneException e)
        {
            return new ApiError(
                ApiErrorCode.Unavailable, $"Could not check that every node supports {feature.Name}, so nothing was written: {e.Message}");
        }
    }

    private FeatureLevel CachedLevel()
    {
        var (joined, state) = (_joined, cluster.Known);
        if (joined is null || state?.Nodes.GetValueOrDefault(joined.NodeId)?.Incarnation >= joined.Incarnation)
        {
            return state?.FeatureLevel ?? FeatureLevel.Initial;
        }

        return joined.FeatureLevel;
    }
}
