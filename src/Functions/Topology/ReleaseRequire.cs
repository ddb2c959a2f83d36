using Baton.Core.Cluster;
using Baton.Core.HttpApi;
using Baton.Functions.Hosting;

namespace Baton.Functions.Topology;

/// <summary>
/// <c>POST /api/release/require</c>: the metadata leader is about to write a record that old nodes cannot read. A join is a conditional
/// write of the same row, so either that node is a member and this is refused, or its join is refused.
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
