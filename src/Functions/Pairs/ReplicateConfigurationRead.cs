using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary><c>GET /api/replicate-configuration</c>.</summary>
internal sealed class ReplicateConfigurationRead(ReplicateConfigurationStore configurations, ClusterOptions cluster)
{
    [Function("ReplicateConfigurationRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = PairRoutes.ReadReplicateConfigurationPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var stored = await configurations.ReadAsync(cancellationToken);
        return Results.Json(stored.ToView(cluster.Id) with { IsDeployedForPair = cluster.IsPaired }, BatonJson.Options);
    }
}
