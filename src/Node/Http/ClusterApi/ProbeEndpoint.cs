using Baton.Core.Failover.Detection;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Hosting;
using Baton.Edge.Peers;
using Baton.Edge.Queries;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Runtime;

namespace Baton.Node.Http.ClusterApi;

/// <summary>
/// <c>GET /probe?node=&amp;incarnation=&amp;timeoutMs=</c>: this node pings another as a gateway's witness. See
/// <see cref="PingWitness"/>. The address comes from the cluster state, never from the caller.
/// </summary>
internal static class ProbeEndpoint
{
    public static void MapProbe(this IEndpointRouteBuilder routes) =>
        routes.For(PeerRoutes.ProbeNode).Map("", ProbeAsync);

    private static async Task<IResult> ProbeAsync(
        HttpContext context,
        ICluster cluster,
        Membership membership,
        WaitingReaders readers,
        OwnNodes nodes,
        TimeProvider time)
    {
        var query = context.Request.Query;
        var nodeId = query["node"].ToString();
        var incarnation = QueryNumber.Read(query, "incarnation", otherwise: 0, 1, long.MaxValue);
        var asked = QueryNumber.Read(query, "timeoutMs", otherwise: 0, 0, (long)PingWitness.MaxTimeout.TotalMilliseconds);
        if (!Names.IsValidId(nodeId))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "node must be the id of the node to ping");
        }

        using var place = readers.Enter();
        var result = cluster.Known is { } state
            && state.Nodes.GetValueOrDefault(nodeId) is { } node
            && (incarnation == 0 || incarnation == node.Incarnation)
            && PingWitness.WitnessTimeout(TimeSpan.FromMilliseconds(asked), membership.Watch.PingTimeoutMs, state.Channels.Count)
                is { } timeout
            ? await PingAsync(nodes, node.Endpoint, timeout, time, context.RequestAborted)
            : ProbeResult.Unknown;
        return Results.Json(new ProbeResponse(result), BatonJson.Options);
    }

    private static async Task<ProbeResult> PingAsync(OwnNodes nodes, Uri node, TimeSpan timeout, TimeProvider time, CancellationToken ct)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var pinging = nodes.PingAsync(node, end.Token);

        // Taken after the call, which is slow the first time.
        var began = time.GetTimestamp();
        await ((Task)pinging.WaitAsync(timeout, time, ct)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var result = pinging.IsCompleted ? await pinging : PingWitness.TimedOut(timeout, time.GetElapsedTime(began));
        await end.CancelAsync();
        return result;
    }
}
