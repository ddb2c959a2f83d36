using Baton.Core.Cluster;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;
using Rules = Baton.Core.Cluster.Balancing.Switchover;

namespace Baton.Functions.Cluster.Moves;

/// <summary><c>POST /api/nodes/{nodeId}/drain</c>: starts or joins a <see cref="NodeDrainOrchestration"/>.</summary>
internal sealed class NodeDrain(ClusterStateStore states, OperationStarter starter, PlacementOptions placement)
{
    [Function("NodeDrain")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = TopologyRoutes.DrainNodePath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var nodeId = request.RouteId("nodeId");
        if (Rules.Drain((await states.ReadAsync(cancellationToken)).State, nodeId, placement.LeaderPolicy).Error is { } refused)
        {
            throw refused.ToException();
        }

        // From here on the caller's disconnect changes nothing.
        var id = MoveOperationId.OfDrain(nodeId);
        var input = new DrainInput(id, nodeId);
        var head = await starter.RequestAsync(
            client, id, NodeDrainOrchestration.Name, input, OperationStarter.Always, CancellationToken.None);
        return Accepted.Of(request, head);
    }
}

/// <summary><c>DELETE /api/nodes/{nodeId}/drain</c>: the node may get channels again. Nothing moves back until a rebalance.</summary>
internal sealed class NodeUndrain(ClusterStateStore states, OperationStore operations, TimelineStore timeline, TimeProvider time)
{
    [Function("NodeUndrain")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = TopologyRoutes.UndrainNodePath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var nodeId = request.RouteId("nodeId");
        foreach (var id in new[] { MoveOperationId.OfRemoval(nodeId), MoveOperationId.OfDrain(nodeId) })
        {
            if (await operations.ReadHeadAsync(id, cancellationToken) is { Running: true })
            {
                throw new ApiException(
                    ApiErrorCode.Conflict, $"Node '{nodeId}' is being drained: wait for operation {id} to finish.");
            }
        }

        var result = await states.ApplyAsync(s => Rules.Undrain(s, nodeId), cancellationToken);
        if (result.Error is { } refused)
        {
            throw refused.ToException();
        }

        if (result.Changed)
        {
            var id = $"undrained-{result.State.Version}-{nodeId}";
            var entry = new TimelineEntry(
                id, TimelineKinds.NodeDrained, time.GetUtcNow(), $"Node {nodeId} is eligible for leadership again.");
            await timeline.AddAsync(entry.RequestedBy(CommandAuthor.Current), cancellationToken);
        }

        return Results.Json(new NodeUndrained(nodeId, result.Changed), BatonJson.Options);
    }
}

internal sealed record DrainInput(string OperationId, string NodeId);

/// <summary>
/// Moves all leaderships off a node that stays a member: the first half of a <see cref="NodeRemovalOrchestration"/>. The node gets no
/// channels until <see cref="NodeUndrain"/>, even if it restarts. A concurrent failover wins.
/// <para>
/// Its replicas stay on its disk, but do not count towards the replication factor, so other nodes get replacements.
/// </para>
/// </summary>
internal static class NodeDrainOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "drain-node";

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<DrainInput>()!;
        var round = new MoveRound(input.OperationId, 0);
        var drained = await context.CallActivityAsync<Planned>(
            nameof(DrainNode), new NodeToDrain(input.OperationId, round.Round, input.NodeId), Backoff.Storage);
        var error = drained switch
        {
            { Refused: { } refused } => refused,
            { AlreadyRemoved: true } => new ApiError(ApiErrorCode.NotFound, $"Node '{input.NodeId}' was removed during the drain."),
            _ => await HandOverAsync(context, input, round),
        };
        await context.CallActivityAsync<bool>(
            nameof(FinishOperation), new OperationEnd(input.OperationId, context.InstanceId, error), Backoff.Storage);
    }

    private static async Task<ApiError?> HandOverAsync(TaskOrchestrationContext context, DrainInput input, MoveRound round)
    {
        await context.CallActivityAsync(nameof(OpenMoved), round, Backoff.Storage);
        var confirmation = await ConfirmMoved.WaitAsync(context, round);
        var error = confirmation.Pending > 0 ? ConfirmMoved.Unconfirmed(confirmation) : null;
        var end = error is null ? "." : $", but: {error.Detail}";
        var summary = $"Node {input.NodeId} is drained, and leads no channels until the drain is undone{end}";
        await context.CallActivityAsync(
            ReportMove.Name, new MoveToReport(input.OperationId, TimelineKinds.NodeDrained, summary), Backoff.Storage);
        return error;
    }
}

internal sealed record NodeToDrain(string OperationId, int Round, string NodeId);

/// <summary>
/// Activity: marks the node as draining and moves its leaderships in one write, then stores the plan. After a crash in between, it rebuilds
/// the plan from the node's last heartbeat, which lists what the node still serves.
/// </summary>
internal sealed class DrainNode(
    OperationStore operations,
    ClusterStateStore states,
    HeartbeatStore heartbeats,
    PlacementOptions placement,
    FailoverOptions failover,
    TimeProvider time,
    ILogger<DrainNode> logger)
{
    [Function(nameof(DrainNode))]
    public async Task<Planned> RunAsync([ActivityTrigger] NodeToDrain drain, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(drain.OperationId, MoveStep.Drain, null, cancellationToken);
        if ((await states.ReadAsync(cancellationToken)).State.Nodes.GetValueOrDefault(drain.NodeId) is { RemovedAt: not null })
        {
            return new Planned(AlreadyRemoved: true);
        }

        var round = new MoveRound(drain.OperationId, drain.Round);
        if (await operations.ReadPlanAsync(round, cancellationToken) is not null)
        {
            return new Planned();
        }

        var result = await states.ApplyAsync(
            s => Rules.Drain(s, drain.NodeId, placement.LeaderPolicy, failover.SuspicionsAt(time.GetUtcNow())), cancellationToken);
        if (result.Error is { } refused)
        {
            return new Planned(refused);
        }

        var moves = result.Changed ? result.Moves : await StillServedAsync(result.State, drain.NodeId, cancellationToken);
        await operations.KeepPlanAsync(round, new MovePlan(time.GetUtcNow(), moves), cancellationToken);
        await operations.RecordStepAsync(drain.OperationId, MoveStep.Drain, $"{moves.Count} channels have new leaders", cancellationToken);
        logger.LogInformation("Drained node {NodeId} of {Channels} channels ({OperationId})", drain.NodeId, moves.Count, drain.OperationId);
        return new Planned();
    }

    private async Task<IReadOnlyList<LeaderMove>> StillServedAsync(ClusterState state, string nodeId, CancellationToken cancellationToken)
    {
        var lastHeartbeats = await heartbeats.ReadBeatsAsync(cancellationToken);
        return [.. (lastHeartbeats.GetValueOrDefault(nodeId)?.Channels ?? [])
            .Where(c => c.Role == Assignments.Leader
                && state.Channels.TryGetValue(c.Name, out var led) && led.Leader is not null && led.Leader != nodeId && led.Term > c.Term)
            .Select(c => new LeaderMove(c.Name, nodeId, state.Channels[c.Name].Leader, state.Channels[c.Name].Term))];
    }
}

/// <summary>Activity: undoes the drain of a failed removal, if the node is still a member. Completed moves are kept.</summary>
internal sealed class UndrainNode(ClusterStateStore states)
{
    [Function(nameof(UndrainNode))]
    public Task RunAsync([ActivityTrigger] string nodeId, CancellationToken cancellationToken) =>
        states.UpdateAsync(s => Rules.Undrain(s, nodeId).State, cancellationToken);
}
