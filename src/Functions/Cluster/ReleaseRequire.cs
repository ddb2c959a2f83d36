using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster;

/// <summary>
/// <c>POST /api/release/require</c>: a metadata leader of 0.10.0 calls it before it stores or mirrors its first restore, and does neither
/// without it. Every join does the same, so the call comes only between the upgrade of the control plane and that of the first node.
/// </summary>
internal sealed class ReleaseRequire(ClusterAccess access, ClusterStateStore states)
{
    [Function("ReleaseRequire")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = TopologyRoutes.RequireReleasePath)] HttpRequest request,
        CancellationToken ct)
    {
        access.RequireNode(request);
        await states.UpdateAsync(Releases.RequirePrevious, ct);
        return Results.NoContent();
    }
}
