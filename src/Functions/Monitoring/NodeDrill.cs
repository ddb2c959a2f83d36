using System.Globalization;
using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary>
/// <c>POST /api/nodes/{nodeId}/drill</c>: fails a leader on purpose, if the cluster can tolerate it. The node only stops responding, so
/// detection and failover run as after a real failure.
/// </summary>
internal sealed class NodeDrill(
    ClusterStateStore states, OperationStore operations, NodeClient nodes, TimelineStore timeline, TimeProvider time, IdSource ids)
{
    private const int MaxBodyBytes = 16 * 1024;

    // These start automatically and yield to a failover, so they do not block a drill.
    private static readonly string[] RoutineKinds = [ReconcileOrchestration.Name, RecoveryPairOrchestration.Name];

    [Function("NodeDrill")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = MonitoringRoutes.DrillNodePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var nodeId = request.RouteId("nodeId");
        var body = await RequestBody.ReadAsync(request, new DrillRequest(), MaxBodyBytes, cancellationToken);
        if (body.OutageMs is < DrillRequest.ShortestOutageMs or > DrillRequest.LongestOutageMs)
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument,
                $"'outageMs' must be from {DrillRequest.ShortestOutageMs} to {DrillRequest.LongestOutageMs}.");
        }

        var running = await operations.ListRunningAsync(cancellationToken);
        var blocking = running.Where(h => !RoutineKinds.Contains(h.Kind, StringComparer.Ordinal)).Select(h => h.Id).ToList();
        var state = (await states.ReadAsync(cancellationToken)).State;
        var preconditions = DrillCheck.Of(state, nodeId, blocking, time.GetUtcNow());
        if (request.IsDryRun(body.DryRun))
        {
            return Results.Json(new DrillView(nodeId, preconditions), BatonJson.Options);
        }

        if (preconditions.Where(p => !p.Passed).Select(p => $"{p.What}: {p.Detail}").ToList() is { Count: > 0 } failed)
        {
            throw new ApiException(
                ApiErrorCode.Conflict, $"The cluster is not ready for a drill. Failed preconditions: {string.Join("; ", failed)}.");
        }

        await StartOutageAsync(state.Nodes[nodeId].Endpoint, nodeId, body.OutageMs, cancellationToken);

        // The outage has begun, so it is recorded even if the caller disconnects.
        var id = $"drill-{ids.NewGuid():N}";
        var seconds = (body.OutageMs / 1_000d).ToString("0.#", CultureInfo.InvariantCulture);
        var summary = $"Drill: node {nodeId} stops responding for {seconds} s.";
        var entry = new TimelineEntry(id, TimelineKinds.Drill, time.GetUtcNow(), summary);
        await timeline.AddAsync(entry.RequestedBy(CommandAuthor.Current), CancellationToken.None);
        return Results.Json(new DrillView(nodeId, preconditions, id), BatonJson.Options, statusCode: StatusCodes.Status202Accepted);
    }

    private async Task StartOutageAsync(Uri endpoint, string nodeId, int outageMs, CancellationToken cancellationToken)
    {
        try
        {
            await nodes.OutageAsync(endpoint, new OutageRequest(outageMs), cancellationToken);
        }
        catch (NodeCallException e)
        {
            throw new ApiException(
                e.Failure == NodeCallFailure.Refused ? ApiErrorCode.Conflict : ApiErrorCode.Unavailable,
                $"Node '{nodeId}' did not accept the drill request: {e.Message}.");
        }
    }
}

/// <summary><c>PUT /api/drills/{drillId}</c>: adds what a drill's clients observed to the timeline.</summary>
internal sealed class DrillReportReceive(TimelineStore timeline, TimeProvider time)
{
    private const int MaxBodyBytes = 16 * 1024;

    [Function("DrillReportReceive")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "put", Route = MonitoringRoutes.ReportDrillPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var id = request.RouteId("drillId");
        var report = await RequestBody.ReadAsync<DrillReport>(request, MaxBodyBytes, cancellationToken);
        var seen = string.Create(
            CultureInfo.InvariantCulture,
            $"{report.Acknowledged} writes to {report.Channel} were acknowledged, with a longest gap of {report.LongestGapMs} ms");
        var summary = report.Broken is { Count: > 0 } broken
            ? $"The drill of node {report.NodeId} failed: {string.Join(", ", broken)}; {seen}."
            : $"The drill of node {report.NodeId} passed: {seen}.";
        var entry = new TimelineEntry($"{id}-report", TimelineKinds.Drill, time.GetUtcNow(), summary);
        await timeline.AddAsync(entry.RequestedBy(CommandAuthor.Current), cancellationToken);
        return Results.Json(report, BatonJson.Options);
    }
}
