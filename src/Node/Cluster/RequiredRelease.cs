using Baton.Core.Api;
using Baton.Core.Cluster;

namespace Baton.Node.Cluster;

/// <summary>Has old nodes refused by the previous release's control plane too, before this node writes what they could not read.</summary>
internal sealed class RequiredRelease(ICluster cluster, ControlPlaneClient controlPlane)
{
    /// <summary>Returns once <see cref="Releases.RequiresPrevious"/> holds.</summary>
    /// <exception cref="ApiException">Unavailable: such a node is a member, or the control plane does not respond.</exception>
    public async Task RequireAsync(CancellationToken ct)
    {
        if (Releases.RequiresPrevious(cluster.Known))
        {
            return;
        }

        try
        {
            await controlPlane.RequireReleaseAsync(ct);
        }
        catch (ControlPlaneException e)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"The cluster cannot store a restore yet: {e.Message}");
        }
    }
}
