using Baton.Core.Api;
using Baton.Core.HttpApi;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Replication;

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
