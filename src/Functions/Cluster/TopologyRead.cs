using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster;

/// <summary><c>GET /api/topology?since=V&amp;waitMs=</c>: the whole cluster state, or 304 if no version above V appears in time.</summary>
internal sealed class TopologyRead(
    ClusterStateStore states,
    ClusterStateWatcher watcher,
    HeartbeatStore heartbeats,
    ReplicateConfigurationStore configurations,
    ClusterOptions cluster,
    TimeProvider time)
{
    [Function("TopologyRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = TopologyRoutes.ReadTopologyPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        if (await StateLongPoll.ReadAsync(request, states, watcher, cancellationToken) is not { } state)
        {
            return Results.StatusCode(StatusCodes.Status304NotModified);
        }

        var lastHeartbeats = heartbeats.ReadBeatsAsync(cancellationToken);
        var stored = await configurations.ReadAsync(cancellationToken);
        var view = Topologies.Of(state, ReplicateRoles.RoleOf(stored.Meta.Configuration, cluster.Id), await lastHeartbeats);
        return Results.Json(
            view with { Pause = PauseView.Of(state, time.GetUtcNow()), ProgramVersion = ProgramVersion.Number }, BatonJson.Options);
    }
}

/// <summary><c>GET /api/route?since=V&amp;waitMs=</c>: who leads what, in a small form.</summary>
internal sealed class RouteRead(ClusterStateStore states, ClusterStateWatcher watcher)
{
    [Function("RouteRead")]
    public Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = TopologyRoutes.ReadRoutePath)] HttpRequest request,
        CancellationToken cancellationToken) => StateLongPoll.RouteAsync(request, states, watcher, cancellationToken);
}

/// <summary>
/// <c>GET /api/replication/route?since=V&amp;waitMs=</c>: the same for the cluster that replicates to this one. It has no function key, and
/// authenticates with this cluster's replication secret: its token in the replicate configuration.
/// </summary>
internal sealed class ReplicationRouteRead(ClusterStateStore states, ClusterStateWatcher watcher, ClusterAccess access)
{
    [Function("ReplicationRouteRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = PairRoutes.ReadRouteOfTargetPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequirePeer(request);
        return await StateLongPoll.RouteAsync(request, states, watcher, cancellationToken);
    }
}

/// <summary><c>GET /api/gateway/route?since=V&amp;waitMs=</c>: the same for a gateway, which has the gateway secret and no key.</summary>
internal sealed class GatewayRouteRead(ClusterStateStore states, ClusterStateWatcher watcher, ClusterAccess access)
{
    [Function("GatewayRouteRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "get", Route = TopologyRoutes.ReadRouteAsGatewayPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireGateway(request);
        return await StateLongPoll.RouteAsync(request, states, watcher, cancellationToken);
    }
}

/// <summary>The long poll that these routes share.</summary>
internal static class StateLongPoll
{
    /// <summary>The route of that state, or 304.</summary>
    public static async Task<IResult> RouteAsync(
        HttpRequest request, ClusterStateStore states, ClusterStateWatcher watcher, CancellationToken cancellationToken) =>
        await ReadAsync(request, states, watcher, cancellationToken) is { } state
            ? Results.Json(Routes.Of(state), BatonJson.Options)
            : Results.StatusCode(StatusCodes.Status304NotModified);

    /// <summary>The state, or null when there is none newer than <c>since</c> within <c>waitMs</c>.</summary>
    public static async Task<ClusterState?> ReadAsync(
        HttpRequest request, ClusterStateStore states, ClusterStateWatcher watcher, CancellationToken cancellationToken)
    {
        var since = request.QueryInt64("since", byDefault: null, min: 0, max: long.MaxValue);
        var waitMs = request.QueryInt32("waitMs", byDefault: 0, min: 0, max: RequestValues.MaxWaitMs);
        return since is null
            ? (await states.ReadAsync(cancellationToken)).State
            : await watcher.WaitAsync(since.Value, TimeSpan.FromMilliseconds(waitMs), cancellationToken);
    }
}
