using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary><c>POST /api/mirror/probe?peer=</c>: this cluster's part of the region drill. It changes nothing.</summary>
internal sealed class MirrorProbe(
    ReplicateConfigurationStore configurations, ClusterStateStore states, NodeClient nodes, ClusterOptions cluster)
{
    /// <summary>Responds when every live node has, or has timed out.</summary>
    [Function("MirrorProbe")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = PairRoutes.ProbeMirrorPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var id = request.QueryId("peer") ?? throw new ApiException(ApiErrorCode.InvalidArgument, "'peer' must name the other cluster.");
        var meta = (await configurations.ReadAsync(cancellationToken)).Meta;
        if (!CdcTaskRules.HasEdge(meta.Configuration, cluster.Id, id) && !CdcTaskRules.HasEdge(meta.Configuration, id, cluster.Id))
        {
            throw ApiError.Conflict($"Cluster {id} is neither the primary nor a secondary of {cluster.Id}.").ToException();
        }

        var (peer, state) = (meta.Configuration!.Find(id)!, (await states.ReadAsync(cancellationToken)).State);
        var hasWitness = meta.Configuration.Witness is not null;
        var probe = new NodeProbeRequest(new MirrorPeer(id, peer.Uri!, peer.Token, peer.Kafka), hasWitness);
        var live = state.Nodes.Where(n => n.Value.IsLive).OrderBy(n => n.Key, StringComparer.Ordinal);
        var results = await Task.WhenAll(live.Select(n => ProbeAsync(n.Key, n.Value.Endpoint, probe, cancellationToken)));
        var refusal = hasWitness ? FailbackCheck.Of(meta, state, id) : null;
        return Results.Json(new PairProbeView(results) { FailbackProblem = refusal?.Detail }, BatonJson.Options);
    }

    private async Task<NodeProbeResult> ProbeAsync(string nodeId, Uri endpoint, NodeProbeRequest probe, CancellationToken ct)
    {
        try
        {
            return await nodes.ProbeAsync(endpoint, probe, ct);
        }
        catch (NodeCallException e)
        {
            return new(nodeId) { Failure = e.Message };
        }
    }
}
