using System.Text.Json;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Recovery;
using Baton.Functions.Runtime;
using Rules = Baton.Core.Cluster.Balancing.Switchover;

namespace Baton.Functions.Cluster.Moves;

/// <summary>
/// <c>DELETE /api/nodes/{nodeId}</c>: starts a <see cref="NodeRemovalOrchestration"/>. A repeat returns the same operation, also after the
/// node was removed.
/// </summary>
internal sealed class NodeRemove(ClusterStateStore states, OperationStore operations, OperationStarter starter, PlacementOptions placement)
{
    [Function("NodeRemove")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "delete", Route = TopologyRoutes.RemoveNodePath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var nodeId = request.RouteId("nodeId");
        var id = MoveOperationId.OfRemoval(nodeId);
        var state = (await states.ReadAsync(cancellationToken)).State;
        if (state.Nodes.GetValueOrDefault(nodeId) is { RemovedAt: not null }
            && await operations.ReadHeadAsync(id, cancellationToken) is { } done)
        {
            return Accepted.Of(request, done);
        }

        if (Rules.Drain(state, nodeId, placement.LeaderPolicy).Error is { } refused)
        {
            throw refused.ToException();
        }

        // From here on the caller's disconnect changes nothing.
        var head = await starter.RequestAsync(
            client, id, NodeRemovalOrchestration.Name, new RemovalInput(id, nodeId), OperationStarter.Always, CancellationToken.None);
        return Accepted.Of(request, head);
    }
}

internal sealed record RemovalInput(string OperationId, string NodeId);

/// <summary>
/// Removes a node: first its leaderships, then, once other replicas are in sync, its replicas and its membership. The node serves until the
/// new leaders fence it.
/// <code>
/// step         writes, in order                       after a crash
/// Drain        DrainNode: step, state, note "plan"    no state: nothing has happened. State without note: see DrainNode
/// Open         OpenMoved: step, a hint per leader     a leader without its hint gets the assignment with its next heartbeat
/// Confirm      ConfirmMoved: step                     the next attempt polls again, for at most 60 s
/// Replicas     AwaitReplicas: state, step             any repair continues with the new replicas; the next attempt polls again
/// Remove       RemoveMember: step, state              the next attempt finds the node removed, and reports
/// Report       ReportMove: step, timeline,            at most one extra reconciliation, which replaces the node's replicas
///              the reconciliation's head
/// (end)        FinishOperation: head                  the next attempt finds the node removed, and ends
/// (failed)     UndrainNode: state                     the node keeps draining until the next attempt fails too
/// (abandoned)  AbandonedRemoval: state                the next sweep repeats it
/// </code>
/// A concurrent failover wins. If it gives channels back to this node for lack of another, the node is drained again, in at most
/// <see cref="MaxRounds"/> rounds. Any failure undoes the drain.
/// </summary>
internal static class NodeRemovalOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "remove-node";

    public const int MaxRounds = 3;

    /// <summary>How long the new replicas may take to catch up, in each round.</summary>
    public static readonly TimeSpan ReplicasLimit = TimeSpan.FromMinutes(10);

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<RemovalInput>()!;
        ApiError? error = null;
        for (var round = 0; round < MaxRounds; round++)
        {
            (error, var again) = await RemoveAsync(context, input, new MoveRound(input.OperationId, round));
            if (!again)
            {
                break;
            }
        }

        if (error is null)
        {
            await context.CallActivityAsync(
                ReportMove.Name,
                new MoveToReport(input.OperationId, TimelineKinds.NodeRemoved, $"Node {input.NodeId} was removed."),
                Backoff.Storage);
        }
        else
        {
            await context.CallActivityAsync(nameof(UndrainNode), input.NodeId, Backoff.Storage);
        }

        await context.CallActivityAsync<bool>(
            nameof(FinishOperation), new OperationEnd(input.OperationId, context.InstanceId, error), Backoff.Storage);
    }

    private static async Task<(ApiError? Error, bool Again)> RemoveAsync(
        TaskOrchestrationContext context, RemovalInput input, MoveRound round)
    {
        var drained = await context.CallActivityAsync<Planned>(
            nameof(DrainNode), new NodeToDrain(input.OperationId, round.Round, input.NodeId), Backoff.Storage);
        if (drained.Refused is not null || drained.AlreadyRemoved)
        {
            return (drained.Refused, false);
        }

        await context.CallActivityAsync(nameof(OpenMoved), round, Backoff.Storage);
        var confirmation = await ConfirmMoved.WaitAsync(context, round);
        if (confirmation.Pending > 0)
        {
            return (ConfirmMoved.Unconfirmed(confirmation), false);
        }

        if (await ReplicasAsync(context, input, round) is { } behind)
        {
            return (behind, false);
        }

        var removed = await context.CallActivityAsync<MemberRemoved>(
            nameof(RemoveMember), new MemberToRemove(input.OperationId, input.NodeId), Backoff.Storage);
        return (removed.Refused, removed.Refused is not null);
    }

    // At most 300 polls with small history entries, so it needs no ContinueAsNew.
    private static async Task<ApiError?> ReplicasAsync(TaskOrchestrationContext context, RemovalInput input, MoveRound round)
    {
        var waiting = new WaitingTime(context);
        for (var poll = 0; ; poll++)
        {
            var needed = await context.CallActivityAsync<ReplicasNeeded>(
                nameof(AwaitReplicas), new NodeToDrain(input.OperationId, round.Round, input.NodeId), Backoff.Storage);
            if (needed.Channels == 0)
            {
                return null;
            }

            if (waiting.Poll() >= ReplicasLimit)
            {
                return new ApiError(
                    ApiErrorCode.Unavailable,
                    $"Removing node '{input.NodeId}' would leave {needed.Channels} channels with fewer live replicas: "
                    + $"the other replicas did not catch up within {ReplicasLimit.TotalMinutes:0} min ({needed.Waiting}). "
                    + "See GET /api/recovery/replicas for the cause, then retry.");
            }

            await Backoff.CatchUp.WaitAsync(context, poll);
        }
    }
}

/// <summary>How many channels would have fewer live replicas without the node, and some of their names.</summary>
internal sealed record ReplicasNeeded(int Channels, string Waiting);

/// <summary>
/// Activity: repairs the replicas as a reconciliation does, so that those of the leaving node are replaced at once, and counts the
/// replacements that are not in sync yet. It does not wait where there are too few nodes for the replication factor.
/// </summary>
internal sealed class AwaitReplicas(OperationStore operations, ReplicaRepair repair)
{
    [Function(nameof(AwaitReplicas))]
    public async Task<ReplicasNeeded> RunAsync([ActivityTrigger] NodeToDrain drain, CancellationToken cancellationToken)
    {
        // The node has all records of the channels that it led, although the state no longer lists it as their replica.
        var plan = await operations.RequirePlanAsync(new MoveRound(drain.OperationId, drain.Round), cancellationToken);
        var (_, state) = await repair.RunAsync(null, cancellationToken);
        var needed = LeavingCopies.NeededOn(state, drain.NodeId, plan.Moves.Select(m => m.Channel).ToHashSet(StringComparer.Ordinal));
        var waiting = StepText.List([.. needed.Select(state.NameOf)]);
        var detail = needed.Count == 0
            ? "every channel has enough live replicas without this node"
            : $"{needed.Count} channels are not in sync elsewhere yet: {waiting}";
        await operations.RecordStepAsync(drain.OperationId, MoveStep.Replicas, detail, cancellationToken);
        return new ReplicasNeeded(needed.Count, waiting);
    }
}

internal sealed record MemberToRemove(string OperationId, string NodeId);

internal sealed record MemberRemoved(ApiError? Refused = null);

/// <summary>Activity: one idempotent write ends the membership, if the node leads nothing. Its next heartbeat tells the node.</summary>
internal sealed class RemoveMember(OperationStore operations, ClusterStateStore states, TimeProvider time, ILogger<RemoveMember> logger)
{
    [Function(nameof(RemoveMember))]
    public async Task<MemberRemoved> RunAsync([ActivityTrigger] MemberToRemove member, CancellationToken cancellationToken)
    {
        await operations.RecordStepAsync(member.OperationId, MoveStep.Remove, null, cancellationToken);
        var result = await states.ApplyAsync(s => Rules.Remove(s, member.NodeId, time.GetUtcNow()), cancellationToken);
        if (result.Changed)
        {
            logger.LogInformation("Removed node {NodeId} ({OperationId})", member.NodeId, member.OperationId);
        }

        return new MemberRemoved(result.Error);
    }
}

/// <summary>Undoes the drain of an abandoned removal. Otherwise the node would get no channels, for no visible reason.</summary>
internal sealed class AbandonedRemoval(OperationStore operations, ClusterStateStore states) : IAbandonedOperation
{
    /// <inheritdoc/>
    public string Kind => NodeRemovalOrchestration.Name;

    /// <inheritdoc/>
    public async Task<string?> UndoAsync(string operationId, CancellationToken cancellationToken)
    {
        var removal = (await operations.ReadInputAsync(operationId, cancellationToken)).Deserialize<RemovalInput>(BatonJson.Options)!;
        var state = await states.UpdateAsync(s => Rules.Undrain(s, removal.NodeId).State, cancellationToken);
        return state.Nodes.GetValueOrDefault(removal.NodeId) is { RemovedAt: null }
            ? $"Node {removal.NodeId} remains a member. Completed moves are kept."
            : null;
    }
}
