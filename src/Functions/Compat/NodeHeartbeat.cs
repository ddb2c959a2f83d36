using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Replication;
using Baton.Edge.Telemetry;
using Baton.Functions.Failover;
using Baton.Functions.Hosting;
using Baton.Functions.Topology;

namespace Baton.Functions.Compat;

/// <summary>
/// <c>POST /api/nodes/{nodeId}/heartbeat</c>: a node that does not write its row itself says that it lives and hears what it should own
/// now. A node that was moved away from, or that speaks for an older incarnation, is told to join again: until then it owns nothing and is
/// no candidate. One that was removed is told so, and ends.
/// <para>
/// A beat that says that its node leaves is a failover on the node's own word: the fast path runs here, in the node's own request. A crash before the write: nothing has happened,
/// and the node, which got no answer, says it again. After the write: its channels have new leaders; said again, it changes nothing, and its answer is the same.
/// </para>
/// </summary>
internal sealed class NodeHeartbeat(
    ClusterAccess access,
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    ReplicateConfigurationStore configurations,
    FastPath fastPath,
    HttpHeartbeatMonitor monitor,
    ConditionalWrite conditional,
    ILogger<NodeHeartbeat> logger)
{
    private const int MaxBodyBytes = 8 * 1024 * 1024;

    /// <summary>Keeps the beat and answers the node's assignments.</summary>
    [Function("NodeHeartbeat")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "nodes/{nodeId}/heartbeat")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var nodeId = request.RouteId("nodeId");
        var beat = await RequestBody.ReadAsync<HeartbeatRequest>(request, MaxBodyBytes, cancellationToken);
        Check(beat);
        if (beat.Leaving)
        {
            return await LeaveAsync(nodeId, beat, cancellationToken);
        }

        return Results.Json(await KeepAsync(nodeId, beat, cancellationToken), BatonJson.Options);
    }

    // Whoever looks at the cluster reads every beat that is kept, list by list.
    private static void Check(HeartbeatRequest beat)
    {
        if (HasNull(beat.Channels) || beat.Channels.Any(c => HasNull(c.Cdc) || HasNull(c.Missing)))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, "'channels', and the 'cdc' and 'missing' lists in it, must not contain null.");
        }
    }

    private static bool HasNull<T>(IReadOnlyList<T>? list) => list?.Any(item => item is null) == true;

    private async Task<HeartbeatResponse> KeepAsync(string nodeId, HeartbeatRequest beat, CancellationToken cancellationToken)
    {
        var standing = ReadStandingAsync(nodeId, cancellationToken);
        var state = (await states.ReadOnceAsync(cancellationToken)).State;
        var answer = Assignments.Answer(state, nodeId, beat.Incarnation);
        if (answer.MustRejoin || answer.Removed)
        {
            return answer;
        }

        await heartbeats.WriteAsync(nodeId, beat.Channels ?? [], cancellationToken);
        await monitor.PollAsync(state, nodeId, cancellationToken);
        return answer with { Replication = await standing };
    }

    // A node lives however the cluster replicates: what cannot be read is left out, and the node keeps what it knows. It must not look silent for that.
    private async Task<ReplicateStanding?> ReadStandingAsync(string nodeId, CancellationToken cancellationToken)
    {
        try
        {
            return await configurations.ReadStandingAsync(cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            logger.LogError(e, "Failed to read the replicate configuration; the heartbeat response to node {NodeId} omits it", nodeId);
            return null;
        }
    }

    // The beat itself is not kept: from here on the node is marked failed, and nobody asks when it was last heard of until it joins again.
    private async Task<IResult> LeaveAsync(string nodeId, HeartbeatRequest beat, CancellationToken cancellationToken)
    {
        using var span = FailoverTrace.Begin(FastPath.Span)?.SetTag("baton.node", nodeId);
        var evidence = new FailureEvidence(nodeId, FailureEvidenceKind.Leaving, beat.Incarnation);

        // No queue redelivers this report, and nodes that stop together conflict more than once.
        var plan = await conditional.RunAsync(
            "the cluster state",
            ct => fastPath.RunAsync(evidence, $"leaving-{beat.Incarnation}-{nodeId}", "it is stopping", observedAt: null, ct),
            cancellationToken);
        return Results.Json(Assignments.AnswerLeaving(plan.State, nodeId, beat), BatonJson.Options);
    }
}
