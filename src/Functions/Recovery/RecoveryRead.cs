using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Recovery;

/// <summary>A replica as <c>GET /api/recovery/replicas</c> shows it.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="ReplicaId">Its node.</param>
/// <param name="Endpoint">Where it is.</param>
/// <param name="Epoch">The term of the channel's leadership by which it is judged.</param>
/// <param name="State">What it is.</param>
/// <param name="Session">Its last session that did not complete, if any.</param>
internal sealed record RecoveryView(string Channel, string ReplicaId, ReplicaEndpoint Endpoint, long Epoch, ReplicaProgress State, RecoverySession? Session);

/// <summary>Looking at recoveries changes nothing.</summary>
internal sealed class RecoveryRead(ClusterStateStore states, ReplicaRepair repair, RecoveryStore recoveries, RecoveryLogStore log)
{
    /// <summary><c>GET /api/recovery/replicas?channel=</c>: how the recovery of each replica stands.</summary>
    [Function("RecoveryReplicas")]
    [KnowsQuery("channel")]
    public async Task<IResult> ReplicasAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "recovery/replicas")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var only = request.QueryId("channel");
        var state = (await states.ReadAsync(cancellationToken)).State;
        var readiness = new ReplicaReadiness(await repair.ReadReportsAsync(cancellationToken), await recoveries.ListAsync(cancellationToken));
        var views = from channel in state.Channels.Where(c => only is null || c.Key == only).OrderBy(c => c.Key, StringComparer.Ordinal)
                    from nodeId in channel.Value.Replicas.Select(r => r.NodeId).Order(StringComparer.Ordinal)
                    where state.Nodes.GetValueOrDefault(nodeId) is { RemovedAt: null }
                    let status = readiness.StatusOf(state, new ReplicaKey(channel.Key, nodeId))
                    select new RecoveryView(channel.Key, nodeId, status.Endpoint, status.Epoch, status.State, status.Session);
        return Results.Json(views, BatonJson.Options);
    }

    /// <summary><c>GET /api/recovery/log?channel=&amp;replica=&amp;last=100</c>: what happened, newest first.</summary>
    [Function("RecoveryLog")]
    [KnowsQuery("channel", "replica", "last")]
    public async Task<IResult> LogAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "recovery/log")] HttpRequest request,
        CancellationToken cancellationToken) =>
        Results.Json(
            await log.ReadAsync(request.QueryId("channel"), request.QueryId("replica"), request.QueryInt32("last", byDefault: 100, min: 1, max: RecoveryLogStore.MaxEntries), cancellationToken),
            BatonJson.Options);
}
