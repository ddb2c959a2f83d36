using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Recovery;

/// <summary>The read-only recovery routes.</summary>
internal sealed class RecoveryRead(ClusterStateStore states, ReplicaRepair repair, RecoveryStore recoveries, RecoveryLogStore log)
{
    [Function("RecoveryReplicas")]
    public async Task<IResult> ReplicasAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = RecoveryRoutes.ReadRecoveriesPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var only = request.QueryId("channel");
        var state = (await states.ReadAsync(cancellationToken)).State;
        var reports = await repair.ReadReportsAsync(cancellationToken);
        var readiness = new ReplicaReadiness(reports, await recoveries.ListAsync(cancellationToken));
        var views = from channel in state.Channels.Where(c => only is null || c.Key == only).OrderBy(c => c.Key, StringComparer.Ordinal)
                    from nodeId in channel.Value.Replicas.Select(r => r.NodeId).Order(StringComparer.Ordinal)
                    where state.Nodes.GetValueOrDefault(nodeId) is { RemovedAt: null }
                    let status = readiness.StatusOf(state, new ReplicaKey(channel.Key, nodeId))
                    select new RecoveryView(channel.Key, nodeId, status.Endpoint, status.Epoch, status.State, status.Session);
        return Results.Json(views, BatonJson.Options);
    }

    [Function("RecoveryLog")]
    public async Task<IResult> LogAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = RecoveryRoutes.ReadRecoveryLogPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var (channel, replica) = (request.QueryId("channel"), request.QueryId("replica"));
        var last = request.QueryInt32("last", byDefault: 100, min: 1, max: RecoveryLogStore.MaxEntries);
        return Results.Json(await log.ReadAsync(channel, replica, last, cancellationToken), BatonJson.Options);
    }
}
